package dev.rafthttp.transport;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.internal.snapshot.StagingDirectory;

/** Extends the builder with internal settings. */
final class InternalBuilder extends JettyRaftTransport.Builder implements TransportInternals.Builder {
    InternalBuilder(MemberId member, ClusterId cluster) {
        super(member, cluster);
    }

    @Override
    public void hooks(TransportHooks hooks) {
        this.hooks = hooks;
    }

    @Override
    public void httpConnections(HttpConnections connections) {
        httpConnections = connections;
    }

    @Override
    public void snapshotDirectory(StagingDirectory directory) {
        snapshots = directory;
    }

    @Override
    public int messageLimit() {
        return super.messageLimit();
    }
}
