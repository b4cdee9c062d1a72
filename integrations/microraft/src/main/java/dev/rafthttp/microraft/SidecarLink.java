package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.sidecarclient.ClusterMember;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.sidecarclient.SidecarListener;
import dev.rafthttp.sidecarclient.WrongSidecarException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Connects a member to its peers through its sidecar. */
@SuppressWarnings("FutureReturnValueIgnored") // The client logs rejected peers, and repeats changes after reconnecting.
final class SidecarLink implements ManagedLink {
    private final SidecarClient client;

    /**
     * The peers that have sent a message since they were last reported as unreachable. That is all a session reveals,
     * and it is enough: only a leader asks, and its followers respond to every heartbeat.
     */
    private final Set<MemberId> reachable = ConcurrentHashMap.newKeySet();

    SidecarLink(Function<RaftCallback, SidecarClient.Builder> builder, LinkOptions.Owner owner) {
        client = builder.apply(new Receiver(owner.callback()))
                .snapshotHandler((snapshot, data, size) ->
                        new Envelope(snapshot.peer(), snapshot.group(), ChunkUploads.join(snapshot.message(), data)))
                .listener(new SidecarListener() {
                    @Override
                    public void onDraining(Duration grace) {
                        owner.draining().run();
                    }
                })
                .build();
        client.stopped().whenComplete((closed, failure) -> {
            if (failure != null && Failures.cause(failure) instanceof WrongSidecarException wrong) {
                owner.wrongSidecar().accept(wrong);
            }
        });
    }

    @Override
    public void start() {
        client.start();
    }

    @Override
    public void send(Envelope envelope) {
        client.send(envelope);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return client.sendSnapshot(snapshot, data);
    }

    @Override
    public void addPeer(ClusterMember peer) {
        client.addPeer(peer);
    }

    /** The sidecar itself retains the leader's URLs while this member catches up. */
    @Override
    public boolean isRemoteElsewhere(MemberEndpoint member) {
        return false;
    }

    @Override
    public void forgetPeer(MemberId id) {
        reachable.remove(id);
        client.forgetPeer(id);
    }

    @Override
    public void notifyRemoved(MemberId id) {
        client.removePeer(id);
    }

    @Override
    public boolean isReachable(MemberId peer) {
        return reachable.contains(peer);
    }

    @Override
    public boolean isConnected() {
        return client.isConnected();
    }

    @Override
    public void close() {
        client.close();
    }

    /** Tracks reachability. MicroRaft needs no reports of losses or snapshots, because it retries on its own. */
    private final class Receiver implements RaftCallback {
        private final RaftCallback raft;

        Receiver(RaftCallback raft) {
            this.raft = raft;
        }

        @Override
        public CompletionStage<Void> process(Envelope envelope) throws Exception {
            reachable.add(envelope.peer());
            return raft.process(envelope);
        }

        @Override
        public void reportUnreachable(MemberId id) {
            reachable.remove(id);
        }

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            raft.reportRemoved(cause);
        }
    }
}
