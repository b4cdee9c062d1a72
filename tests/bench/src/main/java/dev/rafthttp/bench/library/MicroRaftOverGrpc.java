package dev.rafthttp.bench.library;

import java.io.IOException;

/** MicroRaft over a typical hand-written gRPC transport. */
public final class MicroRaftOverGrpc extends MicroRaftStore {

    public MicroRaftOverGrpc(Setup setup) throws IOException {
        super(setup, callback -> new GrpcPeers(setup.listenPort(), peerPorts(setup), callback));
    }
}
