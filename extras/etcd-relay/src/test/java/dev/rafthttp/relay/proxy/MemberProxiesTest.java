package dev.rafthttp.relay.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.relay.traffic.Traffic;
import dev.rafthttp.testkit.FreeUrls;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MemberProxiesTest {
    private static final Error FAILURE = new OutOfMemoryError("simulated");

    private final RelayThreads threads = new RelayThreads();
    private final URI frontend = FreeUrls.next();
    private final RelayMember member = Relays.member(Relays.A, frontend, FreeUrls.next());

    /** A list that returns its first member and throws when its second member is read. */
    private class FailingList extends AbstractList<RelayMember> {
        @Override
        public RelayMember get(int index) {
            if (index > 0) {
                throw FAILURE;
            }
            return member;
        }

        @Override
        public int size() {
            return 2;
        }
    }

    @BeforeEach
    void startThreads() throws Exception {
        threads.start();
    }

    @AfterEach
    void stopThreads() throws Exception {
        threads.close();
    }

    private MemberProxies proxies() {
        return new MemberProxies(
                Relays.alone(),
                new Traffic(Instruments.of(Optional.empty())),
                new EventLog(),
                threads,
                Duration.ofSeconds(2),
                Relays.SETTINGS,
                new StagingDirectory(new TestReceiver(Path.of("unused"), (snapshot, data) -> RaftCallback.ACCEPTED)),
                Relays.trustingVerifier());
    }

    private void assertPortReleased() {
        assertThatCode(() -> new ServerSocket(frontend.getPort(), 1, InetAddress.getLoopbackAddress()).close())
                .doesNotThrowAnyException();
    }

    @Test
    void shouldReleasePortsWhenErrorOccursDuringBind() {
        assertThatThrownBy(() -> proxies().start(new FailingList())).isSameAs(FAILURE);

        assertPortReleased();
    }

    @Test
    void shouldReleasePortsWhenErrorOccursAfterBind() {
        List<RelayMember> members = new FailingList() {
            @Override
            public int size() {
                return 1;
            }

            @Override
            public void forEach(Consumer<? super RelayMember> action) {
                throw FAILURE;
            }
        };

        assertThatThrownBy(() -> proxies().start(members)).isSameAs(FAILURE);

        assertPortReleased();
    }

    /** {@code /healthz} submits a task to each of these threads. */
    @Test
    void shouldExposeFrontendThreadsForHealthCheck() {
        try (MemberProxies proxies = proxies()) {
            proxies.start(List.of(member));
            Set<String> ran = ConcurrentHashMap.newKeySet();

            proxies.threads().forEach((name, thread) -> thread.execute(() -> ran.add(name)));

            await().untilAsserted(() -> assertThat(ran)
                    .isEqualTo(proxies.threads().keySet())
                    .contains("thread pool", "timer", "frontend selector 0 (proxy for member a)"));
        }
    }
}
