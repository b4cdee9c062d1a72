package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.admin.http.ConnectionWatch;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the messages of an inbox into the response to {@code GET /v1/messages}, or only its snapshots into the response to {@code GET /v1/messages/snapshots}.
 *
 *
 * <p>The reader has no thread of its own. It has a token, {@link #draining}, as a lane of the transport does. The owner
 * of the token owns the batch and the response. An event loop that brings messages to an idle reader writes them
 * itself, once, when it has read all its connections. Any other thread leaves them to the executor, and goes on
 * reading. Snapshots are always encoded on the executor, because they are read from disk.
 */
final class NodeReader implements Callback, NodeInbox.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(NodeReader.class);

    /** How many writes in a row, of at most 64 KiB each, an event loop makes before the executor takes over. */
    private static final int WRITES_PER_TURN = 4;

    private final NodeInbox inbox;
    private final MessageBatch batch;
    private final boolean snapshotsOnly;
    private final Response response;
    private final Callback exchange;
    private final EndPoint connection;
    private final Consumer<NodeReader> hungUp;
    private final ConnectionWatch watch;

    /** Kept for the log, because a closed connection no longer knows it. */
    private final SocketAddress address;

    private final Executor executor;
    private final Runnable drainAll = () -> drain(Integer.MAX_VALUE);
    private final Runnable drainTurn = () -> drain(WRITES_PER_TURN);

    /** The token. It is taken at first, until the headers of the response have been written. */
    private final AtomicBoolean draining = new AtomicBoolean(true);

    private final AtomicBoolean closed = new AtomicBoolean();
    private final AtomicReference<Write> write = new AtomicReference<>(Write.IN_FLIGHT);

    /**
     * The event loop's thread that owns the token and has not begun to write. No thread can wrongly see itself here.
     */
    private @Nullable Thread collector;

    // Belong to the owner of the token.
    private long collectedBytes;
    private int batchMessages;
    private @Nullable SnapshotWrite snapshot;
    private boolean broken;
    private @Nullable Throwable error;

    private record SnapshotWrite(ReceivedSnapshot received, SnapshotEncoder encoder) {}

    private enum Write {
        NONE,
        STARTED,
        IN_FLIGHT,
        COMPLETED
    }

    /** @param hungUp called with this reader when the client has closed the connection, or cannot be served. Must not block */
    NodeReader(
            NodeInbox inbox,
            MessageBatch batch,
            boolean snapshotsOnly,
            Response response,
            Callback exchange,
            EndPoint connection,
            Executor executor,
            Consumer<NodeReader> hungUp) {
        this.inbox = inbox;
        this.batch = batch;
        this.snapshotsOnly = snapshotsOnly;
        this.response = response;
        this.exchange = exchange;
        this.connection = connection;
        this.hungUp = hungUp;
        this.watch = new ConnectionWatch(connection, () -> hungUp.accept(this));
        this.address = connection.getRemoteSocketAddress();
        this.executor = executor;
    }

    /** Sends the headers of the response, and then the messages. */
    void open() {
        response.write(false, BufferUtil.EMPTY_BUFFER, this);
        watch.start();
    }

    @Override
    public void signal() {
        if (!draining.get() && draining.compareAndSet(false, true)) {
            if (EventLoop.isCurrent()) {
                EventLoop.defer(drainTurn);
            } else {
                handOver();
            }
        }
    }

    /**
     * Adds a message to the write that the current event loop makes after its reads. False on any other thread, while
     * an earlier write is under way, and when the batch is full.
     */
    @Override
    public boolean takeDirectly(Envelope envelope) {
        if (!Thread.currentThread().equals(collector)) {
            if (!EventLoop.isCurrent() || !draining.compareAndSet(false, true)) {
                return false;
            }
            EventLoop.defer(drainTurn);
            collector = Thread.currentThread();
            collectedBytes = 0;
        }
        if (collectedBytes >= batch.capacity() || closed.get()) {
            return false;
        }
        batch.add(envelope);
        batchMessages++;
        collectedBytes += NodeFrames.size(envelope);
        return true;
    }

    private void handOver() {
        try {
            executor.execute(drainAll);
        } catch (RuntimeException | Error e) {
            abort(e);
        }
    }

    /**
     * Ends the response. If the client does not read what is being written, closes the connection instead. Any thread.
     */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            if (write.get() == Write.IN_FLIGHT) {
                connection.close();
            }
            signal();
        }
    }

    /** Whether all messages that were taken from the inbox have been written. */
    boolean isIdle() {
        return !draining.get();
    }

    /**
     * Writes what waits. The caller owns the token. Afterwards the token is free, or belongs to a write under way or to
     * the executor. After the end of the response it is never free again.
     */
    private void drain(int writes) {
        collector = null;
        try {
            writeAll(writes);
        } catch (IOException | RuntimeException | Error e) {
            // Otherwise the token would never be free again, and this thread may be one that brings messages.
            abort(e);
        }
    }

    private void writeAll(int writes) throws IOException {
        int left = writes;
        do {
            while (true) {
                if (left-- == 0 || (isSnapshotNext() && EventLoop.isCurrent())) {
                    executor.execute(drainAll);
                    return;
                }
                ByteBuffer piece = nextPiece();
                if (piece == null) {
                    break;
                }
                if (!write(piece)) {
                    return;
                }
            }
            if (closed.get()) {
                finish();
                return;
            }
            draining.set(false);
        } while ((closed.get() || inbox.hasWorkFor(this)) && draining.compareAndSet(false, true));
    }

    private boolean isSnapshotNext() {
        return snapshot != null || inbox.hasSnapshotFor(this);
    }

    /** Returns the next piece to write, or null if there is none. Batches and snapshots alternate. */
    private @Nullable ByteBuffer nextPiece() throws IOException {
        if (broken) {
            return null;
        }
        SnapshotWrite current = snapshot;
        if (current != null) {
            ByteBuffer piece = current.encoder.next();
            if (piece != null) {
                broken = closed.get();
                return broken ? null : piece;
            }
            snapshot = null;
            current.received.succeed();
            return nextBatch();
        }
        ByteBuffer piece = batch.next();
        if (piece != null) {
            return piece;
        }
        batch.clear();
        batchMessages = 0;
        if (!closed.get() && !EventLoop.isCurrent() && startSnapshot()) {
            return nextPiece();
        }
        return nextBatch();
    }

    private boolean startSnapshot() throws IOException {
        ReceivedSnapshot next = inbox.takeSnapshot(this);
        if (next == null) {
            return false;
        }
        try {
            snapshot = new SnapshotWrite(next, batch.encode(next));
            return true;
        } catch (IOException | RuntimeException | Error e) {
            inbox.recordRejectedSnapshot();
            next.fail(e);
            throw e;
        }
    }

    private @Nullable ByteBuffer nextBatch() {
        if (snapshotsOnly || closed.get()) {
            return null;
        }
        batchMessages = inbox.take(batch);
        return batch.next();
    }

    /** Writes a piece. Returns false if the write is still under way; its completion then owns the token. */
    private boolean write(ByteBuffer piece) {
        write.set(Write.STARTED);
        response.write(false, piece, this);
        if (!write.compareAndSet(Write.STARTED, Write.IN_FLIGHT)) {
            return true;
        }
        if (closed.get()) {
            connection.close();
        }
        return false;
    }

    @Override
    public void succeeded() {
        completed();
    }

    @Override
    public void failed(Throwable cause) {
        broken = true;
        closed.set(true);
        LOG.debug("the reader at {} went away", address, cause);
        completed();
    }

    private void completed() {
        if (!write.compareAndSet(Write.STARTED, Write.COMPLETED)) {
            write.set(Write.NONE);
            drain(WRITES_PER_TURN);
        }
    }

    /** Ends the response in the middle, because this member failed, such as for lack of memory. The caller owns the token. */
    private void abort(Throwable cause) {
        error = cause;
        broken = true;
        closed.set(true);
        connection.close();
        finish();
    }

    private void finish() {
        hungUp.accept(this);
        if (broken) {
            connection.close();
            inbox.recordInDoubt(snapshot == null ? batchMessages : 1);
        }
        if (snapshot != null) {
            snapshot.received.fail(NodeCounters.detached());
        }
        watch.stop();
        Throwable cause = error;
        if (cause == null) {
            exchange.succeeded();
            LOG.debug("reader at {} {}", address, broken ? "went away" : "ended");
        } else {
            exchange.failed(cause);
            // The guard of all requests has logged an Error, with its trace.
            LOG.atWarn()
                    .setCause(cause instanceof Error ? null : cause)
                    .log("reader at {} cannot be served: {}", address, Failures.brief(cause));
        }
    }

    @Override
    public InvocationType getInvocationType() {
        return InvocationType.NON_BLOCKING;
    }
}
