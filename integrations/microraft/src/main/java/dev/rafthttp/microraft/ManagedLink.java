package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import java.util.Optional;
import java.util.Set;

/**
 * A transport whose peers the member manages. It changes them one at a time, because {@link RaftTransport#setPeers}
 * knows no learners, and would drop the members whose URLs are configured elsewhere. No method blocks.
 */
interface ManagedLink extends Link {
    @Override
    RaftTransport transport();

    @Override
    default Optional<ManagedLink> managed() {
        return Optional.of(this);
    }

    @Override
    default void start() {
        transport().start();
    }

    @Override
    default void send(Envelope envelope) {
        transport().send(envelope);
    }

    @Override
    default void close() {
        transport().close();
    }

    /** Adds a member, which may be the local one, or changes whether it is a learner. */
    void addPeer(MemberEndpoint member, boolean isLearner);

    /** States the voters for the dashboard. A sidecar derives them from its peers. */
    default void setVoters(Set<MemberId> voters) {}

    /** Returns whether a member was accepted as a remote at other URLs, and {@link #addPeer} would replace those. */
    boolean isRemoteElsewhere(MemberEndpoint member);

    /** Disconnects from a member. The callback's {@code isIdRemoved} decides anew whether it is told to stop. */
    void forgetPeer(MemberId id);
}
