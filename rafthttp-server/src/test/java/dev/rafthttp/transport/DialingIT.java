package dev.rafthttp.transport;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.TunnelProxy;
import dev.rafthttp.tls.PeerTls;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests dialing from behind proxies: SNI, TLS with a plaintext listener, and forward proxies. */
class DialingIT {
    private static final MemberId A = new MemberId(1);
    private static final MemberId B = new MemberId(2);
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);

    private final TestCa ca = new TestCa("ca");
    private final RecordingCallback inboxOfB = new RecordingCallback();
    private final List<AutoCloseable> running = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private JettyRaftTransport start(MemberId id, UnaryOperator<JettyRaftTransport.Builder> options) {
        // A dial that times out on a busy machine would be repeated with batches.
        JettyRaftTransport transport = options.apply(JettyRaftTransport.builder(id, CLUSTER)
                        .listen("127.0.0.1", 0)
                        .unreachableTimeout(Duration.ofSeconds(20)))
                .build(id.equals(B) ? inboxOfB : new RecordingCallback());
        running.add(0, transport);
        transport.start();
        return transport;
    }

    private Path caFile() throws IOException {
        return Files.writeString(directory.resolve("trusted.pem"), ca.pem());
    }

    private UnaryOperator<JettyRaftTransport.Builder> tls(String kind) throws IOException {
        Path trusted = caFile();
        SSLContext context = TlsMaterial.load(PeerTls.trustOnly(trusted)).newContext();
        PeerTls own = ca.mutual(directory, "a", "127.0.0.1");
        return builder -> switch (kind) {
            case "ca" -> builder.dialTls(PeerTls.trustOnly(trusted));
            case "context" -> builder.dialTls(context);
            case "certificate" ->
                builder.dialTls(own.toBuilder().allowUnauthenticatedClients().build());
            default -> builder;
        };
    }

    private void assertStreamDelivery(JettyRaftTransport a) {
        await().until(() -> a.status().peers().get(0).lanes().get(Lane.MESSAGE).attached());
        Message heartbeat = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(A.value())
                .setTo(B.value())
                .build();
        await().until(() -> {
            a.send(heartbeat);
            return inboxOfB.processed().contains(heartbeat);
        });
        assertThat(a.status().peers().get(0).lanes().get(Lane.MESSAGE).batched())
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"ca,localhost,true", "context,localhost,true", "jvm,localhost,true", "ca,127.0.0.1,false"})
    void shouldSendSniOnlyForHostNames(String kind, String host, boolean isNamed) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            start(A, tls(kind)).addPeer(B, List.of(URI.create("https://" + host + ":" + server.getLocalPort())));

            try (Socket dial = server.accept()) {
                DataInputStream record = new DataInputStream(dial.getInputStream());
                record.skipNBytes(3);
                String hello = new String(record.readNBytes(record.readUnsignedShort()), StandardCharsets.ISO_8859_1);
                assertThat(hello.contains(host)).isEqualTo(isNamed);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ca", "context", "certificate"})
    void shouldDialWithTlsAndListenInPlaintext(String kind) throws IOException {
        PeerTls ofB = ca.mutual(directory, "b", "127.0.0.1");
        JettyRaftTransport a = start(A, tls(kind));
        JettyRaftTransport b = start(
                B,
                builder -> builder.tls(
                        kind.equals("certificate")
                                ? ofB
                                : PeerTls.builder()
                                        .certificate(certFile(ofB), keyFile(ofB))
                                        .allowUnauthenticatedClients()
                                        .build()));
        b.addPeer(A, a.urls());
        a.addPeer(B, b.urls());

        assertThat(a.urls()).extracting(URI::getScheme).containsExactly("http");
        assertStreamDelivery(a);
        // A member that requires client certificates does not dial the plain listener.
        if (!kind.equals("certificate")) {
            await().until(() ->
                    b.status().peers().get(0).lanes().get(Lane.MESSAGE).attached());
        }
    }

    @Test
    void shouldAcceptPeerAfterCaIsAddedToTrustFile() throws IOException {
        Path trusted = Files.writeString(directory.resolve("trusted.pem"), new TestCa("other").pem());
        PeerTls ofB = ca.mutual(directory, "b", "127.0.0.1");
        JettyRaftTransport a = start(
                A,
                builder -> builder.dialTls(PeerTls.trustOnly(trusted).toBuilder()
                        .renewal(Duration.ofMillis(400))
                        .build()));
        JettyRaftTransport b = start(
                B,
                builder -> builder.tls(PeerTls.builder()
                        .certificate(certFile(ofB), keyFile(ofB))
                        .allowUnauthenticatedClients()
                        .build()));
        b.addPeer(A, a.urls());
        a.addPeer(B, b.urls());
        await().untilAsserted(() -> assertThat(a.status()
                        .peers()
                        .get(0)
                        .lanes()
                        .get(Lane.MESSAGE)
                        .lastFailure()
                        .toString())
                .contains("not trusted"));

        Files.writeString(trusted, ca.pem());

        assertStreamDelivery(a);
    }

    @ParameterizedTest
    @CsvSource({"http,PUSH", "http,ETCD", "https,PUSH"})
    void shouldTunnelThroughForwardProxyWithoutResolvingName(String scheme, Dialect dialect) throws IOException {
        TunnelProxy proxy = new TunnelProxy();
        running.add(proxy);
        PeerTls ofB = ca.mutual(directory, "b", "b.invalid");
        PeerTls trusting = PeerTls.trustOnly(caFile());
        JettyRaftTransport a =
                start(A, builder -> builder.forwardProxy(proxy.url()).dialTls(trusting));
        JettyRaftTransport b = start(
                B,
                builder -> scheme.equals("https")
                        ? builder.tls(PeerTls.builder()
                                .certificate(certFile(ofB), keyFile(ofB))
                                .allowUnauthenticatedClients()
                                .build())
                        : builder);
        String target = "b.invalid:" + b.urls().get(0).getPort();
        b.addPeer(A, a.urls(), dialect);
        a.addPeer(B, List.of(URI.create(scheme + "://" + target)), dialect);

        assertStreamDelivery(a);
        await().until(() -> b.status().peers().get(0).lanes().get(Lane.MESSAGE).attached());
        assertThat(proxy.targets()).containsExactly(target);
    }

    @ParameterizedTest
    @CsvSource({
        "ca,is not for|No subject alternative DNS|No name matching",
        "context,No subject alternative DNS|No name matching",
        "jvm,PKIX|not trusted"
    })
    void shouldRejectInvalidCertificateThroughTunnel(String kind, String reason) throws IOException {
        TunnelProxy proxy = new TunnelProxy();
        running.add(proxy);
        PeerTls ofB = ca.mutual(directory, "b", "127.0.0.1");
        UnaryOperator<JettyRaftTransport.Builder> tls = tls(kind);
        JettyRaftTransport a = start(A, builder -> tls.apply(builder).forwardProxy(proxy.url()));
        JettyRaftTransport b = start(
                B,
                builder -> builder.tls(PeerTls.builder()
                        .certificate(certFile(ofB), keyFile(ofB))
                        .allowUnauthenticatedClients()
                        .build()));
        a.addPeer(B, List.of(URI.create("https://b.invalid:" + b.urls().get(0).getPort())));

        await().untilAsserted(() -> assertThat(a.status()
                        .peers()
                        .get(0)
                        .lanes()
                        .get(Lane.MESSAGE)
                        .lastFailure()
                        .toString())
                .containsPattern(reason));
    }

    @Test
    void shouldRejectConflictingOptions() throws IOException {
        PeerTls mutual = ca.mutual(directory, "a", "127.0.0.1");
        PeerTls trusting = PeerTls.trustOnly(caFile());

        assertRejected(builder -> builder.dialTls(mutual), "cannot require client certificates with dialTls");
        assertRejected(builder -> builder.tls(trusting), "cannot listen with TLS without a certificate");
        assertRejected(builder -> builder.tls(mutual).dialTls(trusting), "dialTls() cannot be combined with tls()");
        assertRejected(
                builder -> builder.forwardProxy(URI.create("https://proxy:3128")),
                "forward proxy \"https://proxy:3128\" is not of the form http://[user:password@]host:port");
    }

    private void assertRejected(UnaryOperator<JettyRaftTransport.Builder> options, String why) {
        assertThatIllegalArgumentException().isThrownBy(() -> start(A, options)).withMessageContaining(why);
    }
}
