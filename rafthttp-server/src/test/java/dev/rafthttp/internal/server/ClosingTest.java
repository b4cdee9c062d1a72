package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests closing a transport while callbacks block, and its responses during and after the close. */
class ClosingTest {
    private static final MemberId LOCAL = new MemberId(1);
    private static final MemberId PEER = new MemberId(2);

    private final CountDownLatch released = new CountDownLatch(1);
    private final AtomicInteger blocked = new AtomicInteger();
    private final AtomicInteger reported = new AtomicInteger();

    /** Blocks until the test ends, even if its thread is interrupted. */
    private void block() {
        blocked.incrementAndGet();
        while (released.getCount() > 0) {
            try {
                released.await();
            } catch (InterruptedException ignored) {
                // Ignore the interrupt.
                continue;
            }
        }
    }

    private final class BlockingRaft implements RaftCallback {
        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            blocked.incrementAndGet();
            return new CompletableFuture<>();
        }

        @Override
        public boolean isIdRemoved(MemberId id) {
            return false;
        }

        @Override
        public void reportUnreachable(MemberId id) {
            block();
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            block();
            reported.incrementAndGet();
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            block();
        }
    }

    /** Snapshot data whose read and close methods block. */
    private final class BlockingSnapshotData extends InputStream {
        @Override
        public int read() {
            block();
            return -1;
        }

        @Override
        public void close() {
            block();
        }
    }

    @AfterEach
    void release() {
        released.countDown();
    }

    private static JettyRaftTransport.Builder builder(Duration closeTimeout) {
        return JettyRaftTransport.builder(LOCAL, new ClusterId(0xcafe))
                .unreachableTimeout(Timeouts.LONG)
                .closeTimeout(closeTimeout);
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(PEER.value())
                .setTo(LOCAL.value())
                .setTerm(1);
    }

    private static Message snapshot() {
        return message(MessageType.MsgSnap)
                .setFrom(LOCAL.value())
                .setTo(PEER.value())
                .build();
    }

    @Test
    void shouldCloseAndReportEachSnapshotOnceWhenAllThreadsBlock() throws Exception {
        JettyRaftTransport transport =
                builder(Duration.ofSeconds(1)).listen("127.0.0.1", 0).build(new BlockingRaft());
        transport.addPeer(PEER, List.of(FreeUrls.next()));
        transport.start();
        URI url = transport.urls().get(0);
        try (RawConnection post = RawConnection.to(url)) {
            post.send(post(message(MessageType.MsgHeartbeat).build()));
            transport.sendSnapshot(Envelope.of(snapshot()), TestSnapshots.readOnce(new BlockingSnapshotData(), 1));
            // Send more snapshots than the pool has threads, so that some reportSnapshot() callbacks are queued.
            int snapshots = 250;
            for (int i = 0; i < snapshots; i++) {
                transport.send(snapshot());
            }
            await().atMost(Duration.ofSeconds(30)).until(() -> blocked.get() >= 150);

            // Use a long timeout, because close() can take over ten seconds on a busy machine. If any component ignored
            // the deadline, close() would never return.
            assertThat(CompletableFuture.runAsync(transport::close)).succeedsWithin(Duration.ofSeconds(60));

            released.countDown();
            await().atMost(Duration.ofSeconds(30)).until(() -> reported.get() >= snapshots + 1);
            assertThat(reported.get()).isEqualTo(snapshots + 1);
        }
    }

    private static byte[] request(String line, byte[] body) {
        String headers = line + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" + Protocol.SERVER_FROM + ": 2\r\n"
                + Protocol.RAFT_TO + ": 1\r\n" + Protocol.CLUSTER_ID + ": cafe\r\n" + Protocol.SERVER_VERSION
                + ": 3.6.0\r\n" + Protocol.MIN_CLUSTER_VERSION + ": 3.0.0\r\nContent-Type: "
                + Protocol.PROTOBUF + "\r\nContent-Length: " + body.length + "\r\n\r\n";
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes(headers.getBytes(StandardCharsets.US_ASCII));
        all.writeBytes(body);
        return all.toByteArray();
    }

    private static byte[] post(Message m) {
        return request("POST " + Protocol.PIPELINE_PATH, m.toByteArray());
    }

    private static byte[] postSnapshot() {
        byte[] encoded = message(MessageType.MsgSnap).build().toByteArray();
        return request(
                "POST " + Protocol.SNAPSHOT_PATH,
                ByteBuffer.allocate(Long.BYTES + encoded.length + 4)
                        .putLong(encoded.length)
                        .put(encoded)
                        .array());
    }

    private static String responseTo(URI url, byte[] request) throws Exception {
        try (RawConnection socket = RawConnection.to(url)) {
            socket.send(request);
            String response = socket.readToEof();
            return response.substring("HTTP/1.1 ".length(), response.indexOf('\r'));
        }
    }

    /** Simulates a Raft node with a full inbox. The test closes this node before it closes the transport. */
    private static final class FullRaft implements RaftCallback {
        private final Queue<CompletableFuture<Void>> waiting = new ConcurrentLinkedQueue<>();

        void close() {
            waiting.forEach(each -> each.completeExceptionally(new RejectedExecutionException("closed")));
        }

        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            CompletableFuture<Void> result = new CompletableFuture<>();
            waiting.add(result);
            return result;
        }

        @Override
        public boolean isIdRemoved(MemberId id) {
            return false;
        }

        @Override
        public void reportUnreachable(MemberId id) {
            // The peer is expected to be unreachable.
        }

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
            // The test sends no snapshots.
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            throw new AssertionError("unexpected removal", cause);
        }
    }

    @Test
    void shouldRespondToPendingPostsBeforeClosingConnections() throws Exception {
        FullRaft raft = new FullRaft();
        JettyRaftTransport transport =
                builder(Duration.ofSeconds(30)).listen("127.0.0.1", 0).build(raft);
        transport.start();
        transport.addPeer(PEER, List.of(FreeUrls.next()));
        URI url = transport.urls().get(0);
        int posts = 16;
        List<RawConnection> senders = new ArrayList<>();
        try (transport) {
            for (int i = 0; i < posts; i++) {
                RawConnection sender = RawConnection.to(url);
                senders.add(sender);
                sender.send(post(message(MessageType.MsgHeartbeat).build()));
            }
            await().atMost(Duration.ofSeconds(30)).until(() -> raft.waiting.size() == posts);

            raft.close();
            transport.close();

            for (RawConnection sender : senders) {
                assertThat(sender.readToEof()).startsWith("HTTP/1.1 503 ").endsWith("member is shutting down\n");
            }
        } finally {
            senders.forEach(RawConnection::close);
        }
    }

    /**
     * Mounts the transport in an application server, so that requests can still be sent after the transport is closed.
     */
    @Test
    void shouldRespondWith503DuringAndAfterClose() throws Exception {
        JettyRaftTransport transport = builder(Duration.ofSeconds(1)).build(new BlockingRaft());
        Server server = new Server();
        ServerConnector connector = new ServerConnector(server);
        connector.setHost(InetAddress.getLoopbackAddress().getHostAddress());
        server.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        transport.mountOn(context);
        server.setHandler(context);
        server.start();
        URI url = URI.create("http://127.0.0.1:" + connector.getLocalPort());
        try {
            transport.addPeer(PEER, List.of(FreeUrls.next()));
            transport.start();
            // Block the reportSnapshot() callback, so that close() has to wait for it.
            transport.send(snapshot());
            await().until(() -> blocked.get() > 0);
            assertThat(responseTo(url, postSnapshot())).doesNotStartWith("503");
            CompletableFuture<Void> closing = CompletableFuture.runAsync(transport::close);
            // Poll with a snapshot rather than a message. If a message arrived before the transport started closing, it
            // would block in the Raft callback.
            await().until(() -> responseTo(url, postSnapshot()).startsWith("503"));

            assertAll503(url);
            closing.get(60, TimeUnit.SECONDS);
            assertAll503(url);
            transport.removePeer(PEER);
            assertAll503(url);
        } finally {
            released.countDown();
            server.stop();
        }
    }

    private static void assertAll503(URI url) throws Exception {
        assertThat(List.of(
                        responseTo(url, request("POST " + Protocol.PUSH_MESSAGE_PATH, new byte[0])),
                        responseTo(url, request("GET /raft/stream/message/2", new byte[0])),
                        responseTo(url, request("GET /raft/stream/msgapp/2", new byte[0])),
                        responseTo(url, post(message(MessageType.MsgHeartbeat).build())),
                        responseTo(url, postSnapshot())))
                .allSatisfy(status -> assertThat(status).startsWith("503"));
    }
}
