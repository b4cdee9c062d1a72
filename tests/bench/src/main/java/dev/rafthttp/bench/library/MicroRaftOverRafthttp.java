package dev.rafthttp.bench.library;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.bench.link.Certificates;
import dev.rafthttp.microraft.PeerLink;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/** MicroRaft over rafthttp. */
public final class MicroRaftOverRafthttp extends MicroRaftStore {
    private static final String LOOPBACK = "127.0.0.1";

    public MicroRaftOverRafthttp(Path directory, List<Integer> ports) throws IOException {
        start(directory, ports);
    }

    @Override
    PeerLink link(int index, List<Integer> ports, RaftCallback callback) {
        JettyRaftTransport transport = JettyRaftTransport.builder(member(index), CLUSTER)
                .listen(LOOPBACK, ports.get(index))
                .tls(Certificates.peerTls())
                .build(callback);
        for (int i = 0; i < ports.size(); i++) {
            if (i != index) {
                transport.addPeer(member(i), List.of(URI.create("https://" + LOOPBACK + ":" + ports.get(i))));
            }
        }
        return PeerLink.of(transport);
    }
}
