package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.protocol.MessageRules;
import dev.rafthttp.internal.protocol.RemovalCheck;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.Stages;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Gives Raft the messages of one peer. It counts them, refuses those that break a rule, puts proposals into a queue of
 * their own, and drops everything while the peer is paused. Any thread.
 */
final class Inbox implements StreamReceiver.Taker, ProposalQueue.Recipient {
    private static final String NO_STAGE = "process returned null: expected TAKEN or a stage";

    private final RaftCallback callback;
    private final MemberId peer;
    private final PeerStats stats;
    private final MessageRules rules;
    private final ProposalQueue proposals;
    private volatile boolean paused;
    private volatile boolean closed;

    /**
     * @param callback the Raft node
     * @param executor continues with the next proposals after Raft has taken one that it held
     */
    public Inbox(MemberId peer, TransportConfig config, RaftCallback callback, Executor executor, PeerStats stats) {
        this.callback = callback;
        this.peer = peer;
        this.stats = stats;
        this.rules = new MessageRules(config.memberId(), new RemovalCheck(callback), config.unknownTypes());
        this.proposals = new ProposalQueue(config.queueMessages(), config.queueBytes(), executor, this);
    }

    /**
     * Takes a message that came on a stream, on the thread that reads it.
     *
     * @return {@link RaftCallback#TAKEN} if Raft or the queue of proposals has taken the message. Otherwise a stage
     *     that is completed when Raft has taken it or failed to take it, and completed exceptionally if the failure was
     *     an Error. Null if the message has been dropped and counted
     */
    @Override
    public @Nullable CompletionStage<Void> take(Lane lane, Message m) {
        // The streams are closed later, in the mailbox. By then a successor of this peer may have delivered newer
        // messages.
        if (closed || paused) {
            stats.droppedReceived(lane, m, closed ? DropReason.CLOSED : DropReason.PAUSED);
            return null;
        }
        DropReason refused = rules.checkReceived(m, peer, lane);
        if (refused != null) {
            stats.droppedReceived(lane, m, refused);
            return null;
        }
        if (m.getType() != MessageType.MsgProp) {
            return process(lane, m);
        }
        if (proposals.offer(m)) {
            return RaftCallback.TAKEN;
        }
        // Raft is not told, because the peer can be reached.
        stats.droppedReceived(lane, m, DropReason.PROPOSALS_FULL);
        return null;
    }

    /** Checks a message of a group that came on a stream. If false, it has been dropped and counted. */
    boolean admits(Lane lane, Envelope envelope) {
        DropReason refused = closed
                ? DropReason.CLOSED
                : paused ? DropReason.PAUSED : rules.checkInGroup(envelope.message(), peer, lane);
        if (refused != null) {
            stats.droppedReceived(lane, envelope.group(), envelope.message(), refused);
        }
        return refused == null;
    }

    /**
     * Gives Raft a message of a group. A failure of Raft is logged and counted.
     *
     * @throws Error if Raft threw it, which must end the stream
     */
    CompletionStage<Void> process(Lane lane, Envelope envelope) {
        Message m = envelope.message();
        CompletionStage<Void> taken;
        try {
            taken = Objects.requireNonNull(callback.process(envelope), NO_STAGE);
        } catch (Exception | Error e) {
            return failed(lane, m, e);
        }
        return Stages.isDone(taken)
                ? taken
                : taken.whenComplete((done, failure) -> {
                    if (failure != null) {
                        FatalErrors.report(Failures.cause(failure));
                        stats.processFailed(lane, m.getType(), Failures.cause(failure));
                    }
                });
    }

    /** As {@link #process(Lane, Envelope)}, for a message whose stream may be long gone. Does not throw. */
    CompletionStage<Void> processLate(Lane lane, Envelope envelope) {
        try {
            return process(lane, envelope);
        } catch (Error reported) {
            stats.processFailed(lane, envelope.message().getType(), reported);
            return RaftCallback.TAKEN;
        }
    }

    /** Drops a message of a group, because the peer has been closed. */
    void dropped(Lane lane, Envelope envelope) {
        stats.droppedReceived(lane, envelope.group(), envelope.message(), DropReason.CLOSED);
    }

    /**
     * Takes a message that came as a post.
     *
     * @return as {@link RaftCallback#process}
     * @throws Exception if Raft threw it, or if the peer is paused
     */
    public CompletionStage<Void> takePost(Message m) throws Exception {
        acceptPost(m);
        try {
            CompletionStage<Void> taken = process(callback, m, peer);
            return Stages.isDone(taken)
                    ? taken
                    : taken.whenComplete((done, failure) -> {
                        if (failure != null) {
                            postFailed(m, Failures.cause(failure));
                        }
                    });
        } catch (Exception | Error e) {
            postFailed(m, e);
            throw e;
        }
    }

    private void postFailed(Message m, Throwable failure) {
        if (failure instanceof Error error) {
            FatalErrors.report(error);
        } else {
            stats.processFailed(Lane.PIPELINE, m.getType(), failure);
        }
    }

    /** The rule that the message of a snapshot breaks; null if it breaks none. */
    @Nullable DropReason checkSnapshot(long group, Message m) {
        return group == Envelope.NO_GROUP
                ? rules.checkReceivedSnapshot(m, peer)
                : rules.checkInGroup(m, peer, Lane.PIPELINE);
    }

    /**
     * Counts a message that came as a post. The caller then gives it to Raft.
     *
     * @throws PeerUnreachableException if the peer is paused
     */
    public void acceptPost(Message m) {
        if (paused) {
            stats.droppedReceived(Lane.PIPELINE, m, DropReason.PAUSED);
            throw new PeerUnreachableException("peer " + peer + " is paused");
        }
        stats.received(Lane.PIPELINE, m.getType(), 1, m.getSerializedSize());
    }

    @Override
    public CompletionStage<Void> process(Message proposal) {
        try {
            return process(Lane.MESSAGE, proposal);
        } catch (Error reported) {
            // The stream that brought the proposal may be long gone.
            stats.processFailed(Lane.MESSAGE, proposal.getType(), reported);
            return RaftCallback.TAKEN;
        }
    }

    @Override
    public void dropped(Message proposal) {
        stats.droppedReceived(Lane.MESSAGE, proposal, DropReason.CLOSED);
    }

    /**
     * Gives Raft a message, and checks that Raft does not return null.
     *
     * @throws Exception if Raft threw it
     */
    public static CompletionStage<Void> process(RaftCallback raft, Message m, MemberId sender) throws Exception {
        return Objects.requireNonNull(raft.process(new Envelope(sender, Envelope.NO_GROUP, m)), NO_STAGE);
    }

    private CompletionStage<Void> process(Lane lane, Message m) {
        CompletionStage<Void> taken;
        try {
            taken = process(callback, m, peer);
        } catch (Exception | Error e) {
            return failed(lane, m, e);
        }
        return Stages.isDone(taken)
                ? taken
                : taken.exceptionallyCompose(failure -> failed(lane, m, Failures.cause(failure)));
    }

    /**
     * Logs and counts that Raft has failed to take a message.
     *
     * @throws Error if that was the failure, which must end the stream
     */
    private CompletionStage<Void> failed(Lane lane, Message m, Throwable failure) {
        if (failure instanceof Error error) {
            FatalErrors.report(error);
            throw error;
        }
        if (failure instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        stats.processFailed(lane, m.getType(), failure);
        return RaftCallback.TAKEN;
    }

    /** Drops everything until {@code paused} is false again. */
    public void setPaused(boolean paused) {
        this.paused = paused;
    }

    @Override
    public String toString() {
        return "inbox of peer " + peer + ", " + proposals + (paused ? ", paused" : "");
    }

    /** Drops the proposals that wait for Raft, and whatever streams still bring. */
    public void close() {
        closed = true;
        proposals.close();
    }
}
