package dev.rafthttp.sidecar.messages;

import dev.rafthttp.admin.http.ConnectionWatch;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.util.Failures;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.IteratingCallback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams messages from an inbox to the node. Serves {@code GET /v1/messages}, and also {@code GET
 * /v1/messages/snapshots}, which carries only snapshots.
 *
 * <p>When an event loop receives messages, it writes them to the node directly after it has read from all its
 * connections. Large messages, snapshots and long backlogs are written by the executor instead. {@link
 * IteratingCallback} ensures that only one thread writes at a time.
 */
final class NodeReader extends IteratingCallback implements NodeInbox.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(NodeReader.class);

    /** Maximum bytes that an event loop encodes and writes before it hands off to the executor. */
    private static final int TURN_BYTES = 256 << 10;

    private final NodeInbox inbox;
    private final MessageBatch encoder;
    private final boolean snapshotsOnly;
    private final Response response;
    private final Callback exchange;
    private final EndPoint connection;
    private final Executor executor;
    private final Consumer<NodeReader> onEnd;
    private final ConnectionWatch watch;

    /** Cached for logging, because a closed connection no longer reports its address. */
    private final SocketAddress address;

    private final AtomicBoolean signaled = new AtomicBoolean();
    private final Runnable wakeUp = () -> {
        signaled.set(false);
        iterate();
    };
    private volatile boolean closed;

    /** The transfer in progress, or null while idle. Written only by the thread that is running the iteration. */
    private volatile @Nullable Transfer transfer;

    private boolean headersSent;
    private boolean handedOver;
    private long turnBytes;

    /** A message batch or snapshot that has been dequeued and is being written. */
    private interface Transfer extends Pieces {
        void succeed();

        void fail();
    }

    /** @param onEnd called when the response ends or the client disconnects. Must not block */
    NodeReader(
            NodeInbox inbox,
            MessageBatch encoder,
            boolean snapshotsOnly,
            Response response,
            Callback exchange,
            EndPoint connection,
            Executor executor,
            Consumer<NodeReader> onEnd) {
        this.inbox = inbox;
        this.encoder = encoder;
        this.snapshotsOnly = snapshotsOnly;
        this.response = response;
        this.exchange = exchange;
        this.connection = connection;
        this.executor = executor;
        this.onEnd = onEnd;
        this.watch = new ConnectionWatch(connection, () -> onEnd.accept(this));
        this.address = connection.getRemoteSocketAddress();
    }

    /** Starts watching the connection. The first signal sends the headers. */
    void open() {
        watch.start();
    }

    @Override
    public void signal() {
        if (!signaled.get() && signaled.compareAndSet(false, true)) {
            if (EventLoop.isCurrent()) {
                EventLoop.defer(wakeUp);
            } else {
                try {
                    executor.execute(wakeUp);
                } catch (RuntimeException | Error e) {
                    boolean unused = abort(e);
                }
            }
        }
    }

    /**
     * Ends the response. If a write is in progress, also closes the connection, because the write may never complete.
     */
    @Override
    public void end() {
        closed = true;
        if (transfer != null) {
            connection.close();
        }
        signal();
    }

    /** Returns whether everything that was dequeued has been written. */
    boolean isDrained() {
        return transfer == null && !signaled.get();
    }

    @Override
    protected Action process() throws IOException {
        if (!headersSent) {
            headersSent = true;
            response.write(false, BufferUtil.EMPTY_BUFFER, this);
            return Action.SCHEDULED;
        }
        for (Transfer current = current(); current != null; current = current()) {
            if (closed) {
                connection.close();
            }
            // Do not hand off to the executor twice in a row. That could loop forever if the executor runs the task on
            // this thread.
            handedOver = !handedOver && turnBytes > TURN_BYTES && EventLoop.isCurrent();
            if (handedOver) {
                executor.execute(this::succeeded);
                return Action.SCHEDULED;
            }
            ByteBuffer piece = current.next();
            if (piece != null) {
                turnBytes += piece.remaining();
                inbox.recordProgress();
                response.write(false, piece, this);
                return Action.SCHEDULED;
            }
            transfer = null;
            current.succeed();
        }
        turnBytes = 0;
        return closed ? Action.SUCCEEDED : Action.IDLE;
    }

    /** Returns the transfer in progress, or starts the next one. Snapshots have priority over messages. */
    private @Nullable Transfer current() {
        if (transfer == null && !closed) {
            ReceivedSnapshot snapshot = inbox.hasSnapshotFor(this) ? inbox.takeSnapshot(this) : null;
            MessageQueue.Batch batch = snapshot != null || snapshotsOnly ? null : inbox.poll();
            if (snapshot != null) {
                // Force a handoff to the executor, because reading a snapshot blocks on disk I/O.
                turnBytes += TURN_BYTES + 1;
                transfer = new SnapshotTransfer(snapshot);
            } else if (batch != null) {
                turnBytes += batch.size() > TURN_BYTES ? batch.size() : 0;
                transfer = new BatchTransfer(batch);
            }
        }
        return transfer;
    }

    private final class BatchTransfer implements Transfer {
        private final MessageQueue.Batch batch;

        BatchTransfer(MessageQueue.Batch batch) {
            this.batch = batch;
        }

        @Override
        public @Nullable ByteBuffer next() throws IOException {
            batch.takeMessages().forEach(message -> encoder.add(message.envelope()));
            return encoder.next();
        }

        @Override
        public void succeed() {
            encoder.clear();
            batch.release();
        }

        @Override
        public void fail() {
            inbox.recordInDoubt(batch.count());
            batch.release();
        }
    }

    private final class SnapshotTransfer implements Transfer {
        private final ReceivedSnapshot snapshot;
        private @Nullable Pieces pieces;

        SnapshotTransfer(ReceivedSnapshot snapshot) {
            this.snapshot = snapshot;
        }

        @Override
        public @Nullable ByteBuffer next() throws IOException {
            if (pieces == null) {
                pieces = encoder.encode(snapshot);
            }
            return pieces.next();
        }

        @Override
        public void succeed() {
            snapshot.succeed();
        }

        @Override
        public void fail() {
            inbox.recordInDoubt(1);
            snapshot.fail(NodeCounters.detached());
        }
    }

    @Override
    protected void onCompleteSuccess() {
        onEnd.accept(this);
        watch.stop();
        exchange.succeeded();
        LOG.debug("finished writing to the reader at {}", address);
    }

    @Override
    protected void onCompleteFailure(Throwable cause) {
        boolean isDisconnect =
                cause instanceof IOException && (closed || !connection.isOpen() || cause instanceof EofException);
        connection.close();
        onEnd.accept(this);
        Transfer failed = transfer;
        transfer = null;
        if (failed != null) {
            failed.fail();
        }
        watch.stop();
        if (isDisconnect) {
            exchange.succeeded();
            LOG.debug("reader at {} disconnected", address, cause);
        } else {
            exchange.failed(cause);
            // The request guard has already logged the stack trace of an Error.
            LOG.atWarn()
                    .setCause(cause instanceof Error ? null : cause)
                    .log("failed to write to the reader at {}: {}", address, Failures.brief(cause));
        }
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
