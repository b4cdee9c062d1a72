package dev.rafthttp.internal.server;

import static dev.rafthttp.internal.server.SnapshotPosts.MESSAGE;
import static dev.rafthttp.internal.server.SnapshotPosts.body;
import static dev.rafthttp.internal.server.SnapshotPosts.withLength;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.spi.FileSnapshotStore;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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

    private URI url = URI.create("http://127.0.0.1");

    @BeforeEach
    void start() throws Exception {
        ServerConnector connector = new ServerConnector(server);
        connector.setHost("127.0.0.1");
        connector.setIdleTimeout(IDLE_MILLIS);
        server.addConnector(connector);
        ServletContextHandler context = new ServletContextHandler("/");
        member.servlets().addRaftPathsTo(context);
        server.setHandler(context);
        server.start();
        url = URI.create("http://127.0.0.1:" + connector.getLocalPort());
    }

    @AfterEach
    void close() throws Exception {
        server.stop();
        member.close();
    }

    @Test
    void shouldRespondWhenStoringOutlastsIdleTimeout() throws Exception {
        member.snapshots = new TestReceiver(directory, (snapshot, data) -> {
            new CompletableFuture<Void>()
                    .completeOnTimeout(null, 2 * IDLE_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
            return RaftCallback.ACCEPTED;
        });
        try (DialingPeer peer = new DialingPeer(url)) {
            peer.send(withLength(BODY.length).bytes());
            peer.send(BODY);

            assertThat(peer.readResponse().status()).isEqualTo(204);
        }
    }

    @Test
    void shouldDiscardSnapshotWhenSenderStalls() throws Exception {
        member.snapshots = new FileSnapshotStore(directory);
        try (DialingPeer peer = new DialingPeer(url)) {
            peer.send(withLength(BODY.length).bytes());
            peer.send(Arrays.copyOf(BODY, BODY.length - 1));

            await().until(() -> member.snapshotOutcomes.size() == 1);
        }
        assertThat(member.snapshotOutcomes.element()).startsWith("failed ");
        assertThat(member.processed).isEmpty();
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).isEmpty();
        }
    }
}
