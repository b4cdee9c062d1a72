package dev.rafthttp;

import dev.rafthttp.raftpb.Message;
import java.util.concurrent.CompletionStage;

/**
 * A process with replicas of many Raft groups. A transport whose callback is one takes {@linkplain Envelope envelopes} from its peers.
 * {@link GroupRouter} gives each group a callback of its own.
 *
 * <p>The rules of {@link RaftCallback} for threads apply. Its reports are about a member, and so concern all groups that have a
 * replica there: an outage is one {@link #reportUnreachable}, however many groups lose messages.
 */
@FunctionalInterface
public interface GroupCallback extends RaftCallback {
    /**
     * Takes one message of any group, also of one that this process has never heard of. Must not block.
     *
     * <p>Each group has two ordered sequences from each peer: MsgApp, MsgProp and MsgSnap; and all other types. While a returned stage
     * is incomplete, only the sequence of that message waits, and its sender gets backpressure for it. Always complete the stage, at
     * the latest when the replica is removed: what waits takes memory, and when that is used up, the whole stream waits.
     *
     * <p>A heartbeat or its response that equals the group's previous one is the same object again.
     *
     * @return as {@link RaftCallback#process(Message)}
     * @throws Exception if Raft cannot take the message. This is logged, and the next message follows
     */
    CompletionStage<Void> process(Envelope envelope) throws Exception;

    /** Calls {@link #process(Envelope)} with {@link Envelope#NO_GROUP}. */
    @Override
    default CompletionStage<Void> process(Message message, MemberId sender) throws Exception {
        return process(new Envelope(sender, Envelope.NO_GROUP, message));
    }

    /** Calls {@link #process(Envelope)} with {@link Envelope#NO_GROUP}, and the message's {@code from} as its sender. */
    @Override
    @SuppressWarnings("FunctionalInterfaceMethodChanged") // a lambda gets the same message, in its envelope
    default CompletionStage<Void> process(Message message) throws Exception {
        return process(message, new MemberId(message.getFrom()));
    }

    /**
     * Messages of one group to a peer were dropped, although there is no outage: its queue is full, a message is too large, or the peer
     * is unknown or takes no groups. Treat the group's replica there as unreachable. Drops that happen before this is called share one
     * call. Does nothing unless it is overridden.
     */
    default void reportDropped(MemberId peer, long group, DropReason reason) {}

    /**
     * The sending of a group's snapshot has ended. Called exactly once for each MsgSnap of a group that was given to
     * {@link RaftTransport#send(Envelope)} or {@link RaftTransport#sendSnapshot(Envelope, java.nio.file.Path)}. Does nothing unless it
     * is overridden.
     *
     * @param snapshot as it was sent. The {@code to} of its message is the replica that Raft needs to hear about
     */
    default void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}
}
