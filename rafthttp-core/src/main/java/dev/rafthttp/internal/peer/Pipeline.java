package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.relay.RefusalResponse;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Flusher;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to a peer in one post each: MsgSnap always, and other messages while no stream is attached; etcd's
 * {@code pipeline}. Posts may overtake each other. When the peer turns out to be unavailable, the queue is discarded, as with a lost stream.
 * Urgent messages come first, and entries leave them a part of the queue and one post.
 *
 * <p>Any thread may call the methods that are not private. The state belongs to the mailbox.
 */
final class Pipeline {

    private static final Logger LOG = LoggerFactory.getLogger(Pipeline.class);

    private final SendQueue queue;
    private final int maxInFlight;
    private final Poster poster;
    private final UrlPicker urls;
    private final PeerStats stats;
    private final Mailbox mailbox;
    private final Flusher flusher;

    /** Also read for the status. */
    private final AtomicInteger inFlight = new AtomicInteger();

    private int bulkInFlight;
    private boolean closed;

    Pipeline(TransportConfig config, Clock clock, Mailbox mailbox, Poster poster, UrlPicker urls, PeerStats stats) {
        this.queue = new SendQueue(
                config.capacities().pipelineQueue(), config.limits().queueBytes(), true, clock::nanoTime, evicted -> {
                    throw new AssertionError("groups have no pipeline");
                });
        this.maxInFlight = config.capacities().pipelineInFlight();
        this.poster = poster;
        this.urls = urls;
        this.stats = stats;
        this.mailbox = mailbox;
        this.flusher = new Flusher(mailbox, this::step);
    }

    /** Queues a message, and posts it if fewer than the limit are under way. Returns false if the queue is full. */
    boolean offer(Envelope envelope, int bytes) {
        if (!queue.offer(envelope, bytes)) {
            return false;
        }
        flusher.signal();
        return true;
    }

    /** Drops the messages that are queued, and all that still come. Posts under way end when the HTTP client is closed. */
    void close() {
        mailbox.execute(() -> {
            closed = true;
            flusher.signal();
        });
    }

    /** The pipeline at this moment. */
    LaneStatus status() {
        return stats.status(Lane.PIPELINE, false, queue.messages(), queue.bytes(), inFlight.get());
    }

    private boolean step() {
        if (closed) {
            dropQueued(DropReason.CLOSED);
        }
        while (!closed && inFlight.get() < maxInFlight) {
            Envelope envelope = queue.poll(bulkInFlight < Math.max(1, maxInFlight - 1));
            if (envelope == null) {
                break;
            }
            post(envelope);
        }
        return false;
    }

    private void dropQueued(DropReason reason) {
        for (Envelope next = queue.poll(true); next != null; next = queue.poll(true)) {
            queue.release();
            stats.dropped(Lane.PIPELINE, next.group(), next.message(), reason);
        }
    }

    private void post(Envelope envelope) {
        Post post = new Post(envelope, urls.pick());
        // Under way before it leaves the queue, so that the status never misses it.
        inFlight.incrementAndGet();
        bulkInFlight += post.isBulk ? 1 : 0;
        queue.release();
        try {
            poster.post(post.url, post.message, post);
        } catch (RuntimeException | Error e) {
            // The copy of a large message may not fit in the heap. Only this post is affected.
            post.failed(e);
            LOG.error("a post to {} could not be started", post.url, e);
        }
    }

    /** One post under way. Only its first outcome counts. */
    private final class Post implements Poster.Outcome {

        private final Message message;
        private final boolean isBulk;
        private final URI url;
        private boolean begun;
        private boolean over;

        Post(Envelope envelope, URI url) {
            this.message = envelope.message();
            this.isBulk = SendQueue.isBulk(envelope);
            this.url = url;
        }

        @Override
        public void begun() {
            mailbox.execute(() -> {
                if (!over) {
                    begun = true;
                    stats.sent(Lane.PIPELINE, message.getType(), 1, message.getSerializedSize());
                }
            });
        }

        @Override
        public void delivered() {
            end(() -> stats.posted(message));
        }

        @Override
        public void refused(RaftTransportException cause) {
            end(() -> {
                urls.unreachable(url);
                stats.postRefused(message, cause);
                if (cause.getCause() instanceof RefusalResponse response
                        && Refusal.meansUnavailable(response.status())) {
                    dropQueued(DropReason.STREAM_LOST);
                }
            });
        }

        @Override
        public void failed(Throwable cause) {
            end(() -> {
                urls.unreachable(url);
                stats.postFailed(message, begun, cause);
                dropQueued(DropReason.STREAM_LOST);
            });
        }

        private void end(Runnable outcome) {
            mailbox.execute(() -> {
                if (!over) {
                    over = true;
                    bulkInFlight -= isBulk ? 1 : 0;
                    flusher.signal();
                    try {
                        outcome.run();
                    } finally {
                        inFlight.decrementAndGet();
                    }
                }
            });
        }
    }

    @Override
    public String toString() {
        return "pipeline, " + inFlight + " posts under way, " + queue.messages() + " messages waiting";
    }
}
