package dev.rafthttp;

import dev.rafthttp.PeerStatus.LinkStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The Raft node, as the transport sees it; etcd's {@code rafthttp.Raft}.
 *
 * <p>The transport's threads call these methods concurrently, and never inside {@link RaftTransport#send}. They are
 * called without a lock, and may call the transport, including {@code close} and {@code removePeer}. No method may
 * block, because a few threads read the network for all peers. If your Raft library blocks, call it on an executor and
 * return the stage of that task.
 *
 * <p>Only {@link #process} has to be implemented, so a lambda will do at first. A node that changes its membership or
 * sends snapshots also needs the other methods.
 */
@FunctionalInterface
public interface RaftCallback {

    /** A completed stage for {@link #process} to return without allocating. Any completed stage means the same. */
    CompletionStage<Void> ACCEPTED = CompletableFuture.completedFuture(null);

    /**
     * Takes one message. Must not block. The messages of one stream come in order. Different streams, posts and peers
     * call concurrently.
     *
     * <p>To apply backpressure, return an incomplete stage and complete it, on any thread, when Raft has taken the
     * message. No thread waits, and the sender still sees that this member is alive. What waits depends on the group:
     *
     * <ul>
     *   <li>For {@link Envelope#NO_GROUP}, the stream that brought the message is not read, or its {@code POST} gets no
     *       response. MsgProp has a queue of its own per peer, so a proposal that waits for a leader delays nothing
     *       else.
     *   <li>For any other group, only that group's later messages from the same peer and {@linkplain Lane#inGroup lane}
     *       wait, in a bounded backlog. Always complete the stage, at the latest when the replica is removed.
     * </ul>
     *
     * <p>The transport has dropped and counted messages whose type Raft only sends to itself. Outside groups, it has
     * also checked that {@code to} is this member, and that {@code from} is the sending peer or, in MsgProp,
     * MsgReadIndex and MsgTransferLeader, any member that has not been removed.
     *
     * @param envelope names the authenticated sender. Its group is {@link Envelope#NO_GROUP} unless groups are enabled
     *     on the builder; it may then be a group that this process has never heard of
     * @return a stage that is complete when Raft has taken the message. An exceptional completion has the same effect
     *     as a thrown exception
     * @throws java.util.concurrent.RejectedExecutionException if Raft is closing. For a stream this is logged, and the
     *     stream continues. A {@code POST} gets status 503
     * @throws Exception if Raft cannot take the message. For a stream this is logged, and the stream continues. A
     *     {@code POST} gets status 500
     */
    CompletionStage<Void> process(Envelope envelope) throws Exception;

    /**
     * Processes a MsgSnap that was sent with {@link RaftTransport#sendSnapshot}, after the snapshot receiver has stored
     * its data. A MsgSnap without separate data is passed to {@link #process} instead. The contract is that of {@code
     * process}, which the default implementation calls.
     */
    default CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        return process(snapshot);
    }

    /**
     * Whether a member has been removed from the cluster, so that it is rejected. Called for every message, so it must
     * be fast. False unless it is overridden, and if it throws.
     */
    default boolean isIdRemoved(MemberId id) {
        return false;
    }

    /**
     * A peer cannot be reached, which concerns every group with a replica there. Called once at the beginning of an
     * outage, and again while messages to the peer are dropped or in doubt, at most once per second.
     */
    default void reportUnreachable(MemberId id) {}

    /**
     * Messages of one group to a peer were dropped, although there is no outage. Treat the group's replica there as
     * unreachable. Drops that happen before this is called share one call. Drops of {@link Envelope#NO_GROUP} are
     * reported with {@link #reportUnreachable} instead, as in etcd.
     */
    default void reportDropped(MemberId peer, long group, DropReason reason) {}

    /**
     * A peer became slow, or is no longer slow, as {@code link} says: messages to it take much longer than usual, or
     * are lost again and again. Called once per change, in their order. A leader whose peers are slow can hand its
     * leadership to another member.
     */
    default void reportSlow(MemberId id, LinkStatus link) {}

    /**
     * The sending of a snapshot has ended. Called exactly once for each MsgSnap that was given to
     * {@link RaftTransport#send} or {@link RaftTransport#sendSnapshot}. etcd's Raft sends a follower no entries until
     * it gets this report.
     *
     * @param snapshot as it was sent. The {@code to} of its message is the follower that Raft needs to hear about
     */
    default void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

    /**
     * A peer says that this member has been removed from the cluster. The Raft node must stop. Called once. From then
     * on, {@link TransportStatus#removed} has the details.
     */
    default void reportRemoved(RemovedMemberException cause) {}
}
