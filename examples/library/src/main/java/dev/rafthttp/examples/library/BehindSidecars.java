package dev.rafthttp.examples.library;

import static dev.rafthttp.examples.library.SendMsgApp.CLUSTER;
import static dev.rafthttp.examples.library.SendMsgApp.FOLLOWER;
import static dev.rafthttp.examples.library.SendMsgApp.LEADER;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.net.URI;
import java.util.List;
import java.util.Map;

/** Runs {@link SendMsgApp} behind two sidecars, which the tutorial starts. Only the builder differs. */
public final class BehindSidecars {
    private static final Map<MemberId, List<URI>> MEMBERS = Map.of(
            LEADER, List.of(URI.create("http://127.0.0.1:2410")),
            FOLLOWER, List.of(URI.create("http://127.0.0.1:2420")));

    private BehindSidecars() {}

    public static void main(String[] args) throws InterruptedException {
        SendMsgApp nodes = new SendMsgApp();
        try (RaftTransport leader = start(LEADER, URI.create("http://127.0.0.1:2411"), nodes.callback(LEADER));
                RaftTransport follower =
                        start(FOLLOWER, URI.create("http://127.0.0.1:2421"), nodes.callback(FOLLOWER))) {
            nodes.exchange(leader, follower, MEMBERS);
        }
    }

    private static RaftTransport start(MemberId id, URI sidecar, RaftCallback callback) {
        RaftTransport transport = SidecarClient.builder(sidecar, id, CLUSTER).build(callback);
        transport.start();
        return transport;
    }
}
