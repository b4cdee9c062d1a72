package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Backoff;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Batch.Position;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends a push stream as a series of finite posts, for proxies that block streaming requests. The posts carry the same
 * bytes as a stream would, so encoding, ordering and acknowledgements are unchanged.
 *
 * <p>Only one post is in flight at a time. Data that is written in the meantime is buffered for the next post. A failed
 * post is retried, and the receiver uses the offset to discard duplicate bytes.
 *
 * <p>Thread-safe. A dedicated mailbox owns the state.
 */
public final class BatchSender implements DialedStream, StreamSink {

    /**
     * Minimum batch size. The batch size adapts to the link speed, so that the sender receives about one
     * acknowledgement per second even on a slow link.
     */
    private static final int MIN_BYTES = 8 << 10;

    private static final int INITIAL_BYTES = 16 << 10;
    private static final long QUICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(750);

    /**
     * Maximum number of retries per post. A single post can fail because of a proxy reload or a closed keep-alive
     * connection, but repeated failures mean that the peer is down.
     */
    private static final int MAX_RETRIES = 3;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /**
     * Maximum polling interval under backpressure. The interval adds no latency if the receiver is a rafthttp member,
     * because such a receiver keeps each poll request open for longer than the interval.
     */
    private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Sends the batches of one stream. */
    @FunctionalInterface
    public interface Transport {

        /**
         * Starts a post without blocking.
         *
         * @param outcome notified once, on any thread
         * @return a handle that aborts the post
         */
        Cancellable post(Batch batch, Outcome outcome);

        /** Returns whether the first post is still waiting for a TCP connection. */
        default boolean isConnecting() {
            return false;
        }
    }

    /** Receives the outcome of a post. */
    public interface Outcome {

        /** Called with what the response to the first batch states, before {@link #responded}. */
        void negotiated(Extensions extensions, @Nullable Incarnation reader);

        void responded(Batch.Response response);

        /** Called if the peer, rather than a proxy, rejected the batch. */
        void rejected(RaftTransportException cause);

        /** Called if the peer did not respond. A {@link FrameTooLargeException} indicates a proxy's body size limit. */
        void failed(RaftTransportException cause);
    }

    private final Scheduler scheduler;
    private final MemberId peer;
    private final Lanes lanes;
    private final StreamType type;
    private final Transport transport;
    private final Listener listener;
    private final Mailbox mailbox;
    private final Backoff polls;

    /** Unconfirmed bytes, starting at {@link #offset}. */
    private final Queue<byte[]> pending = new ArrayDeque<>();

    /** The number of bytes at the start of the first pending array that the peer has already confirmed. */
    private int skipped;

    private long pendingBytes;
    private Extensions extensions = Extensions.NONE;
    private volatile @Nullable Incarnation reader;
    private long offset;
    private int batchBytes = INITIAL_BYTES;
    private int maxBatchBytes;
    private long quickestNanos = Long.MAX_VALUE;
    private int retries;
    private boolean backpressure;
    private boolean ending;
    private boolean closed;

    /** Null until the peer has accepted the stream. */
    private @Nullable OutboundStream stream;

    private @Nullable Post inFlight;

    /**
     * The callback of the pending write. It is invoked once fewer bytes than the batch size are waiting to be posted.
     */
    private @Nullable WriteCompletion waiting;

    /** Attaches the stream to its lane once the peer has accepted it. */
    @FunctionalInterface
    public interface Lanes {
        OutboundStream attach(StreamType type, StreamSink sink, Extensions extensions, DialedStream.Listener dial);
    }

    public BatchSender(
            PeerEnvironment environment,
            MemberId peer,
            Lanes lanes,
            StreamType type,
            Transport transport,
            Listener listener) {
        this.scheduler = environment.scheduler();
        // Each stream holds up to three batches that are not charged to the budget. Limit the batch size so that these
        // batches together stay below a fifth of the budget.
        long share = environment.memory().maxBytes() / 16 / environment.memory().peers();
        this.maxBatchBytes = (int) Math.max(INITIAL_BYTES, Math.min(Protocol.MAX_BATCH_BYTES, share));
        this.peer = peer;
        this.lanes = lanes;
        this.type = type;
        this.transport = transport;
        this.listener = listener;
        this.mailbox = new Mailbox(environment.executor());
        this.polls = new Backoff(RETRY_NANOS, MAX_POLL_NANOS, environment.random());
    }

    @Override
    public void open() {
        mailbox.execute(this::postNext);
    }

    @Override
    public boolean isConnecting() {
        return transport.isConnecting();
    }

    @Override
    public void dialTimedOut(long timeoutMillis) {
        mailbox.execute(() -> {
            if (stream == null) {
                end(PeerException.unreachable(
                        "peer " + peer + " did not accept the stream within " + timeoutMillis + " ms"));
            }
        });
    }

    @Override
    public boolean isBatched() {
        return true;
    }

    @Override
    public @Nullable Incarnation reader() {
        return reader;
    }

    @Override
    public void write(ByteBuffer piece, WriteCompletion completion) {
        byte[] copy = new byte[piece.remaining()];
        piece.get(copy);
        mailbox.execute(() -> {
            if (closed) {
                completion.failed(PeerException.canceled("the stream has been closed"));
                return;
            }
            pending.add(copy);
            pendingBytes += copy.length;
            waiting = completion;
            postNext();
        });
    }

    @Override
    public void finish() {
        mailbox.execute(() -> {
            if (stream != null) {
                stream.finish();
            }
        });
    }

    @Override
    public void end() {
        mailbox.execute(() -> {
            ending = true;
            postNext();
        });
    }

    @Override
    public void close(Throwable cause) {
        mailbox.execute(() -> end(cause));
    }

    private void postNext() {
        mailbox.assertCurrent();
        if (!closed && inFlight == null && (stream == null || backpressure || pendingBytes > 0 || ending)) {
            int bytes = backpressure ? 0 : (int) Math.min(pendingBytes, batchBytes);
            Position position =
                    stream == null ? Position.FIRST : backpressure || bytes > 0 ? Position.MIDDLE : Position.LAST;
            new Post(position, bytes).start();
        }
        // Buffer at most one batch in addition to the one in flight, to limit how long urgent messages are delayed.
        WriteCompletion written = waiting;
        if (written != null && pendingBytes - (inFlight == null ? 0 : inFlight.bytes) < batchBytes) {
            waiting = null;
            written.succeeded();
        }
    }

    private ByteBuffer peek(int bytes) {
        ByteBuffer body = ByteBuffer.allocate(bytes);
        int from = skipped;
        for (Iterator<byte[]> arrays = pending.iterator(); body.hasRemaining(); from = 0) {
            byte[] next = arrays.next();
            body.put(next, from, Math.min(next.length - from, body.remaining()));
        }
        return body.flip();
    }

    private void advance(int bytes) {
        offset += bytes;
        pendingBytes -= bytes;
        skipped += bytes;
        while (!pending.isEmpty() && skipped >= pending.element().length) {
            skipped -= pending.remove().length;
        }
    }

    private final class Post implements Outcome {

        private final Position position;
        private final int bytes;
        private final long startNanos = scheduler.nanoTime();
        private Cancellable abort = Cancellable.NONE;

        Post(Position position, int bytes) {
            this.position = position;
            this.bytes = bytes;
        }

        void start() {
            inFlight = this;
            try {
                abort = transport.post(new Batch(offset, position, peek(bytes)), this);
            } catch (Throwable e) {
                end(e);
                throw e;
            }
        }

        private void ended(Runnable event) {
            mailbox.execute(() -> {
                if (equals(inFlight)) {
                    abort = Cancellable.NONE;
                    event.run();
                }
            });
        }

        @Override
        public void negotiated(Extensions agreed, @Nullable Incarnation accepting) {
            reader = accepting;
            mailbox.execute(() -> extensions = agreed);
        }

        @Override
        public void responded(Batch.Response response) {
            ended(() -> onResponse(this, response));
        }

        @Override
        public void rejected(RaftTransportException cause) {
            ended(() -> end(cause));
        }

        @Override
        public void failed(RaftTransportException cause) {
            ended(() -> onFailure(this, cause));
        }
    }

    private void onResponse(Post post, Batch.Response response) {
        mailbox.assertCurrent();
        inFlight = null;
        retries = 0;
        backpressure = !response.isConsumed();
        advance(post.bytes);
        adaptSize(post);
        if (stream == null) {
            stream = lanes.attach(type, this, extensions, listener);
            listener.opened();
        }
        if (post.bytes > 0) {
            stream.posted(post.startNanos);
        }
        stream.acknowledged(response.acknowledgement());
        if (post.position == Position.LAST) {
            closed = true;
            stream.responseEnded(PeerException.unreachable("stream ended"));
            listener.lost();
        }
        if (!backpressure) {
            polls.reset();
        } else if (!closed && post.bytes == 0) {
            long delay = polls.nextNanos() - (scheduler.nanoTime() - post.startNanos);
            if (delay > 0) {
                startAfter(delay, post, Position.MIDDLE, 0);
            }
        }
        postNext();
    }

    /** Starts a post after a delay. The previous post counts as in flight until then. */
    private void startAfter(long delayNanos, Post previous, Position position, int bytes) {
        inFlight = previous;
        previous.abort = scheduler.schedule(() -> previous.ended(() -> new Post(position, bytes).start()), delayNanos);
    }

    private void adaptSize(Post post) {
        long elapsed = scheduler.nanoTime() - post.startNanos;
        quickestNanos = Math.min(quickestNanos, elapsed);
        if (elapsed - quickestNanos > SLOW_NANOS) {
            batchBytes = Math.max(MIN_BYTES, batchBytes / 2);
        } else if (post.bytes == batchBytes && elapsed - quickestNanos < QUICK_NANOS) {
            batchBytes = Math.min(maxBatchBytes, 2 * batchBytes);
        }
    }

    private void onFailure(Post post, RaftTransportException cause) {
        mailbox.assertCurrent();
        if (cause instanceof FrameTooLargeException && post.bytes > MIN_BYTES) {
            maxBatchBytes = Math.max(MIN_BYTES, post.bytes / 2);
            batchBytes = maxBatchBytes;
            new Post(post.position, batchBytes).start();
        } else if (stream == null || retries == MAX_RETRIES) {
            end(cause);
        } else {
            // Retry with exactly the same bytes. The receiver may have received the failed post and may now be applying
            // backpressure.
            startAfter(RETRY_NANOS * retries++, post, post.position, post.bytes);
        }
    }

    private void end(Throwable cause) {
        mailbox.assertCurrent();
        if (closed) {
            return;
        }
        closed = true;
        pending.clear();
        Post post = inFlight;
        inFlight = null;
        if (post != null) {
            post.abort.cancel();
        }
        if (stream == null) {
            listener.rejected(Failures.asTransportError(
                    cause,
                    () -> PeerException.unreachable("cannot dial peer " + peer + ": " + Failures.brief(cause), cause)));
            return;
        }
        stream.close(cause);
        if (waiting != null) {
            waiting.failed(cause);
            waiting = null;
        }
        listener.lost();
    }
}
