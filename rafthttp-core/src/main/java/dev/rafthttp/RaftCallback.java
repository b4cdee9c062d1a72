package dev.rafthttp;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Receives messages and reports from the transport on behalf of a Raft node; etcd's {@code rafthttp.Raft}.
 *
 * <p>Most nodes should pass their Raft thread to the builder's {@code callbackExecutor}, in either form of {@link
 * RaftTransport}. All methods except {@link #isIdRemoved} then run there, one at a time, whatever the number of its
 * threads, and may block on the disk:
 *
 * <ul>
 *   <li>Each task makes calls for about a millisecond, and delivers whatever has accumulated. Reports, votes,
 *       heartbeats and responses overtake entries. Those that arrive during a slow call are delivered before the task
 *       ends, for up to 100 ms, and so before the node's election timer. An empty MsgApp is not a heartbeat in
 *       this sense.
 *   <li>Messages wait in a queue for each peer and priority, which pauses their source when it is full: at 4,096
 *       messages or 4 MiB in the library, and at 32 MiB behind a sidecar. Proposals and the messages of groups wait in
 *       bounded backlogs, which drop instead. A queued message counts as delivered, and an exception from it is
 *       logged. A post or snapshot is accepted only when its stage completes.
 *   <li>A method must not wait for other members, for example until there is a leader, because their messages could
 *       not arrive. It can return a stage instead.
 *   <li>If the executor rejects a task, or runs it on the calling thread, the task is submitted again within 16 ms. It
 *       must not discard tasks. If {@code execute} blocks, it may hold up a thread that serves all peers.
 * </ul>
 *
 * <p>Without an executor, the transport calls the methods concurrently on its own threads. They must not block then,
 * because a few threads serve all peers. The transport clears an interrupt flag that a method sets on one of them.
 *
 * <p>No method is called with a lock held, or from within {@link RaftTransport#send}. Each may call the transport,
 * including {@code close} and {@code setPeers}.
 *
 * <p>Only {@link #process} is abstract. A real node also implements {@link #reportUnreachable}, and the other methods
 * if it changes its membership, sends snapshots or has groups.
 */
@FunctionalInterface
public interface RaftCallback {

    /** An already completed stage, which {@link #process} can return to avoid an allocation. */
    CompletionStage<Void> ACCEPTED = CompletableFuture.completedFuture(null);

    /**
     * Processes a received message. Must not block a transport thread. Messages from the same stream are processed in
     * order. Messages from different streams, posts or peers may be processed concurrently.
     *
     * <p>To apply backpressure, return an incomplete stage, and complete it on any thread when Raft accepts the
     * message. No thread blocks, and the sender still considers this member alive. The effect depends on the group:
     *
     * <ul>
     *   <li>For {@link Envelope#NO_GROUP}, the transport stops reading the message's stream or session, or delays the
     *       response to its post. MsgProp has a separate queue per peer, so a proposal that is waiting for a
     *       leader does not delay other message types.
     *   <li>For other groups, later messages with the same group, peer and {@linkplain Lane#inGroup lane} wait in a
     *       bounded backlog. Always complete the stage, at the latest when the replica is removed.
     * </ul>
     *
     * <p>A MsgProp or a group's message no longer counts toward the memory budget once this method has been called. If
     * you retain such messages, limit their total size.
     *
     * <p>The transport drops message types that are local to a Raft node. For ungrouped messages, it also verifies that
     * {@code to} is the local member and that {@code from} is the sending peer. In MsgProp, MsgReadIndex and
     * MsgTransferLeader, {@code from} may be any member that has not been removed.
     *
     * @param envelope the message and its {@linkplain Envelope#peer sender}. If groups are enabled, the group may be
     *     unknown to the application; otherwise it is {@link Envelope#NO_GROUP}
     * @return a stage that completes when Raft accepts the message. Exceptional completion is equivalent to throwing
     * @throws java.util.concurrent.RejectedExecutionException if Raft is shutting down. On a stream, the exception is
     *     logged and reading continues. A post fails with status 503
     * @throws Exception if Raft rejects the message. On a stream, the exception is logged and reading continues. A post
     *     fails with status 500
     */
    CompletionStage<Void> process(Envelope envelope) throws Exception;

    /**
     * Processes a MsgSnap that was sent with {@link RaftTransport#sendSnapshot}, after the snapshot receiver has stored
     * its data. A MsgSnap sent with {@link RaftTransport#send} is passed to {@link #process} instead. This method has
     * the same contract as {@code process}, which the default implementation calls.
     */
    default CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        return process(snapshot);
    }

    /**
     * Returns whether a member was removed from the cluster. Its messages are then dropped, and it is told to stop. A
     * removal is permanent, so the transport may remember it until the member is listed as a peer again.
     *
     * <p>Called for every message, on any thread, and possibly from within {@link RaftTransport#setPeers}, so it must
     * be fast and thread-safe. Returns false by default. An exception is treated as false.
     */
    default boolean isIdRemoved(MemberId id) {
        return false;
    }

    /**
     * Reports that a peer is unreachable. This affects every group that has a replica on the peer. Called when an
     * outage starts, and again while messages to the peer are dropped or in doubt. One call may cover many messages.
     */
    default void reportUnreachable(MemberId id) {}

    /**
     * Reports that a peer is down: its process is gone or has restarted, its sidecar has no node, or it has been silent
     * for the unreachable timeout. A follower of that peer can start an election without waiting for its timer. The
     * report is a hint that may be wrong, so Raft's safety must not depend on it.
     *
     * <p>Called at most once for each outage, which ends when the peer responds or a message from it arrives. A peer that has
     * never been heard from is not reported, and neither is a full queue or a stream that reopens at once.
     *
     * <p>A peer whose messages still arrive is reported too, each time that this member has been unable to reach it
     * for the unreachable timeout.
     *
     * <p>The call follows the messages that the peer's streams have delivered so far, and the completion of their
     * stages, except for ungrouped proposals. It precedes the messages of the peer's next process. If only the node
     * behind a sidecar is replaced, that node's first messages may arrive earlier. A group whose stage remains incomplete
     * delays the call by one second at most, and then loses its backlog from that peer.
     *
     * <p>The call is omitted if it has waited a second for earlier messages, and the peer has sent new ones meanwhile.
     * Those would have to wait too, for a hint that is outdated.
     */
    default void reportDown(MemberId id) {}

    /**
     * Reports that a group's messages to a peer were dropped although the peer is reachable. Treat the group's replica
     * on that peer as unreachable. One call may cover several drops.
     *
     * <p>Drops in {@link Envelope#NO_GROUP} are reported through {@link #reportUnreachable} instead, as in etcd. The
     * transport also falls back to {@code reportUnreachable} when thousands of calls to this method are already
     * pending.
     */
    default void reportDropped(MemberId peer, long group, DropReason reason) {}

    /**
     * Reports the result of sending a snapshot. Called exactly once for each MsgSnap passed to {@link
     * RaftTransport#send} or {@link RaftTransport#sendSnapshot}. etcd's Raft does not send entries to the follower
     * until it receives this report.
     *
     * @param snapshot the envelope that was sent. The message's {@code to} field identifies the follower. If the
     *     message belongs to a group, it may be reduced to its type, sender, recipient and term, and the snapshot's
     *     term and index
     */
    default void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

    /**
     * Called once when a peer reports that the local member was removed from the cluster. The Raft node must stop,
     * and close the transport.
     */
    default void reportRemoved(RemovedMemberException cause) {}
}
