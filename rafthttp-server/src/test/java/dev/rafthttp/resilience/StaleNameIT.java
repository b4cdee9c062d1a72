package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.testkit.ClosedPort;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.SilentPort;
import dev.rafthttp.testkit.SocketServer;
import dev.rafthttp.testkit.TcpProxy;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the fallback to a peer's source address. Member 1 knows member 2 by a name that does not resolve, or as {@code
 * localhost}, while member 2 is at another loopback address.
 */
class StaleNameIT {
    private static final MemberId ONE = new MemberId(1);
    private static final MemberId TWO = new MemberId(2);
    private static final MemberId THREE = new MemberId(3);
    private static final String UNKNOWN_NAME = "two.invalid";
    private static final String SOURCE = "127.0.0.2";

    private final int port = FreeUrls.next().getPort();
    private final RecordingCallback receiver = new RecordingCallback();
    private final List<MemberId> failedDials = new CopyOnWriteArrayList<>();
    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private final TestCa ca = new TestCa("ca");

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeliverWithMutualTlsWhenNameDoesNotResolve(boolean hasContext) throws IOException {
        PeerTls files = ca.mutual(directory, "one", "127.0.0.1");
        JettyRaftTransport.Builder builder = one("https://" + UNKNOWN_NAME);
        JettyRaftTransport one =
                start(hasContext ? builder.sslContext(TlsMaterial.load(files).newContext(), true) : builder.tls(files));
        start(two("127.0.0.1", one.urls().get(0)).tls(ca.mutual(directory, "two", UNKNOWN_NAME)));

        assertDelivered(one);
    }

    @Test
    void shouldRejectServerCertificateThatNamesOnlySourceAddress() {
        PeerTls files = ca.mutual(directory, "both", "127.0.0.1").toBuilder()
                .binding(MemberBinding.NONE)
                .build();
        JettyRaftTransport one = start(one("https://" + UNKNOWN_NAME).tls(files));
        JettyRaftTransport two = start(two("127.0.0.1", one.urls().get(0)).tls(files));
        await().until(() -> isAttached(two));

        assertUnreachable(one);
    }

    @Test
    void shouldDeliverWhenNameResolvesToOldAddress() throws IOException {
        JettyRaftTransport one = startBoth(one("http://localhost"));

        assertThat(requestStream(one, TWO, "")).isEqualTo(200);

        assertDelivered(one);
    }

    /** A member that does not know member 1 responds with 404, as member 1 does if it dials itself. */
    @ParameterizedTest
    @CsvSource({"cafe, true", "cafe, false", "beef, true"})
    void shouldDeliverWhenOldAddressLeadsToSomebodyElse(String cluster, boolean knowsOne) throws IOException {
        JettyRaftTransport.Builder other =
                JettyRaftTransport.builder(THREE, ClusterId.parse(cluster)).listen("127.0.0.1", port);
        start(knowsOne ? other.peer(ONE, ClosedPort.URL.toString()) : other);
        JettyRaftTransport one = startBoth(one("http://localhost"));

        assertThat(requestStream(one, TWO, "")).isEqualTo(200);

        assertDelivered(one);
    }

    @Test
    void shouldDeliverWhenOldAddressPresentsAnotherCertificate() throws IOException {
        start(JettyRaftTransport.builder(THREE, new ClusterId(0xcafe))
                .listen("127.0.0.1", port)
                .tls(ca.mutual(directory, "three", "three.invalid")));
        PeerTls filesOfTwo = ca.mutual(directory, "two", "localhost");
        start(two(SOURCE, URI.create("https://127.0.0.1:" + ClosedPort.URL.getPort()))
                .tls(filesOfTwo));
        JettyRaftTransport one = start(one("https://localhost").tls(ca.mutual(directory, "one", "127.0.0.1")));

        Socket socket =
                TlsMaterial.load(filesOfTwo).newContext().getSocketFactory().createSocket();
        assertThat(requestStream(socket, one, TWO, "")).isEqualTo(200);

        assertDelivered(one);
    }

    /** A 503 may be the member's own. If that address were deferred, the dial would wait for the silent one. */
    @Test
    void shouldKeepDialingUnavailableAddressBesideDeadOne() throws IOException {
        running.push(new SilentPort(new InetSocketAddress(SOURCE, port)));
        JettyRaftTransport one = start(one("http://localhost").unreachableTimeout(Timeouts.LONG));
        AtomicInteger responses = new AtomicInteger();
        SocketServer unavailable = SocketServer.bind(port);
        running.push(unavailable);
        unavailable.start(socket -> {
            try (socket) {
                RawConnection.readThrough(socket.getInputStream(), "\r\n\r\n");
                String response = "HTTP/1.1 503 \r\nX-Etcd-Cluster-ID: cafe\r\nContent-Length: 0\r\n\r\n";
                socket.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
                responses.incrementAndGet();
            }
        });

        assertThat(requestStream(one, TWO, "")).isEqualTo(200);

        int before = responses.get();
        await().until(() -> responses.get() >= before + 8);
    }

    @Test
    void shouldNotBypassProxyThatHasWorked() throws IOException {
        JettyRaftTransport one = startBoth(one("http://localhost"));
        try (TcpProxy proxy = new TcpProxy(port, URI.create("http://" + SOURCE + ":" + port))) {
            await().until(() -> isAttached(one));
            assertThat(requestStream(one, TWO, incarnationHeader(proxy.url()))).isEqualTo(200);
        }

        assertUnreachable(one);
    }

    @Test
    void shouldIgnoreSourceWhenStreamIsRejected() throws IOException {
        JettyRaftTransport one = startBoth(one("http://localhost").checksums(Checksums.ON));

        assertThat(requestStream(one, TWO, "")).isEqualTo(412);

        assertUnreachable(one);
    }

    @Test
    void shouldIgnoreSourceWhenRequestIsProxied() throws IOException {
        JettyRaftTransport one = startBoth(one("http://localhost"));

        assertThat(requestStream(one, TWO, "Via: 1.1 proxy\r\n")).isEqualTo(200);

        assertUnreachable(one);
    }

    @Test
    void shouldIgnoreSourceOfAnotherPeerWithSameName() throws IOException {
        JettyRaftTransport one = startBoth(one("http://localhost").peer(THREE, "http://localhost:1"));

        assertThat(requestStream(one, THREE, "")).isEqualTo(200);

        assertUnreachable(one);
    }

    @Test
    void shouldIgnoreSourceWhenUrlHasIpLiteral() throws IOException {
        assertSourceIgnored(one("http://127.0.0.1").peer(TWO, "http://127.0.0.1:" + port, "http://localhost:1"));
    }

    @Test
    void shouldIgnoreSourceWhenRemotePolicyRejectsIt() throws IOException {
        assertSourceIgnored(one("http://localhost")
                .remotePolicy((id, urls) -> !urls.equals(List.of(URI.create("http://" + SOURCE + ":" + port)))));
    }

    @Test
    void shouldNotDialSourceInPlaceOfForwardProxy() throws IOException {
        JettyRaftTransport two = start(two(SOURCE, ClosedPort.URL));
        JettyRaftTransport one = start(one("http://localhost").forwardProxy(URI.create("http://localhost:" + port)));

        assertThat(requestStream(one, TWO, "")).isEqualTo(200);

        assertUnreachable(one);
        assertThat(two.rejectedRequests()).isEmpty();
    }

    @Test
    void shouldIgnoreSourceInEtcdDialect() {
        JettyRaftTransport one = start(one("http://" + UNKNOWN_NAME).peerDialect(Dialect.ETCD));
        JettyRaftTransport two = start(two("127.0.0.1", one.urls().get(0)).peerDialect(Dialect.ETCD));
        await().until(() -> isAttached(one));

        awaitFailedDials();

        assertThat(isAttached(two)).isFalse();
    }

    @Test
    void shouldForgetSourceWhenPeerIsRemoved() throws IOException {
        JettyRaftTransport one = start(one("http://localhost"));
        assertThat(requestStream(one, TWO, "")).isEqualTo(200);

        one.removePeer(TWO);
        one.addPeer(TWO, List.of(URI.create("http://localhost:" + port)));
        start(two(SOURCE, ClosedPort.URL));

        assertUnreachable(one);
    }

    @Test
    void shouldNotReuseConnectionToSourceWhenPeerIsRemoved() throws IOException {
        JettyRaftTransport one = startBoth(one("http://localhost"));
        assertThat(requestStream(one, TWO, "")).isEqualTo(200);
        assertDelivered(one);
        // A post leaves its connection in the pool.
        one.send(TestMessages.snapshot(1));
        await().until(() -> !receiver.snapshots().isEmpty());

        one.removePeer(TWO);
        one.addPeer(TWO, List.of(URI.create("http://localhost:" + port)));

        assertUnreachable(one);
    }

    private JettyRaftTransport.Builder one(String schemeAndHostOfTwo) {
        return JettyRaftTransport.builder(ONE, new ClusterId(0xcafe))
                .listen("127.0.0.1", 0)
                .peer(TWO, schemeAndHostOfTwo + ":" + port)
                .listener(peer -> event -> {
                    if (event instanceof PeerEvent.DialFailed) {
                        failedDials.add(peer);
                    }
                });
    }

    /** Advertises the name, so that member 1 cannot fall back to an advertised address instead. */
    private JettyRaftTransport.Builder two(String address, URI one) {
        return JettyRaftTransport.builder(TWO, new ClusterId(0xcafe))
                .listen(address, port)
                .advertisedUrls(List.of(URI.create(one.getScheme() + "://" + UNKNOWN_NAME + ":" + port)))
                .remotePolicy(RemotePolicy.DENY_ALL)
                .peer(ONE, one.toString());
    }

    /** Starts member 1, and a member 2 that cannot dial it. Returns member 1. */
    private JettyRaftTransport startBoth(JettyRaftTransport.Builder one) {
        start(two(SOURCE, ClosedPort.URL));
        return start(one);
    }

    private JettyRaftTransport start(JettyRaftTransport.Builder builder) {
        JettyRaftTransport transport = builder.build(receiver);
        running.push(transport);
        transport.start();
        return transport;
    }

    /** Requests a stream from {@link #SOURCE}, which a transport cannot bind its dials to, and returns the status. */
    private int requestStream(JettyRaftTransport one, MemberId from, String headers) throws IOException {
        return requestStream(new Socket(), one, from, headers);
    }

    private int requestStream(Socket socket, JettyRaftTransport one, MemberId from, String headers) throws IOException {
        running.push(socket);
        socket.bind(new InetSocketAddress(SOURCE, 0));
        return RawConnection.to(one.urls().get(0), socket)
                .send("POST /raft/stream/message HTTP/1.1\r\nHost: one\r\nTransfer-Encoding: chunked\r\n"
                        + "X-Etcd-Cluster-ID: cafe\r\nX-Server-Version: 3.6.0\r\nX-Raft-To: 1\r\n"
                        + "X-Server-From: " + from + "\r\n" + headers + "\r\n")
                .status();
    }

    private static String incarnationHeader(URI member) {
        try (RawConnection probe = RawConnection.to(member)) {
            return probe.send("GET /raft/probing HTTP/1.1\r\nHost: two\r\n\r\n")
                    .headers()
                    .lines()
                    .filter(line -> line.startsWith(Protocol.INCARNATION))
                    .collect(Collectors.joining("", "", "\r\n"));
        }
    }

    private void assertDelivered(JettyRaftTransport one) {
        await().until(() -> {
            one.send(TestMessages.heartbeat(1));
            return !receiver.processed().isEmpty();
        });
    }

    private void assertSourceIgnored(JettyRaftTransport.Builder builder) throws IOException {
        JettyRaftTransport one = startBoth(builder);
        assertThat(requestStream(one, TWO, "")).isEqualTo(200);
        assertUnreachable(one);
    }

    private void assertUnreachable(JettyRaftTransport one) {
        awaitFailedDials();
        assertThat(isAttached(one)).isFalse();
    }

    /** Waits for the dials in progress, and for one at each of two URLs, on both lanes. */
    private void awaitFailedDials() {
        failedDials.clear();
        await().until(() -> Collections.frequency(failedDials, TWO) >= 6);
    }

    private static boolean isAttached(JettyRaftTransport transport) {
        return transport.status().peers().get(0).lanes().values().stream().anyMatch(lane -> lane.attached());
    }
}
