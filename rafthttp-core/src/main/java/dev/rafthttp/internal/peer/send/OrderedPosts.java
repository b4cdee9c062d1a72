package dev.rafthttp.internal.peer.send;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.internal.peer.common.PeerEvents;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.Mailbox;

/**
 * Posts the messages of a push peer's msgapp lane while that lane has no stream. Raft rejects a MsgApp that overtakes
 * another, and resends the whole window. The messages therefore stay in the lane's queue, and move to the {@link
 * Pipeline} one at a time. The lane writes none to a stream while a post is pending.
 *
 * <p>The mailbox of the lane and the pipeline owns the state.
 */
public final class OrderedPosts {
    private final Pipeline pipeline;
    private final Mailbox mailbox;
    private final PeerEvents events;
    private boolean isPending;

    public OrderedPosts(Pipeline pipeline, Mailbox mailbox, PeerEvents events) {
        this.pipeline = pipeline;
        this.mailbox = mailbox;
        this.events = events;
    }

    /** Returns whether a message has left the lane's queue, and its outcome is not known yet. */
    boolean isPending() {
        return isPending;
    }

    /**
     * Posts the next queued message, unless a post is pending.
     *
     * @param resume run when the lane may continue
     */
    void postNext(MessageQueue queue, Runnable resume) {
        MessageQueue.Dequeued dequeued = isPending ? null : queue.poll(0, true, null);
        if (dequeued == null) {
            return;
        }
        Envelope envelope = dequeued.takeMessages().get(0).envelope();
        dequeued.release();
        if (envelope.group() != Envelope.NO_GROUP) {
            // The message was queued just as the lane was detached. Posts cannot name a group.
            events.dropped(Lane.MSGAPP, envelope, DropReason.UNREACHABLE);
            resume.run();
            return;
        }
        isPending = true;
        long clears = pipeline.queue().clears();
        pipeline.submit(new QueuedMessage(envelope))
                .thenRun(() -> mailbox.execute(() -> {
                    isPending = false;
                    if (pipeline.queue().clears() != clears) {
                        // The peer is unavailable or has restarted.
                        queue.clear(DropReason.STREAM_LOST);
                    }
                    resume.run();
                }));
    }

    /** Aborts the pending post, if it has started. */
    void abort(Throwable cause) {
        pipeline.abortAppend(cause);
    }
}
