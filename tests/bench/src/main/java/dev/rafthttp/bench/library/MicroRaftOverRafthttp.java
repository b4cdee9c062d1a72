package dev.rafthttp.bench.library;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.bench.link.Certificates;
import dev.rafthttp.microraft.PeerLink;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.util.List;

/** MicroRaft over rafthttp. */
public final class MicroRaftOverRafthttp extends MicroRaftStore {
    public MicroRaftOverRafthttp(Setup setup) throws IOException {
        super(setup, callback -> link(setup, callback));
    }

    private static PeerLink link(Setup setup, RaftCallback callback) {
        JettyRaftTransport transport = JettyRaftTransport.builder(member(setup.index()), CLUSTER)
                .listen(HOST, setup.listenPort())
                .tls(Certificates.peerTls())
                .build(callback);
        peerPorts(setup)
                .forEach((id, port) -> transport.addPeer(id, List.of(URI.create("https://" + HOST + ":" + port))));
        return PeerLink.of(transport);
    }
}
