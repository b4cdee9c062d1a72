package dev.rafthttp.sidecar.session;

import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.ToNode;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IteratingCallback;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An upgraded connection from the node. Passes the frames that it reads to an {@link Exchange}, and writes the frames
 * that the exchange supplies. It never stops reading.
 *
 * <p>Thread-safe. One thread reads and one thread writes at a time. Small frames are handled on a selector thread, and
 * all other work on the exchange's executor.
 */
final class NodeConnection extends AbstractConnection implements Connection.UpgradeTo {
    /** The most bytes that a selector thread parses or encodes in one step. */
    static final int MAX_SELECTOR_BYTES = 128 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(NodeConnection.class);

    /** How long input is left to accumulate when the exchange asks for it. Allows for timer slack within 1 ms. */
    private static final Duration PAUSE = Duration.ofNanos(850_000);

    /** How long a node has to read a Goodbye. Closing the socket earlier could reset it and discard the frame. */
    private static final Duration GOODBYE_LINGER = Duration.ofSeconds(1);

    private final Scheduler scheduler;
    private final Quota.Charge memory;
    private final FromNodeDecoder decoder;
    private final Writer writer = new Writer();
    private final Callback readable =
            Callback.from(Invocable.InvocationType.NON_BLOCKING, this::onReadable, this::abort);
    private final AtomicReference<@Nullable ToNode> lastFrame = new AtomicReference<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile Exchange exchange;

    /** Bytes that followed the upgrade request. Accessed only by the reading thread. */
    private @Nullable ByteBuffer early;

    /** What a connection carries. No method may block unless {@link #blocks} says so. */
    interface Exchange extends FromNodeDecoder.Sink {
        /** Returns the executor for work that must not run on a selector thread. */
        Executor executor();

        /** Returns whether handling a frame may block. */
        default boolean blocks() {
            return false;
        }

        /** Returns how many bytes of snapshot data may still arrive, which decides the size of a read. */
        default long expectedDataBytes() {
            return 0;
        }

        /** Called when bytes have arrived, before they are decoded. */
        default void beforeDecode() {}

        /** Called when those bytes have been decoded. */
        default void afterDecode() {}

        /**
         * Returns whether to wait briefly before the next read, so that it gets more frames. Called when none is left.
         */
        default boolean shouldPause() {
            return false;
        }

        /** Returns the next frames to write, or null to wait for {@link NodeConnection#signal}. */
        default @Nullable Output poll() {
            return null;
        }

        /**
         * Called when the connection starts to end. May be called more than once, and concurrently with other methods.
         */
        void onEnd(String reason);

        @Override
        default void onSkipped(FromNodeDecoder.Skipped frame) throws ProtocolException {
            throw new ProtocolException(frame.error());
        }
    }

    /** Frames that are encoded and written together. */
    @FunctionalInterface
    interface Output {
        void encode(FrameBuffer out);

        /** Returns the next piece to write after {@link #encode}, or null if there is none. */
        default @Nullable ByteBuffer next(FrameBuffer encoded) {
            return encoded.next();
        }

        /** Returns whether encoding blocks or takes too long for a selector thread. */
        default boolean isSlow() {
            return false;
        }

        /** Called before each write to the socket. */
        default void onProgress() {}

        /** Called once, when the frames have been written or the connection has failed. */
        default void onComplete(boolean written) {}
    }

    /** @param first creates the exchange that handles the first frame */
    NodeConnection(
            EndPoint endPoint,
            Executor executor,
            Scheduler scheduler,
            int maxMessageBytes,
            Quota quota,
            Function<NodeConnection, Exchange> first) {
        super(endPoint, executor);
        this.scheduler = scheduler;
        this.memory = quota.open();
        this.decoder = new FromNodeDecoder(maxMessageBytes, memory);
        this.exchange = first.apply(this);
    }

    /** Returns the error for a frame that an exchange does not accept. */
    static ProtocolException unexpected(FromNode frame, String expected) {
        String kind = frame.getFrameCase() == FromNode.FrameCase.FRAME_NOT_SET
                ? "of an unknown kind"
                : frame.getFrameCase().name().toLowerCase(Locale.ROOT);
        return new ProtocolException("unexpected frame " + kind + ": expected " + expected);
    }

    /** Hands the connection to the exchange that the first frame asked for. Call on the reading thread. */
    void switchTo(Exchange next) {
        exchange = next;
        // The session's pings replace the idle timeout, also for its transfers.
        getEndPoint().setIdleTimeout(0);
        if (closed.isDone()) {
            next.onEnd("connection closed");
        }
        signal();
    }

    /** Returns a stage that completes when the socket has been closed. */
    CompletionStage<Void> closed() {
        return closed;
    }

    /** Makes the writer poll the exchange. On a selector thread, the write follows the reads of the current turn. */
    void signal() {
        writer.signal();
    }

    /** Ends the connection with a Goodbye. */
    void goodbye(Goodbye.Reason reason, String detail) {
        Goodbye.Builder goodbye = Goodbye.newBuilder().setReason(reason).setDetail(detail);
        finish(ToNode.newBuilder().setGoodbye(goodbye).build(), detail, GOODBYE_LINGER);
    }

    /**
     * Writes a last frame after the current ones, and discards further input. Only the first call has an effect.
     *
     * @param linger how long to wait for the node to close the connection
     */
    void finish(ToNode frame, String reason, Duration linger) {
        if (lastFrame.compareAndSet(null, frame)) {
            exchange.onEnd(reason);
            Scheduler.Task timer = scheduler.schedule(this::close, linger);
            closed.thenRun(timer::cancel);
            signal();
        }
    }

    private boolean isFinishing() {
        return lastFrame.get() != null;
    }

    @Override
    public void onUpgradeTo(ByteBuffer buffer) {
        early = buffer;
    }

    @Override
    public void onOpen() {
        super.onOpen();
        if (early == null) {
            // A node writes its first frame only after it has read the response, so reading now would find nothing.
            getEndPoint().fillInterested(readable);
        } else {
            onReadable();
        }
    }

    private void onReadable() {
        if (exchange.blocks()) {
            exchange.executor().execute(this::onFillable);
        } else {
            onFillable();
        }
    }

    @Override
    public void onFillable() {
        Runnable next;
        try (TransferBuffers.Loan pooled = TransferBuffers.OF_PROCESS.lend(exchange.expectedDataBytes())) {
            next = read(pooled.buffer());
        } catch (IOException | RuntimeException | Error e) {
            next = () -> abort(e);
        }
        next.run();
    }

    /** Reads what is available, and returns the action that continues. That action may start another reading thread. */
    private Runnable read(ByteBuffer buffer) throws IOException {
        Exchange first = exchange;
        int budget = MAX_SELECTOR_BYTES;
        while (true) {
            if (IoThread.isCurrent() && decoder.bufferedBytes() > MAX_SELECTOR_BYTES) {
                return () -> exchange.executor().execute(this::onFillable);
            }
            if (early != null) {
                decode(early);
                early = null;
            }
            BufferUtil.clear(buffer);
            int count = getEndPoint().fill(buffer);
            if (count < 0) {
                return this::close;
            }
            if (count > 0) {
                decode(buffer);
            }
            if (!exchange.equals(first) && exchange.expectedDataBytes() > buffer.capacity()) {
                // Snapshot data may follow without a pause, so continue on a disk thread and with a larger buffer.
                return this::onReadable;
            }
            if (count == 0 && exchange.shouldPause()) {
                return () -> scheduler.schedule(() -> getEndPoint().fillInterested(readable), PAUSE);
            }
            // End the turn, which writes what was read to the peers.
            if (count == 0 || (IoThread.isCurrent() && (budget -= count) <= 0)) {
                return () -> getEndPoint().fillInterested(readable);
            }
        }
    }

    private void decode(ByteBuffer in) {
        try {
            exchange.beforeDecode();
            while (in.hasRemaining() && !isFinishing()) {
                decoder.decode(in, exchange);
            }
        } catch (ProtocolException e) {
            goodbye(Goodbye.Reason.REASON_PROTOCOL_ERROR, "protocol error: " + e.getMessage());
        } finally {
            exchange.afterDecode();
        }
    }

    private void abort(Throwable cause) {
        // A node that exits or is killed causes I/O errors, which are not worth a warning. Neither are tasks that a
        // stopped sidecar rejects.
        if (!(cause instanceof IOException
                || cause instanceof TimeoutException
                || cause instanceof RejectedExecutionException)) {
            LOG.error("failed to serve the node's connection", cause);
        }
        getEndPoint().close(cause);
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
        super.onClose(cause);
        memory.close();
        closed.complete(null);
        exchange.onEnd("connection closed");
    }

    private final class Writer extends IteratingCallback {
        private final FrameBuffer buffer = new FrameBuffer();
        private final AtomicBoolean signaled = new AtomicBoolean();
        private final Runnable wakeUp = () -> {
            signaled.set(false);
            iterate();
        };

        private @Nullable Output output;
        private boolean isLast;

        void signal() {
            if (!signaled.get() && signaled.compareAndSet(false, true)) {
                if (IoThread.isCurrent()) {
                    IoThread.defer(wakeUp);
                } else {
                    getExecutor().execute(wakeUp);
                }
            }
        }

        @Override
        protected Action process() throws IOException {
            while (true) {
                if (output == null) {
                    if (isLast) {
                        getEndPoint().shutdownOutput();
                        return Action.SUCCEEDED;
                    }
                    Output next = next();
                    if (next == null) {
                        return Action.IDLE;
                    }
                    output = next;
                    if (next.isSlow()) {
                        // Encode in the task itself: if it completes at once, this thread continues the iteration.
                        exchange.executor().execute(() -> encodeAndContinue(next));
                        return Action.SCHEDULED;
                    }
                    next.encode(buffer);
                }
                ByteBuffer piece = output.next(buffer);
                if (piece != null) {
                    output.onProgress();
                    getEndPoint().write(this, piece);
                    return Action.SCHEDULED;
                }
                buffer.clear();
                complete(true);
            }
        }

        private void encodeAndContinue(Output slow) {
            try {
                slow.encode(buffer);
            } catch (RuntimeException | Error e) {
                failed(e);
                return;
            }
            succeeded();
        }

        private @Nullable Output next() {
            ToNode last = lastFrame.get();
            isLast = last != null;
            return last == null ? exchange.poll() : out -> ToNodeEncoder.put(out, last);
        }

        private void complete(boolean written) {
            Output completed = output;
            output = null;
            if (completed != null) {
                completed.onComplete(written);
            }
        }

        @Override
        protected void onCompleteFailure(Throwable cause) {
            NodeConnection.this.abort(cause);
            buffer.discard();
            complete(false);
        }

        @Override
        public InvocationType getInvocationType() {
            return InvocationType.NON_BLOCKING;
        }
    }
}
