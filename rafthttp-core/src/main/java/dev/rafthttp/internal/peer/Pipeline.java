package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.SendQueue.MessageClass;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to a peer in one post each: MsgSnap always, and other messages while no stream is attached; etcd's
 * {@code pipeline}. Posts may overtake each other.
 *
 * <p>It has no thread of its own. A sender starts a post if fewer than the limit are under way. The thread that
 * completes a post starts the next.
 */
public final class Pipeline {
    private static final Logger LOG = LoggerFactory.getLogger(Pipeline.class);

    private final SendQueue queue;
    private final int maxInFlight;
    private final Poster poster;
    private final UrlPicker urls;
    private final Clock clock;
    private final PeerStats stats;

    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicBoolean draining = new AtomicBoolean();
    private volatile boolean closed;

    public Pipeline(TransportConfig config, Clock clock, Poster poster, UrlPicker urls, PeerStats stats) {
        this.queue = new SendQueue(config.pipelineQueue(), config.queueBytes(), false);
        this.maxInFlight = config.pipelineInFlight();
        this.poster = poster;
        this.urls = urls;
        this.clock = clock;
        this.stats = stats;
    }

    /** Queues a message, or returns false if the queue is full. Never blocks. */
    public boolean offer(Message message, int bytes) {
        if (!queue.offer(message, bytes, MessageClass.URGENT)) {
            return false;
        }
        drain();
        return true;
    }

    /**
     * Drops the messages that are queued, and all that still come. Posts under way end when the HTTP client is closed.
     */
    public void close() {
        closed = true;
        drain();
    }

    /** The pipeline at this moment. */
    public LaneStatus status() {
        return stats.status(Lane.PIPELINE, false, queue.messages(), queue.bytes(), inFlight.get());
    }

    private void drain() {
        while (hasWork() && draining.compareAndSet(false, true)) {
            try {
                while (closed || inFlight.get() < maxInFlight) {
                    Message message = queue.poll();
                    if (message == null) {
                        break;
                    }
                    if (closed) {
                        queue.release();
                        stats.dropped(Lane.PIPELINE, message, DropReason.CLOSED);
                    } else {
                        post(message);
                    }
                }
            } finally {
                draining.set(false);
            }
        }
    }

    private boolean hasWork() {
        return (closed || inFlight.get() < maxInFlight) && !queue.isEmpty();
    }

    private void post(Message message) {
        URI url = urls.pick();
        Post post = new Post(message, url, clock.nanoTime());
        // Under way before it leaves the queue, so that the status never misses it.
        inFlight.incrementAndGet();
        queue.release();
        try {
            poster.post(url, message, post);
        } catch (RuntimeException | Error e) {
            // If the poster still tells an outcome, it is ignored.
            LOG.error("a post to {} could not be started", url, e);
            post.failed(e);
        }
    }

    /** One post under way. */
    private final class Post implements Poster.Outcome {
        private final Message message;
        private final URI url;
        private final long startNanos;
        private volatile boolean begun;

        /** Whether the post has ended. Only the first outcome counts, even if the poster tells more. */
        private final AtomicBoolean over = new AtomicBoolean();

        Post(Message message, URI url, long startNanos) {
            this.message = message;
            this.url = url;
            this.startNanos = startNanos;
        }

        @Override
        public void begun() {
            if (over.get()) {
                return;
            }
            begun = true;
            stats.sent(Lane.PIPELINE, message.getType(), 1, message.getSerializedSize());
        }

        @Override
        public void delivered() {
            endWith(() -> stats.posted(message, clock.nanoTime() - startNanos));
        }

        @Override
        public void refused(RaftTransportException cause) {
            endWith(() -> {
                urls.unreachable(url);
                stats.postRefused(message, cause);
            });
        }

        @Override
        public void failed(Throwable cause) {
            endWith(() -> {
                urls.unreachable(url);
                stats.postFailed(message, begun, cause);
            });
        }

        /** Enters the outcome in the statistics, once, and starts the next post, even if the stats throws an exception. */
        private void endWith(Runnable accounting) {
            if (!over.compareAndSet(false, true)) {
                return;
            }
            try {
                accounting.run();
            } catch (RuntimeException | Error e) {
                LOG.error("the outcome of a post of {} to {} was not recorded", message.getType(), url, e);
            } finally {
                inFlight.decrementAndGet();
            }
            drain();
        }
    }

    @Override
    public String toString() {
        return "pipeline, " + inFlight + " posts under way, " + queue.messages() + " messages waiting";
    }
}
