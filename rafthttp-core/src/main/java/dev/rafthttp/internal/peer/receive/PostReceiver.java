package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Receives the messages that one peer sends in posts or with snapshots, and limits the memory that these requests use.
 * Like {@link StreamReceiver}, it validates messages and reaches Raft through the peer's {@link Inbox}. Thread-safe.
 */
public final class PostReceiver {
    private final PeerEnvironment environment;
    private final MemberId peer;
    private final PeerEvents events;
    private final Inbox inbox;
    private final PendingPosts pending;
    private final Quota quota;
    private final Quota unauthenticatedQuota;

    public PostReceiver(PeerEnvironment environment, PeerEvents events, Inbox inbox) {
        MemoryBudget memory = environment.memory();
        this.environment = environment;
        this.peer = events.peer();
        this.events = events;
        this.inbox = inbox;
        this.pending = new PendingPosts(memory);
        this.quota = memory.requests().newShare(peer);
        this.unauthenticatedQuota = memory.unauthenticatedRequests().newShare(peer);
    }

    /** Returns this peer's share of {@link MemoryBudget#requests}. */
    public Quota quota() {
        return quota;
    }

    /** Returns this peer's share of {@link MemoryBudget#unauthenticatedRequests}. */
    public Quota unauthenticatedQuota() {
        return unauthenticatedQuota;
    }

    /** Reserves a place among the posts that wait for Raft. See {@link PendingPosts#add}. */
    public Runnable reserve(Envelope post) {
        return pending.add(post);
    }

    /** Validates a posted message. If it is invalid, counts it as dropped and returns the reason. */
    public Optional<DropReason> check(Message m) {
        Envelope envelope = new Envelope(peer, Envelope.NO_GROUP, m);
        return countDrop(envelope, inbox.check(Lane.PIPELINE, envelope));
    }

    /**
     * Validates a message that arrives with snapshot data. If the message is invalid, counts it as dropped and returns
     * the reason.
     */
    public Optional<DropReason> checkSnapshot(long group, Message m) {
        Envelope envelope = new Envelope(peer, group, m);
        return countDrop(envelope, inbox.checkSnapshot(envelope));
    }

    private Optional<DropReason> countDrop(Envelope posted, @Nullable DropReason reason) {
        if (reason != null) {
            events.droppedReceived(Lane.PIPELINE, posted, reason);
        }
        return Optional.ofNullable(reason);
    }

    /**
     * Delivers a posted message.
     *
     * @return the result of {@link RaftNode#processPost}
     * @throws Exception if the callback throws or the node has detached
     */
    public CompletionStage<Void> deliver(Attachment attachment, Message m) throws Exception {
        Envelope envelope = new Envelope(peer, Envelope.NO_GROUP, m);
        RaftNode node = requireNode(attachment, envelope);
        countReceived(envelope);
        events.arrived(envelope);
        // Keep no reference to the message, which the node may free before its stage completes.
        MessageType type = m.getType();
        try {
            CompletionStage<Void> accepted = node.processPost(envelope);
            environment.memory().ledger().awaits(accepted);
            return Stages.isDone(accepted)
                    ? RaftCallback.ACCEPTED
                    : accepted.whenComplete((done, failure) -> {
                        if (failure != null) {
                            postFailed(type, Failures.cause(failure));
                        }
                    });
        } catch (Throwable e) {
            postFailed(type, e);
            throw e;
        } finally {
            Interrupts.clear();
        }
    }

    private void postFailed(MessageType type, Throwable failure) {
        if (failure instanceof Error error) {
            FatalErrors.report(error);
        } else if (!(failure instanceof RejectedException rejected
                && rejected.rejection().isRelayed())) {
            events.emit(new PeerEvent.ProcessFailed(Lane.PIPELINE, type, failure));
        }
    }

    /**
     * Returns the node to which a post or snapshot is about to be delivered.
     *
     * @throws PeerException if that node has detached. The message has been counted as dropped
     */
    public RaftNode requireNode(Attachment attachment, Envelope posted) {
        RaftNode node = inbox.nodeOf(attachment, Lane.PIPELINE, posted);
        if (node == null) {
            throw PeerException.nodeDetached();
        }

        return node;
    }

    /**
     * Counts a posted message as received. The caller is responsible for delivering the message and any snapshot data.
     */
    public void countReceived(Envelope posted) {
        environment.listeners().observeReceived(posted);
        Message m = posted.message();
        events.received(Lane.PIPELINE, m.getType(), 1, m.getSerializedSize());
    }
}
