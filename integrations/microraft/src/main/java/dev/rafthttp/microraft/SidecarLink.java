package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.sidecarclient.ClusterMember;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.sidecarclient.SidecarListener;
import java.time.Duration;

/** Connects a member to its peers through its sidecar. */
@SuppressWarnings("FutureReturnValueIgnored") // The client logs rejected peers, and repeats changes after reconnecting.
record SidecarLink(SidecarClient transport) implements ManagedLink {
    static SidecarLink of(SidecarClient.Builder builder, LinkOptions.Owner owner) {
        SidecarClient client = builder.snapshotHandler((snapshot, data, size) -> new Envelope(
                        snapshot.peer(), snapshot.group(), SnapshotMessages.join(snapshot.message(), data, size)))
                .listener(new SidecarListener() {
                    @Override
                    public void onDraining(Duration grace) {
                        owner.draining().run();
                    }
                })
                .build(owner.callback());
        client.stopped().whenComplete((closed, failure) -> {
            // A removal is reported through the callback.
            if (failure != null
                    && Failures.cause(failure) instanceof RaftTransportException cause
                    && !(cause instanceof RemovedMemberException)) {
                owner.clientFailed().accept(cause);
            }
        });
        return new SidecarLink(client);
    }

    @Override
    public void addPeer(MemberEndpoint member, boolean isLearner) {
        transport.setMember(
                isLearner
                        ? ClusterMember.learner(member.id(), member.urls())
                        : ClusterMember.voter(member.id(), member.urls()));
    }

    /** The sidecar itself retains the leader's URLs while this member catches up. */
    @Override
    public boolean isRemoteElsewhere(MemberEndpoint member) {
        return false;
    }

    @Override
    public void forgetPeer(MemberId id) {
        transport.forgetPeer(id);
    }

    @Override
    public boolean startsFirst() {
        return false;
    }

    @Override
    public boolean isConnected() {
        return transport.isConnected();
    }
}
