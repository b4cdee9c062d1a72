package dev.rafthttp.internal.peer.send;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.Flusher;
import dev.rafthttp.internal.concurrent.Invariants;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.net.UrlPicker;
import dev.rafthttp.internal.peer.context.PeerEvents;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.internal.stats.SnapshotMeter;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends each message in its own post, like etcd's {@code pipeline}. Used for MsgSnap, and in etcd's dialect also for
 * other messages while no stream is attached. Posts may be reordered. If the peer is unavailable, the queued messages
 * are dropped, just as when a stream is lost. Urgent messages are sent first, and one of the concurrent posts is
 * reserved for them.
 *
 * <p>A MsgSnap that contains its data is posted here, not by the {@code SnapshotSender}, because the budget can reclaim
 * memory only from a {@link MessageQueue}. Otherwise a stalled peer could block the snapshots to all others.
 *
 * <p>Thread-safe. The mailbox owns the state.
 */
public final class Pipeline {

    private static final Logger LOG = LoggerFactory.getLogger(Pipeline.class);

    /** If the queue exceeds this size, a selector thread hands the encoding off to another thread. */
    private static final int SELECTOR_BYTES = 256 << 10;

    private final MessageQueue queue;
    private final int maxInFlight;
    private final Poster poster;
    private final UrlPicker urls;
    private final PeerEvents events;
    private final Mailbox mailbox;
    private final Flusher flusher;

    /** Atomic because status queries read it outside the mailbox. */
    private final AtomicInteger inFlight = new AtomicInteger();

    private int bulkInFlight;

    public Pipeline(
            TransportConfig config, Clock clock, Mailbox mailbox, Poster poster, UrlPicker urls, PeerEvents events) {
        this.queue = new MessageQueue(
                config.memory(),
                config.capacities().pipelineQueue(),
                clock::nanoTime,
                (message, reason) -> events.dropped(Lane.PIPELINE, message, reason));
        this.maxInFlight = config.capacities().pipelineInFlight();
        this.poster = poster;
        this.urls = urls;
        this.events = events;
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
    }

    /**
     * Queues a message and posts it as soon as possible. Returns false if the message was dropped, in which case the
     * drop has already been reported.
     */
    public boolean offer(QueuedMessage message) {
        if (!queue.offer(message.withEncodedCopy())) {
            return false;
        }
        flusher.signal();
        return true;
    }

    /** Drops the queued messages, which were sent to an earlier incarnation. Call in the mailbox. */
    public void peerRestarted() {
        mailbox.assertCurrent();
        queue.clear(DropReason.STREAM_LOST);
    }

    /** Drops the queued messages and any that are offered later. Posts in flight end when the HTTP client is closed. */
    public void close() {
        mailbox.execute(() -> queue.close(null));
    }

    public MessageQueue queue() {
        return queue;
    }

    public LaneStatus status() {
        return events.stats().status(Lane.PIPELINE, false, queue.messages(), queue.bytes(), inFlight.get());
    }

    private boolean step() {
        mailbox.assertCurrent();
        if (IoThread.isCurrent() && queue.bytes() > SELECTOR_BYTES && inFlight.get() < maxInFlight) {
            mailbox.yieldThread();
            flusher.signal();
            return false;
        }
        while (inFlight.get() < maxInFlight && queue.messages() > 0) {
            // Count the message as in flight before dequeuing it, so that a concurrent status query cannot miss it.
            inFlight.incrementAndGet();
            CompletableFuture<Throwable> aborted = new CompletableFuture<>();
            MessageQueue.Dequeued dequeued =
                    queue.poll(0, bulkInFlight < Math.max(1, maxInFlight - 1), aborted::complete);
            if (dequeued == null) {
                inFlight.decrementAndGet();
                break;
            }
            start(new Post(dequeued, urls.pick(), aborted));
        }
        return false;
    }

    private void start(Post post) {
        mailbox.assertCurrent();
        bulkInFlight += post.isBulk ? 1 : 0;

        try {
            poster.post(post.url, post.message, post);
        } catch (Throwable e) {
            // Copying a large message may exhaust the heap. In that case, fail only this post.
            post.failed(e);
            LOG.error("failed to send POST request to {}", post.url, e);
        }
    }

    /** Lists a posted MsgSnap in the peer's status, and lets its sender follow and cancel the post. */
    private SnapshotMeter trackSnapshot(
            Envelope snapshot, SnapshotResult result, CompletableFuture<Throwable> aborted) {
        SnapshotMetadata metadata = snapshot.message().getSnapshot().getMetadata();
        SnapshotMeter meter = events.stats()
                .newSnapshotMeter(Direction.OUTBOUND, snapshot.group(), metadata.getTerm(), metadata.getIndex());
        meter.setTotal(snapshot.message().getSerializedSize());
        meter.resumed(0);
        meter.observe(result.onProgress());
        result.outcome().exceptionally(cause -> {
            aborted.complete(cause);
            return null;
        });
        return meter;
    }

    /** A post in flight. Only its first outcome is recorded. */
    private final class Post implements Poster.Outcome {

        private final MessageQueue.Dequeued dequeued;
        private final Envelope envelope;
        private final Message message;
        private final SnapshotResult result;
        private final boolean isBulk;
        private final URI url;
        private final CompletableFuture<Throwable> aborted;
        private final PendingEvents pending = new PendingEvents(events);

        /** Null unless the message is a MsgSnap. */
        private final @Nullable SnapshotMeter meter;

        private boolean begun;
        private boolean ended;

        Post(MessageQueue.Dequeued dequeued, URI url, CompletableFuture<Throwable> aborted) {
            QueuedMessage queued = dequeued.takeMessages().get(0);
            this.envelope = queued.envelope();
            this.result = queued.result();
            this.dequeued = dequeued;
            this.message = envelope.message();
            this.isBulk = QueuedMessage.isBulk(envelope);
            this.url = url;
            this.aborted = aborted;
            this.meter = message.getType() == MessageType.MsgSnap ? trackSnapshot(envelope, result, aborted) : null;
        }

        @Override
        public void abortable(Consumer<Throwable> abort) {
            aborted.thenAccept(abort);
        }

        @Override
        public void progressed(int bytes) {
            queue.recordProgress();
            if (meter != null) {
                meter.add(bytes);
            }
        }

        @Override
        public void paused(long nanos) {
            queue.recordPause(nanos);
        }

        @Override
        public void begun() {
            mailbox.execute(() -> {
                if (!ended) {
                    begun = true;
                    events.sent(Lane.PIPELINE, message.getType(), 1, message.getSerializedSize());
                }
            });
        }

        @Override
        public void delivered() {
            end(null, () -> pending.posted(envelope, 0));
        }

        @Override
        public void rejected(RaftTransportException cause) {
            end(cause, () -> {
                urls.unreachable(url);
                pending.postRejected(envelope, 0, cause);
                if (Rejection.behind(cause).filter(Rejection::isUnavailable).isPresent()) {
                    dropQueued();
                }
            });
        }

        @Override
        public void failed(Throwable cause) {
            end(cause, () -> {
                pending.postFailed(envelope, 0, begun, cause);
                if (!FailureReason.isLocal(cause)) {
                    urls.unreachable(url);
                    dropQueued();
                }
            });
        }

        private void dropQueued() {
            mailbox.assertCurrent();
            queue.discard(queued -> pending.dropped(Lane.PIPELINE, queued, DropReason.STREAM_LOST))
                    .run();
        }

        private void end(@Nullable Throwable failure, Runnable outcome) {
            mailbox.execute(() -> {
                if (!ended) {
                    ended = true;
                    if (meter != null) {
                        meter.withdraw();
                    }
                    dequeued.release();
                    bulkInFlight -= isBulk ? 1 : 0;
                    assert bulkInFlight >= 0 && bulkInFlight < inFlight.get()
                            : Invariants.violation(bulkInFlight + " bulk posts remain in " + Pipeline.this);
                    try {
                        outcome.run();
                    } finally {
                        flusher.signal();
                        pending.emit(inFlight::decrementAndGet);
                        result.complete(failure);
                    }
                }
            });
        }
    }

    @Override
    public String toString() {
        return "pipeline, " + LogText.count(inFlight.get(), "POST request") + " in flight, "
                + LogText.count(queue.messages(), "message") + " waiting";
    }
}
