package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.server.SnapshotPosts.MESSAGE;
import static dev.rafthttp.internal.server.SnapshotPosts.body;
import static dev.rafthttp.internal.server.SnapshotPosts.withLength;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests snapshot posts against a server with an idle timeout of 500 ms. */
class SnapshotIdleTest {
    private static final int IDLE_MILLIS = 500;
    private static final byte[] BODY = body(MESSAGE, new byte[100_000]);

    private final ReceivingMember member = new ReceivingMember();
    private final Server server = new Server();

    @TempDir
    private Path directory;

    private URI start(ServerConnector connector) throws Exception {
        connector.setHost("127.0.0.1");
        connector.setIdleTimeout(IDLE_MILLIS);
        server.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        member.servlets().addRaftPathsTo(context);
        server.setHandler(context);
        server.start();
        return URI.create("http://127.0.0.1:" + connector.getLocalPort());
    }

    @AfterEach
    void close() throws Exception {
        server.stop();
        member.close();
    }

    @Test
    void shouldRespondWhenStoringOutlastsIdleTimeout() throws Exception {
        assertThat(postToSlowStore(start(new ServerConnector(server)))).isEqualTo(204);
    }

    @Test
    void shouldRespondWhenIdleTimerFiresDuringResponse() throws Exception {
        ServerConnector connector = new ServerConnector(server) {
            @Override
            protected SocketChannelEndPoint newEndPoint(
                    SocketChannel channel, ManagedSelector selector, SelectionKey key) {
                // Without a scheduler, the idle timer fires only where the test makes it.
                SocketChannelEndPoint endPoint = new SocketChannelEndPoint(channel, selector, key, null) {
                    private volatile boolean expired;

                    @Override
                    public boolean flush(ByteBuffer... buffers) throws IOException {
                        // Jetty handles an expiry on another thread. Let that thread win the race with this write.
                        expired = expired || checkIdleTimeout() == 0;
                        return !expired && super.flush(buffers);
                    }
                };
                endPoint.setIdleTimeout(getIdleTimeout());
                return endPoint;
            }
        };

        assertThat(postToSlowStore(start(connector))).isEqualTo(204);
    }

    /** Posts a snapshot whose storing ends between two expiries of the idle timeout, and returns the status. */
    private int postToSlowStore(URI url) throws IOException {
        member.snapshots = new TestReceiver(directory, (snapshot, data) -> {
            new CompletableFuture<Void>()
                    .completeOnTimeout(null, IDLE_MILLIS * 3 / 2, TimeUnit.MILLISECONDS)
                    .join();
            return RaftCallback.ACCEPTED;
        });
        try (DialingPeer peer = new DialingPeer(url)) {
            peer.send(withLength(BODY.length).bytes());
            peer.send(BODY);
            return peer.readResponse().status();
        }
    }

    @Test
    void shouldDiscardSnapshotWhenSenderStalls() throws Exception {
        URI url = start(new ServerConnector(server));
        member.snapshots = new FileSnapshotStore(directory);
        try (DialingPeer peer = new DialingPeer(url)) {
            peer.send(withLength(BODY.length).bytes());
            peer.send(Arrays.copyOf(BODY, BODY.length - 1));

            await().until(() -> member.snapshotOutcomes.size() == 1);
        }
        assertThat(member.snapshotOutcomes.element()).startsWith("failed ");
        assertThat(member.raft.processed()).isEmpty();
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).isEmpty();
        }
    }
}
