package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.client.connector.ClientTls;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.relay.discovery.MemberListClient;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.TlsOrigin;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.threads.RelayThreads;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.http.HttpFields;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a relay keeps its connections to a member while the TLS files and the membership are unchanged. */
class ConnectionReuseIT {
    /** Long enough for several polls of the TLS files and the membership. */
    private static final Duration AGE = Duration.ofSeconds(3);

    private PeerTls tls;
    private TlsOrigin member;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        tls = new TestCa("ca")
                .mutual(directory, "peer", "127.0.0.1").toBuilder()
                        .renewal(Duration.ofSeconds(1))
                        .build();
        member = new TlsOrigin(tls);
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldKeepConnectionWhenRequestsAreForwarded() throws IOException {
        URI frontend = URI.create("https://" + Relays.freeUrl().getAuthority());
        try (Relay relay = new Relay(Relays.following(Relays.options(
                new Topology(Relays.CLUSTER, Optional.empty(), Optional.empty(), Optional.of(tls)),
                Relays.SETTINGS,
                Relays.member(Relays.A, frontend, member.url()))))) {
            relay.start();
            try (RawConnection client =
                    RawConnection.to(frontend, TlsMaterial.load(tls).newContext())) {
                assertFirstConnectionIsKept(
                        "/leases",
                        () -> client.send("POST /leases HTTP/1.1\nHost: a\nContent-Length: 1\n\nx")
                                .headers());
            }
        }
    }

    @Test
    void shouldKeepConnectionWhenMembersArePolled() {
        try (RelayThreads threads = new RelayThreads();
                MemberListClient client = new MemberListClient(Optional.of(tls), Optional.empty(), true, threads)) {
            threads.start();

            assertFirstConnectionIsKept(
                    "/members",
                    () -> await().until(() -> client.fetchFromTarget(member.url(), Optional.of(Relays.A))
                            .join()
                            .responded()));
        }
    }

    @Test
    void shouldReleaseOldTlsFilesWhenTheyAreReloaded() throws Exception {
        try (RelayThreads threads = new RelayThreads()) {
            threads.start();
            TlsReloader files = new TlsReloader(tls, new SystemScheduler(threads.timer()), threads.pool());
            HttpClient http = threads.newHttpClient(
                    ClientTls.transport(Optional.of(files)), Duration.ofSeconds(30), Optional.empty());
            http.start();
            try (http) {
                files.start();
                WeakReference<TlsMaterial> old = new WeakReference<>(files.material());
                sendAndClose(http);

                Files.writeString(
                        tls.trustedCaFile().orElseThrow(), new TestCa("added").pem(), StandardOpenOption.APPEND);

                await().atMost(Duration.ofMinutes(1))
                        .pollInterval(Duration.ofSeconds(1))
                        .until(() -> {
                            sendAndClose(http);
                            System.gc();
                            return old.get() == null;
                        });
            } finally {
                files.close();
            }
        }
    }

    private void sendAndClose(HttpClient http) throws Exception {
        http.newRequest(member.url())
                .tag(Relays.A)
                .headers(headers -> headers.put(HttpFields.CONNECTION_CLOSE))
                .send();
    }

    /** Allows further connections, because a request can arrive before the previous one has released its own. */
    private void assertFirstConnectionIsKept(String path, Runnable request) {
        request.run();
        int first = ports(path).get(ports(path).size() - 1);
        await().during(AGE).atMost(Duration.ofSeconds(30)).untilAsserted(request::run);

        await().untilAsserted(() -> {
            request.run();
            assertThat(ports(path)).endsWith(first);
        });
    }

    private List<Integer> ports(String path) {
        return member.received().stream()
                .filter(each -> each.path().equals(path))
                .map(TlsOrigin.Received::port)
                .toList();
    }
}
