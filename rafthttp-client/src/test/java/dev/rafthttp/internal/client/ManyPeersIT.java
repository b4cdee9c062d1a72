package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.Transports.config;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import java.time.Duration;
import java.util.List;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the thread count is independent of the number of peers. */
class ManyPeersIT {
    private static final int PEERS = 128;

    private final RecordingCallback raft = new RecordingCallback();
    private final TransportRuntime runtime = new TransportRuntime(config().build(), raft, List.of(), RelayHooks.NONE);
    private final QueuedThreadPool pool = (QueuedThreadPool) runtime.threads();
    private final PeerManagers managers = new PeerManagers();
    private final PeerManager manager = managers.create(runtime);

    @BeforeEach
    void start() {
        manager.start();
    }

    @AfterEach
    void close() {
        managers.close();
    }

    @Test
    void shouldNotGrowThreadPoolWhenRedialingManyPeers() {
        for (int i = 1; i <= PEERS; i++) {
            manager.addPeer(new MemberId(0x1000 + i), List.of(Transports.NOWHERE));
        }
        await().until(() -> raft.unreachable().size() >= PEERS);

        await().atMost(Duration.ofMinutes(1))
                .during(Duration.ofSeconds(1))
                .until(() -> pool.getThreads() == pool.getMinThreads());
    }
}
