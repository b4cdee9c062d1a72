package dev.rafthttp.internal.client;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.spi.TransportListener;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Creates a test's {@link PeerManager}s, which have no server, and owns their runtimes. Thread-safe. */
final class PeerManagers implements AutoCloseable {
    private final Map<PeerManager, TransportRuntime> runtimes = new ConcurrentHashMap<>();

    /** Starts the runtime, and returns a manager that has no peers and is not started. */
    PeerManager create(TransportRuntime runtime) {
        PeerManager manager = new PeerManager(runtime);
        runtimes.put(manager, runtime);
        runtime.start();
        return manager;
    }

    PeerManager create(TestConfig config, RaftCallback raft, TransportListener... listeners) {
        return create(new TransportRuntime(config.build(), raft, List.of(listeners), RelayHooks.NONE));
    }

    /** Returns a started manager whose only peer is {@link Transports#REMOTE}. */
    PeerManager started(TestConfig config, RaftCallback raft, URI... urls) {
        PeerManager manager = create(config, raft);
        manager.addPeer(Transports.REMOTE, List.of(urls));
        manager.start();
        return manager;
    }

    /** Closes each manager with the same steps as a transport. Idempotent. */
    @Override
    public void close() {
        runtimes.forEach((manager, runtime) -> {
            if (manager.beginClose()) {
                runtime.runShutdown(() -> {
                    manager.finishStreams();
                    manager.stop();
                    runtime.close();
                });
            }
        });
    }
}
