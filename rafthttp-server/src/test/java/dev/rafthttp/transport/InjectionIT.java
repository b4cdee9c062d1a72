package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.tls.MemberBinding;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an application-supplied executor, scheduler and {@link SSLContext}. Member 1 sends to member 2. */
class InjectionIT {
    private static final MemberId ONE = new MemberId(1);
    private static final MemberId TWO = new MemberId(2);
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);

    private final TestCa ca = new TestCa("injected");
    private final RecordingCallback sender = new RecordingCallback();
    private final RecordingCallback receiver = new RecordingCallback();
    private final List<JettyRaftTransport> transports = new ArrayList<>();

    @AfterEach
    void close() {
        transports.forEach(JettyRaftTransport::close);
    }

    @ParameterizedTest
    @EnumSource(Dialect.class)
    void shouldUseInjectedExecutorsAndLeaveThemRunning(Dialect dialect) throws Exception {
        ThreadPoolExecutor executor = (ThreadPoolExecutor) Executors.newCachedThreadPool();
        ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(1);
        scheduler.setRemoveOnCancelPolicy(true);
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try {
            UnaryOperator<JettyRaftTransport.Builder> injected =
                    builder -> builder.executor(executor).scheduler(scheduler).peerDialect(dialect);
            connect(injected, injected);
            assertDelivered();
            await().until(() -> scheduler.getCompletedTaskCount() > 0
                    && transports.stream().allMatch(each -> each.activePeers() == 1));

            assertThat(threadsSince(before)).noneMatch(name -> name.startsWith("rafthttp-"));

            close();

            await().pollInSameThread().untilAsserted(() -> {
                assertThat(executor.getActiveCount()).isZero();
                assertThat(scheduler.getQueue()).isEmpty();
                assertThat(threadsSince(before)).allMatch(name -> name.startsWith("pool-"));
            });
            assertThat(executor.submit(() -> "runs").get()).isEqualTo("runs");
            assertThat(scheduler
                            .schedule(() -> "runs", 1, TimeUnit.MILLISECONDS)
                            .get())
                    .isEqualTo("runs");
        } finally {
            close();
            executor.shutdownNow();
            scheduler.shutdownNow();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverWhenBothMembersHaveTrustedCertificates(boolean clientCertAuth) throws Exception {
        connect(tls(context(ca, "127.0.0.1"), clientCertAuth), tls(context(ca, "127.0.0.1"), clientCertAuth));

        assertThat(transports.get(1).urls()).extracting(URI::getScheme).containsExactly("https");
        assertDelivered();
    }

    @Test
    void shouldDeliverWithoutClientCertificateWhenNotRequired() throws Exception {
        connect(tls(context(ca), false), tls(context(ca, "127.0.0.1"), false));

        assertDelivered();
    }

    @Test
    void shouldRejectClientWithoutCertificate() throws Exception {
        connect(tls(context(ca), false), tls(context(ca, "127.0.0.1"), true));

        assertRejected();
    }

    @Test
    void shouldRejectClientWithUntrustedCertificate() throws Exception {
        // Use the same CA name, so that the client offers its certificate.
        connect(tls(context(new TestCa("injected"), "127.0.0.1"), false), tls(context(ca, "127.0.0.1"), true));

        assertRejected();
    }

    @Test
    void shouldRejectClientCertificateForAnotherHost() throws Exception {
        connect(tls(context(ca, "127.0.0.3"), true), tls(context(ca, "127.0.0.1"), true));

        await().until(() -> transports.get(1).status().peers().get(0).impersonated() > 0);
        assertRejected();
    }

    @Test
    void shouldAcceptClientCertificateForAnotherHostWhenBindingIsOff() throws Exception {
        SSLContext ofTwo = context(ca, "127.0.0.1");
        connect(tls(context(ca, "127.0.0.3"), true), builder -> builder.sslContext(ofTwo, true, MemberBinding.NONE));

        assertDelivered();
    }

    @Test
    void shouldRejectBindingThatContextCannotEnforce() throws Exception {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(ONE, CLUSTER);
        SSLContext context = context(ca);

        assertThatThrownBy(() -> builder.sslContext(context, true, MemberBinding.byName("CN={id}")))
                .hasMessageContainingAll("CN={id}", "PEM files");
        assertThatThrownBy(() -> builder.sslContext(context, false, MemberBinding.BY_HOST))
                .hasMessageContaining("requires client certificate authentication");
    }

    @Test
    void shouldRejectServerCertificateForAnotherHost() throws Exception {
        connect(tls(context(ca, "127.0.0.1"), false), tls(context(ca, "other.example"), false));

        assertRejected();
    }

    @Test
    void shouldRejectTlsFilesCombinedWithSslContext(@TempDir Path directory) throws Exception {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(ONE, CLUSTER)
                .tls(ca.mutual(directory, "one", "127.0.0.1"))
                .sslContext(context(ca), false);

        assertThatThrownBy(() -> builder.build(sender))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("TLS files cannot be combined with an SSLContext");
    }

    private void connect(
            UnaryOperator<JettyRaftTransport.Builder> ofOne, UnaryOperator<JettyRaftTransport.Builder> ofTwo) {
        transports.add(ofOne.apply(JettyRaftTransport.builder(ONE, CLUSTER))
                .listen("127.0.0.1", 0)
                .build(sender));
        transports.add(ofTwo.apply(JettyRaftTransport.builder(TWO, CLUSTER))
                .listen("127.0.0.1", 0)
                .build(receiver));
        transports.forEach(JettyRaftTransport::start);
        transports.get(1).addPeer(ONE, transports.get(0).urls());
        transports.get(0).addPeer(TWO, transports.get(1).urls());
    }

    private void assertDelivered() {
        await().until(() -> {
            transports.get(0).send(TestMessages.heartbeat(1));
            return !receiver.processed().isEmpty();
        });
    }

    private void assertRejected() {
        await().until(() -> {
            transports.get(0).send(TestMessages.heartbeat(1));
            return sender.unreachable().contains(TWO);
        });
        assertThat(transports.get(0).activeSince(TWO)).isEmpty();
        assertThat(receiver.processed()).isEmpty();
    }

    private static List<String> threadsSince(Set<Thread> before) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread))
                .map(Thread::getName)
                .toList();
    }

    private static UnaryOperator<JettyRaftTransport.Builder> tls(SSLContext context, boolean clientCertAuth) {
        return builder -> builder.sslContext(context, clientCertAuth);
    }

    /**
     * Returns a context that trusts the test CA. If hosts are given, the context also contains a certificate for those
     * hosts, signed by {@code issuer}.
     */
    private SSLContext context(TestCa issuer, String... hosts) throws Exception {
        char[] password = "secret".toCharArray();
        KeyStore own = KeyStore.getInstance("JKS");
        own.load(null, null);
        if (hosts.length > 0) {
            TestCa.Issued issued = issuer.issue("member", hosts);
            own.setKeyEntry("own", issued.key(), password, new Certificate[] {issued.certificate()});
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(own, password);
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("ca", ca.certificate());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void shouldFailToStartWhenSmallExecutorRejectsTasks(int threads) {
        ExecutorService small = new ThreadPoolExecutor(0, threads, 1, TimeUnit.MINUTES, new SynchronousQueue<>());
        try (JettyRaftTransport transport = JettyRaftTransport.builder(ONE, CLUSTER)
                .executor(small)
                .closeTimeout(Duration.ofSeconds(1))
                .listen("127.0.0.1", 0)
                .build(sender)) {
            assertThatThrownBy(transport::start).hasStackTraceContaining("RejectedExecutionException");
        } finally {
            small.shutdownNow();
        }
    }

    @Test
    void shouldFailToStartWhenExecutorIsTooSmall() {
        ExecutorService two = Executors.newFixedThreadPool(2);
        try (JettyRaftTransport transport = JettyRaftTransport.builder(ONE, CLUSTER)
                .executor(two)
                .streamTimeout(Duration.ofSeconds(1))
                .listen("127.0.0.1", 0)
                .build(sender)) {
            assertThatThrownBy(transport::start).hasMessageContaining("did not run a task within 1000 ms");
        } finally {
            two.shutdownNow();
        }
    }
}
