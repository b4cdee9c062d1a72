package dev.rafthttp.internal.peer.send;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.internal.peer.common.Incarnation;
import dev.rafthttp.internal.peer.common.PeerEvents;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Stages;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Posts the messages of a push peer's msgapp lane while that lane has no stream. Raft rejects a MsgApp that overtakes
 * another, and resends the whole window. The messages therefore stay in the lane's queue, and move to the {@link
 * Pipeline} one at a time. While a post is pending, its flow in that queue is suspended, so a stream that attaches
 * meanwhile carries only the messages of other groups.
 *
 * <p>The mailbox of the lane and the pipeline owns the state.
 */
public final class OrderedPosts {
    private final Pipeline pipeline;
    private final Mailbox mailbox;
    private final PeerEvents events;

    /** Completes when the pending post has ended or was dropped. Null if no post is pending. */
    private @Nullable CompletionStage<Void> pending;

    // Whether the peer's incarnation was unknown when the last post was submitted, and whether a dial has failed since.
    private boolean wasAddresseeUnknown;
    private boolean hasDialFailed;

    /** Receives a pending post's events in the mailbox, and decides whether the lane's queue is kept. */
    interface Listener {
        /**
         * Called when the incarnation that the post addresses has stopped or was replaced.
         *
         * @param successor the new incarnation, or null if the peer could not be reached
         */
        void addresseeLost(@Nullable Incarnation successor);

        /**
         * Called when the lane may continue.
         *
         * @param hasPipelineFailed whether the pipeline has discarded its own queue since the post was submitted
         */
        void ended(boolean hasPipelineFailed);
    }

    public OrderedPosts(Pipeline pipeline, Mailbox mailbox, PeerEvents events) {
        this.pipeline = pipeline;
        this.mailbox = mailbox;
        this.events = events;
    }

    /** Returns whether a message has left the lane's queue, and its outcome is not known yet. */
    boolean isPending() {
        return pending != null;
    }

    void dialFailed() {
        hasDialFailed = true;
    }

    /** Returns whether the queued messages have waited through an outage in which a restart would go unnoticed. */
    boolean mayHaveMissedRestart() {
        return isPending() && wasAddresseeUnknown && hasDialFailed;
    }

    /** Posts the next queued message, unless a post is pending. */
    void postNext(MessageQueue queue, Listener listener) {
        MessageQueue.Dequeued dequeued = isPending() ? null : queue.poll(0, true, null);
        if (dequeued == null) {
            return;
        }
        Envelope envelope = dequeued.takeMessages().get(0).envelope();
        dequeued.release();
        if (envelope.group() != Envelope.NO_GROUP) {
            // The message was queued just as the lane was detached. Posts cannot name a group.
            events.dropped(Lane.MSGAPP, envelope, DropReason.UNREACHABLE);
            listener.ended(false);
            return;
        }
        wasAddresseeUnknown = pipeline.addressee() == null;
        hasDialFailed = false;
        Runnable resumeFlow = queue.suspend(envelope);
        long clears = pipeline.queue().clears();
        pipeline.onAddresseeLost(() -> {
            if (isPending()) {
                listener.addresseeLost(pipeline.addressee());
            }
        });
        pending = pipeline.submit(new QueuedMessage(envelope));
        pending.thenRun(() -> mailbox.execute(() -> {
            pending = null;
            resumeFlow.run();
            listener.ended(pipeline.queue().clears() != clears);
        }));
    }

    /** Fails the pending post, even if it is still queued behind other posts that get no response. */
    void timeOut(Throwable cause) {
        if (pending != null && !Stages.isDone(pending) && !pipeline.abortAppend(cause)) {
            // The failure of a post in flight discards this queue as well.
            pipeline.queue().clear(DropReason.STREAM_LOST);
        }
    }

    /** Aborts the pending post, if it has started. */
    void abort(Throwable cause) {
        pipeline.abortAppend(cause);
    }
}
