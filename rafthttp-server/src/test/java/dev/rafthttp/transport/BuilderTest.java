package dev.rafthttp.transport;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.tls.PeerTls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the builder's defaults, derived settings and validation. */
class BuilderTest {
    private static final MemberId MEMBER = new MemberId(1);
    private static final ClusterId CLUSTER = new ClusterId(2);

    @Test
    void shouldUseDocumentedDefaults() {
        TransportConfig config = build(builder -> builder);

        assertThat(config.serverVersion()).hasToString("3.6.0");
        assertThat(config.memory().maxBytes())
                .isEqualTo(MemoryBudget.ofProcess().maxBytes());
        assertThat(config.maxMessageBytes()).isEqualTo(Runtime.getRuntime().maxMemory() / 8);
        assertThat(config.timers())
                .returns(ofMillis(1500), Timers::unreachableTimeout)
                .returns(ofSeconds(5), Timers::streamTimeout)
                .returns(ofSeconds(1), Timers::dialTimeout)
                .returns(ofMillis(500), Timers::linkHeartbeatInterval)
                .returns(ofMillis(100), Timers::ackInterval)
                .returns(ofMillis(500), Timers::ackIdleInterval);
    }

    @Test
    void shouldMatchTestConfigDefaults() {
        assertThat(TestConfig.of(MEMBER, CLUSTER).build())
                .usingRecursiveComparison()
                .ignoringFields("memory")
                .withEqualsForFields(Object::equals, "access", "timers")
                .isEqualTo(build(builder -> builder));
    }

    @Test
    void shouldScaleOtherTimeoutsWithUnreachableTimeout() {
        assertThat(build(builder -> builder.unreachableTimeout(ofSeconds(15))).timers())
                .returns(ofSeconds(50), Timers::streamTimeout)
                .returns(ofSeconds(10), Timers::dialTimeout)
                .returns(ofMillis(500), Timers::linkHeartbeatInterval)
                .returns(ofMillis(500), Timers::ackIdleInterval);
    }

    @Test
    void shouldShortenHeartbeatIntervalWhenEitherTimeoutIsLowered() {
        for (Timers timers : List.of(
                build(builder -> builder.unreachableTimeout(ofMillis(300))).timers(),
                build(builder -> builder.streamTimeout(ofMillis(300))).timers())) {
            assertThat(timers)
                    .returns(ofSeconds(1), Timers::dialTimeout)
                    .returns(ofMillis(100), Timers::linkHeartbeatInterval)
                    .returns(ofMillis(100), Timers::ackIdleInterval)
                    .returns(ofMillis(20), Timers::ackInterval);
        }
    }

    @Test
    void shouldDeriveMessageLimitFromMemoryBudget() {
        assertThat(build(builder -> builder.maxMemoryBytes(4 << 20)).maxMessageBytes())
                .isEqualTo(1 << 20);
    }

    @Test
    void shouldCountOnlyPeersOfOpenTransport() {
        List<URI> urls = List.of(URI.create("http://a:1"));
        JettyRaftTransport transport = JettyRaftTransport.builder(MEMBER, CLUSTER)
                .maxMemoryBytes(4 << 20)
                .build(new RecordingCallback());
        MemoryBudget budget =
                TransportInternals.of(transport).runtime().environment().memory();
        LongStream.range(2, 6).forEach(id -> transport.addPeer(new MemberId(id), urls));
        transport.removePeer(new MemberId(2));
        assertThat(budget.peers()).isEqualTo(3);

        transport.close();
        LongStream.range(6, 9).forEach(id -> transport.addPeer(new MemberId(id), urls));

        assertThat(budget.peers()).isOne();
    }

    @Test
    void shouldRejectMorePeersThanHeapSupports() {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(MEMBER, CLUSTER);
        LongStream.range(2, Runtime.getRuntime().maxMemory() >> 19)
                .forEach(id -> builder.peer(new MemberId(id), "http://a:1"));

        assertThatThrownBy(() -> builder.build(new RecordingCallback()))
                .hasMessageStartingWith("too many peers for a heap of");
    }

    static Stream<Arguments> errors() {
        return Stream.of(
                error(
                        b -> b.serverVersion(new ServerVersion(2, 4, 0)),
                        "the server version is 2.4.0, but must be at least 3.0.0"),
                error(
                        b -> b.peer(new MemberId(9), "http://user:se cret@a:1"),
                        "peer URL \"http://xxxxx@a:1\" must not contain user information"),
                error(
                        b -> b.forwardProxy(URI.create("user:secret@proxy:3128")),
                        "forward proxy \"user:xxxxx@proxy:3128\" is not of the form"
                                + " http://[user:password@]host:port: unsupported scheme"),
                error(b -> b.maxMessageBytes(1023), "message size limit must be at least 1024 bytes, but is 1023"),
                error(b -> b.maxMessageBytes(1L << 40), "message size limit of 1099511627776 bytes exceeds the "),
                error(b -> b.maxMemoryBytes(0), "memory budget must be between 1 MiB and "),
                error(
                        b -> b.maxMessageBytes(2 << 20).maxMemoryBytes(4 << 20),
                        "message size limit of 2097152 bytes exceeds the maximum of 1048576 bytes for a"
                                + " memory budget of 4 MiB"),
                error(
                        b -> b.unreachableTimeout(Duration.ofDays(366)),
                        "the unreachable timeout is 8784h, but must be between 0.1s and 8760h"),
                error(b -> b.streamTimeout(ofSeconds(Long.MAX_VALUE)), "the stream timeout is 2562047788015215h30m7s"),
                error(
                        b -> b.proxiedStreamAge(Duration.ZERO),
                        "the maximum age of proxied streams is 0s, but must be between 0.1s and"),
                error(b -> b.closeTimeout(ofSeconds(-1)), "the close timeout is -1s, but must be between 0.001s and"),
                error(
                        b -> b.heartbeatCoalescing(ofSeconds(2)),
                        "the heartbeat coalescing delay is 2s, but must be between 0s and 1s"),
                error(b -> b.snapshotRate(1), "snapshot rate must be 0 (unlimited) or at least 32768"),
                error(b -> b.peer(MEMBER, "http://a:1"), "cannot add peer 1: it is the local member"),
                error(
                        b -> b.advertisedUrls(List.of(URI.create("ftp://a:1"))),
                        "invalid peer URL \"ftp://a:1\": unsupported scheme"),
                error(
                        b -> b.peer(new MemberId(2), "127.0.0.1:2380"),
                        "invalid peer URL \"127.0.0.1:2380\": expected http://HOST:PORT"));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void shouldReportValueAndLimitOfInvalidSetting(UnaryOperator<JettyRaftTransport.Builder> settings, String error) {
        assertThatThrownBy(() -> build(settings))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(error);
    }

    @Test
    void shouldRequireChoiceWhenTlsListenerHasNoTrustedCa(@TempDir Path directory) throws IOException {
        PeerTls issued = new TestCa("ca").mutual(directory, "a", "127.0.0.1");
        PeerTls noCa = PeerTls.builder()
                .certificate(TestCa.certFile(issued), TestCa.keyFile(issued))
                .build();
        PeerTls open = noCa.toBuilder().allowUnauthenticatedClients().build();

        assertThatThrownBy(() -> build(builder -> builder.tls(noCa)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("trustedCa()", "allowUnauthenticatedClients()");
        assertThat(build(builder -> builder.tls(open)).tls()).contains(open);
        assertThat(build(builder -> builder.dialTls(noCa)).tls()).contains(noCa);
    }

    @Test
    void shouldReportEveryInvalidTlsFile(@TempDir Path directory) throws IOException {
        Path absent = directory.resolve("absent.pem");
        Path empty = Files.createFile(directory.resolve("key.pem"));

        assertThatThrownBy(() -> build(builder -> builder.tls(PeerTls.builder()
                        .certificate(absent, empty)
                        .allowUnauthenticatedClients()
                        .build())))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("certificate file " + absent + " does not exist; expected a PEM file")
                .hasMessageContaining("key file " + empty + " is not in PEM format: ");
    }

    private static Arguments error(UnaryOperator<JettyRaftTransport.Builder> settings, String message) {
        return Arguments.of(settings, message);
    }

    private static TransportConfig build(UnaryOperator<JettyRaftTransport.Builder> settings) {
        try (JettyRaftTransport transport =
                settings.apply(JettyRaftTransport.builder(MEMBER, CLUSTER)).build(new RecordingCallback())) {
            return TransportInternals.of(transport).runtime().environment().config();
        }
    }
}
