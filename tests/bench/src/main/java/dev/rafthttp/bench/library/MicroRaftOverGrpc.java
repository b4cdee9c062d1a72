package dev.rafthttp.bench.library;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.microraft.PeerLink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** MicroRaft over a typical hand-written gRPC transport. */
public final class MicroRaftOverGrpc extends MicroRaftStore {

    public MicroRaftOverGrpc(Path directory, List<Integer> ports) throws IOException {
        start(directory, ports);
    }

    @Override
    PeerLink link(int index, List<Integer> ports, RaftCallback callback) {
        Map<MemberId, Integer> peers = new HashMap<>();
        for (int i = 0; i < ports.size(); i++) {
            if (i != index) {
                peers.put(member(i), ports.get(i));
            }
        }
        return new GrpcPeers(ports.get(index), peers, callback);
    }
}
