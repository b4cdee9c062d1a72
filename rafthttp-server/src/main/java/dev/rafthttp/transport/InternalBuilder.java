package dev.rafthttp.transport;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.server.TransportObserver;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import java.util.function.Function;

/** Implements the internal methods of the builder, outside of its public class. */
final class InternalBuilder extends JettyRaftTransport.Builder implements TransportInternals.Builder {
    InternalBuilder(MemberId member, ClusterId cluster) {
        super(member, cluster);
    }

    @Override
    public void observer(Function<TransportConfig, TransportObserver> factory) {
        if (observers != null) {
            throw new IllegalStateException("the transport already has a dashboard");
        }
        observers = factory;
    }

    @Override
    public int messageLimit() {
        return super.messageLimit();
    }

    @Override
    public long memoryLimit() {
        return super.memoryLimit();
    }

    @Override
    public ListeningTransport buildFor(
            ReportHandler reports, StagingDirectory snapshots, RelayHooks hooks, HttpConnections connections) {
        return super.buildFor(reports, snapshots, hooks, connections);
    }
}
