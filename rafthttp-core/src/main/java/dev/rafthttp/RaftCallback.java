package dev.rafthttp;

import dev.rafthttp.PeerStatus.LinkStatus;
import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The Raft node, as the transport sees it; etcd's {@code rafthttp.Raft}.
 *
 * <p>The transport's threads call these methods, several at the same time, and never inside {@link RaftTransport#send}.
 * A method may call the transport, except for {@link RaftTransport#close}. No method may block, because the threads
 * that read the network call them, and a few of these threads serve all peers. For a Raft node that must block, there
 * is {@link BlockingRaft}.
 *
 * <p>Only {@link #process(Message)} has to be implemented, so a lambda will do at first. A node that changes its membership or
 * sends snapshots also needs the other methods.
 */
@FunctionalInterface
public interface RaftCallback {

    /**
     * Returned by {@link #process} when Raft has taken the message. One constant for all messages, so that nothing is
     * allocated.
     */
    CompletionStage<Void> TAKEN = CompletableFuture.completedStage(null);

    /**
     * Takes one message. Must not block. The messages of one stream come in order. Different streams, posts and peers
     * call at the same time.
     *
     * <p>If Raft has taken the message, return {@link #TAKEN}. If Raft applies backpressure, return a stage, and complete it
     * when Raft has taken the message. Until then only the stream that brought the message is not read, which holds the
     * sender back, or the {@code POST} that brought it gets no response. No thread waits, and the sender still sees that
     * this member is alive. MsgProp has a queue of its own per peer, so a proposal that waits for a leader does not
     * delay other messages. Any thread may complete the stage. It is used only to wake another thread.
     *
     * <p>The transport has checked the message, and has dropped and counted messages that break a rule:
     *
     * <ul>
     *   <li>{@code to} is this member;
     *   <li>{@code from} is the peer that sent the message or, in MsgProp, MsgReadIndex and MsgTransferLeader, any
     *       member that has not been removed;
     *   <li>the type is not one that Raft only sends to itself.
     * </ul>
     *
     * <p>A message whose type has an unknown number is dropped too, unless {@link #acceptsUnknownTypes}.
     *
     * @return {@link #TAKEN}, or a stage that is completed when Raft has taken the message. A stage that is completed
     *     exceptionally has the same effect as an exception that is thrown
     * @throws java.util.concurrent.RejectedExecutionException if Raft is closing. For a stream this is logged, and the
     *     stream continues. A {@code POST} gets status 503
     * @throws Exception if Raft cannot take the message. For a stream this is logged, and the stream continues. A
     *     {@code POST} gets status 500
     */
    CompletionStage<Void> process(Message message) throws Exception;

    /**
     * Takes one message, as {@link #process(Message)} does, with the peer that sent it. The transport calls this
     * method. Unless it is overridden, it calls {@link #process(Message)}.
     *
     * <p>Raft does not need the sender, but a relay does. The {@code from} of a forwarded MsgProp, MsgReadIndex or
     * MsgTransferLeader may be another member, and the relay sends the message on in the name of the sender.
     *
     * @param sender the peer whose stream or post brought the message
     */
    default CompletionStage<Void> process(Message message, MemberId sender) throws Exception {
        return process(message);
    }

    /**
     * Whether {@link #process} also gets messages whose type has an unknown number, as a relay needs. Protobuf keeps that number
     * among the unknown fields: {@code hasType()} is false, and {@code getType()} returns MsgHup, which it is not. Asked when a
     * transport or a peer is created. False unless it is overridden.
     */
    default boolean acceptsUnknownTypes() {
        return false;
    }

    /**
     * Whether a member has been removed from the cluster, so that it is refused. Called for every message, so it must
     * be fast. False unless it is overridden.
     */
    default boolean isIdRemoved(MemberId id) {
        return false;
    }

    /**
     * A peer cannot be reached. Called once at the beginning of an outage, and again while messages to the peer are
     * dropped or in doubt, at most once per second. Does nothing unless it is overridden.
     */
    default void reportUnreachable(MemberId id) {}

    /**
     * A peer became slow, or is no longer slow, as {@code link} says: messages to it take much longer than usual, or are
     * lost again and again. Called once per change, in their order. A leader whose peers are slow can hand its
     * leadership to another member. Does nothing unless it is overridden.
     */
    default void reportSlow(MemberId id, LinkStatus link) {}

    /**
     * The sending of a snapshot has ended. Called exactly once for each MsgSnap that was given to
     * {@link RaftTransport#send} or {@link RaftTransport#sendSnapshot}. Does nothing unless it is overridden. etcd's Raft sends a
     * follower no entries until it gets this report.
     */
    default void reportSnapshot(MemberId id, SnapshotStatus status) {}

    /**
     * A peer says that this member has been removed from the cluster. The Raft node must stop. Called once. From then
     * on, {@link TransportStatus#removed} has the details. Does nothing unless it is overridden.
     */
    default void reportRemoved(RemovedMemberException cause) {}
}
