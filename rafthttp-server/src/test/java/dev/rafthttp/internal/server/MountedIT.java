package dev.rafthttp.internal.server;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.client.HTTP2Client;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.server.HTTP2CServerConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a transport mounted in an application server with its own protocols and trust settings. */
class MountedIT {
    private static final MemberId PEER = ReceivingMember.PEER;

    private final LogLines log = LogLines.of(JettyRaftTransport.class);
    private final RecordingCallback raft = new RecordingCallback();
    private final JettyRaftTransport.Builder config =
            JettyRaftTransport.builder(ReceivingMember.ID, new ClusterId(0xcafe));
    private final Server jetty = new Server();
    private final HTTP2Client client = new HTTP2Client();
    private JettyRaftTransport transport;
    private URI url;

    @TempDir
    private Path directory;

    private void mount(Dialect dialect, String peerUrl, ConnectionFactory... protocols) throws Exception {
        transport = config.build(raft);
        ServerConnector connector = new ServerConnector(jetty, protocols);
        connector.setHost("127.0.0.1");
        connector.setIdleTimeout(Duration.ofMinutes(5).toMillis());
        jetty.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        transport.mountOn(context);
        transport.mountEtcdPathsOn(context);
        jetty.setHandler(context);
        jetty.start();
        transport.start();
        transport.addPeer(PEER, List.of(URI.create(peerUrl)), dialect);
        url = URI.create("http://127.0.0.1:" + connector.getLocalPort());
    }

    @AfterEach
    void close() throws Exception {
        client.stop();
        transport.close();
        jetty.stop();
        log.close();
    }

    @Test
    void shouldWarnAboutLimitsWhenMounted() throws Exception {
        mount(Dialect.PUSH, "http://127.0.0.1:1", new HttpConnectionFactory());

        assertThat(log.warnings()).singleElement().asString().contains("must enforce connection limits");
    }

    private Session connectByHttp2(Dialect dialect) throws Exception {
        mount(dialect, "http://127.0.0.1:1", new HTTP2CServerConnectionFactory(new HttpConfiguration()));
        client.start();
        return client.connect(new InetSocketAddress(url.getHost(), url.getPort()), new Session.Listener() {})
                .get();
    }

    /** A request from peer 2 on one HTTP/2 stream. A POST body never ends. */
    private final class Exchange implements Stream.Listener {
        private final CompletableFuture<Integer> status = new CompletableFuture<>();
        private final Stream stream;

        Exchange(Session session, String method, String path, String cluster) throws Exception {
            HttpFields headers = HttpFields.build()
                    .put(Protocol.CLUSTER_ID, cluster)
                    .put(Protocol.SERVER_VERSION, "3.6.0")
                    .put(Protocol.SERVER_FROM, PEER.toString())
                    .put(Protocol.RAFT_TO, ReceivingMember.ID.toString());
            MetaData request = new MetaData.Request(method, HttpURI.from(url + path), HttpVersion.HTTP_2, headers);
            stream = session.newStream(new HeadersFrame(request, null, method.equals("GET")), this)
                    .get();
        }

        @Override
        public void onHeaders(Stream stream, HeadersFrame frame) {
            if (frame.getMetaData() instanceof MetaData.Response response) {
                status.complete(response.getStatus());
            }
            Stream.Listener.super.onHeaders(stream, frame);
        }

        int status() {
            await().until(status::isDone);
            return status.join();
        }
    }

    private void assertOnlyStreamIsReset(Exchange exchange, Session session) throws Exception {
        await().until(() -> exchange.stream.isReset() || session.isClosed());

        assertThat(new Exchange(session, "GET", "/application", "cafe").status())
                .isEqualTo(404);
        assertThat(session.isClosed()).isFalse();
    }

    @Test
    void shouldKeepHttp2ConnectionWhenPushStreamTimesOut() throws Exception {
        Session session = connectByHttp2(Dialect.PUSH);

        Exchange silent = new Exchange(session, "POST", Protocol.PUSH_MESSAGE_PATH, "cafe");

        assertThat(silent.status()).isEqualTo(200);
        assertOnlyStreamIsReset(silent, session);
    }

    @Test
    void shouldKeepHttp2ConnectionWhenRequestIsMalformed() throws Exception {
        Session session = connectByHttp2(Dialect.PUSH);

        assertThat(new Exchange(session, "GET", "/a/%2e%2e/b", "cafe").status()).isEqualTo(400);

        assertThat(new Exchange(session, "GET", "/raft/probing", "cafe").status())
                .isEqualTo(200);
    }

    @Test
    void shouldKeepHttp2ConnectionWhenPullStreamCloses() throws Exception {
        Session session = connectByHttp2(Dialect.ETCD);
        Exchange pull = new Exchange(session, "GET", Protocol.pullPath(StreamType.MESSAGE, PEER), "cafe");
        assertThat(pull.status()).isEqualTo(200);

        transport.removePeer(PEER);

        assertOnlyStreamIsReset(pull, session);
    }

    @Test
    void shouldKeepHttp2ConnectionWhenRejectedBodyNeverEnds() throws Exception {
        Session session = connectByHttp2(Dialect.PUSH);

        Exchange post = new Exchange(session, "POST", Protocol.PIPELINE_PATH, "beef");

        assertThat(post.status()).isEqualTo(412);
        assertOnlyStreamIsReset(post, session);
    }

    @Test
    void shouldRejectCertificateTrustedOnlyByApplication() throws Exception {
        TestCa ca = new TestCa("ca");
        TestCa other = new TestCa("other");
        Path both = Files.writeString(directory.resolve("both.pem"), ca.pem() + other.pem());
        PeerTls own = ca.mutual(directory, "one", "127.0.0.1");
        PeerTls revoked = ca.mutual(directory, "revoked", "127.0.0.1");
        Path list = Files.writeString(
                directory.resolve("list.pem"),
                TestCa.pem(ca.revoke(TlsMaterial.load(revoked).certificate())));
        config.tls(own.toBuilder().crl(list).build()).streamTimeout(Duration.ofMinutes(1));
        SslContextFactory.Server tls = new SslContextFactory.Server();
        tls.setSslContext(context(own, both));
        tls.setNeedClientAuth(true);
        mount(
                Dialect.PUSH,
                "https://127.0.0.1:1",
                new SslConnectionFactory(tls, "http/1.1"),
                new HttpConnectionFactory());
        byte[] vote = Frames.message(MessageType.MsgVote, 7).toByteArray();

        for (PeerTls rejected : List.of(revoked, other.mutual(directory, "foreign", "127.0.0.1"))) {
            assertThat(List.of(
                            exchange(context(rejected, both), Request.post(vote.length), vote),
                            exchange(context(rejected, both), Request.stream(StreamType.MESSAGE), new byte[0]),
                            exchange(context(rejected, both), SnapshotPosts.withLength(0), new byte[0]),
                            exchange(context(rejected, both), new Request("GET", Protocol.MEMBERS_PATH), new byte[0])))
                    .containsOnly("412 certificate not trusted");
        }

        assertThat(raft.processed()).isEmpty();
        PeerTls two = ca.mutual(directory, "two", "127.0.0.1");
        assertThat(exchange(context(two, both), Request.post(vote.length), vote))
                .isEqualTo("204");

        try (DialingPeer stream = send(
                        context(two, both), Request.stream(StreamType.MESSAGE).without("Expect"));
                DialingPeer post =
                        send(context(two, both), Request.post(vote.length).with("Expect", "100-continue"))) {
            assertThat(stream.readHeaders().status()).isEqualTo(200);
            assertThat(post.readHeaders().status()).isEqualTo(100);

            Files.writeString(list, TestCa.pem(ca.revoke(TlsMaterial.load(two).certificate())));

            assertThat(stream.isAborted()).isTrue();
            post.send(vote);
            assertThat(post.readResponse().status()).isEqualTo(412);
        }
    }

    private static SSLContext context(PeerTls files, Path trusted) throws IOException {
        return TlsMaterial.load(PeerTls.mutual(certFile(files), keyFile(files), trusted))
                .newContext();
    }

    private DialingPeer send(SSLContext as, Request request) throws IOException {
        DialingPeer peer = new DialingPeer(as.getSocketFactory().createSocket(), url);
        peer.send(request.with("Host", url.getHost()).bytes());
        return peer;
    }

    private String exchange(SSLContext as, Request request, byte[] body) throws IOException {
        try (DialingPeer peer = send(as, request)) {
            peer.send(body);
            Response response = peer.readResponse();
            return (response.status() + " " + response.body()).strip();
        }
    }
}
