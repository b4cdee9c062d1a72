package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles the posts of a {@code BatchSender} into a stream. Buffers at most one batch.
 *
 * <p>The response to a post is sent once Raft has accepted every message that has been fully received so far. Under
 * backpressure, the response is sent earlier, so that neither the sender nor a proxy times out.
 *
 * <p>Thread-safe. A dedicated mailbox owns the state. The mailbox runs on the executor, because processing a batch may
 * involve parsing a large message.
 */
public final class BatchReceiver {

    private static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0);

    /** Responds to one post. Called once, in the mailbox. */
    public interface Responder {

        void respond(Batch.Response response);

        void reject(RejectionReason rejection, String reason);
    }

    private final Scheduler scheduler;
    private final long holdNanos;
    private final Mailbox mailbox;
    private final StreamReceiver receiver;
    private final Extensions extensions;

    /** Number of stream bytes received. */
    private long offset;

    private final MemoryBudget memory;

    /** The part of the batch that has not been decoded yet. This buffer is charged to the memory budget. */
    private ByteBuffer unread = NO_BYTES;

    /** Whether the stream receiver has paused with unconsumed input. */
    private boolean paused;

    private @Nullable Throwable closeCause;
    private @Nullable Responder waiting;
    private Cancellable deadline = Cancellable.NONE;

    BatchReceiver(PeerEnvironment environment, Extensions extensions, Function<InboundStream, StreamReceiver> accept) {
        this.extensions = extensions;
        this.memory = environment.memory();

        this.scheduler = environment.scheduler();
        this.holdNanos = environment.config().timers().ackIdleInterval().toNanos();
        this.mailbox = new Mailbox(environment.executor());
        // The lane may close the stream while it accepts it, before the receiver has been assigned.
        CompletableFuture<Void> assigned = new CompletableFuture<>();
        this.receiver = accept.apply(new InboundStream() {
            @Override
            public void close(Throwable cause) {
                assigned.thenRun(() -> mailbox.executeLater(() -> closed(cause)));
            }

            @Override
            public void resume() {
                mailbox.executeLater(BatchReceiver.this::readIfPaused);
            }
        });
        assigned.complete(null);
    }

    /** Returns the extensions that were negotiated for the stream. */
    public Extensions extensions() {
        return extensions;
    }

    boolean isClosed() {
        return receiver.isClosed();
    }

    /** Receives a batch, which may overlap earlier ones. */
    public void receive(Batch batch, Responder responder) {
        mailbox.executeLater(() -> onBatch(batch, responder));
    }

    private void onBatch(Batch batch, Responder responder) {
        mailbox.assertCurrent();
        // An earlier post may still be waiting for a response. The sender has abandoned that post, so complete it now.
        respond();
        long end = batch.offset() + batch.body().remaining();
        boolean isLast = batch.position() == Batch.Position.LAST;
        if (closeCause != null && !(isLast && FailureReason.GRACEFUL_CLOSE.matches(closeCause))) {
            responder.reject(RejectionReason.UNKNOWN_STREAM, "stream closed: " + closeCause.getMessage());
        } else if (batch.offset() > offset || (paused && (end > offset || isLast)) || (isLast && end != offset)) {
            responder.reject(
                    RejectionReason.OFFSET_MISMATCH,
                    "received bytes " + batch.offset() + " to " + end + ", but the stream is "
                            + (paused ? "paused " : "") + "at offset " + offset);
        } else {
            waiting = responder;
            if (end > offset) {
                setUnread(batch.body().position(batch.body().limit() - (int) (end - offset)));
                offset = end;
                read();
            } else if (isLast) {
                end();
            }
            respondWhenConsumed();
        }
    }

    private void setUnread(ByteBuffer bytes) {
        mailbox.assertCurrent();
        memory.charge((long) bytes.capacity() - unread.capacity());
        unread = bytes;
    }

    private void readIfPaused() {
        mailbox.assertCurrent();
        if (paused) {
            read();
            if (!paused) {
                respond();
            }
        }
    }

    private void read() {
        try {
            paused = !receiver.receive(unread);
            if (!paused) {
                setUnread(NO_BYTES);
            }
        } catch (Throwable e) {
            fail(e);
        }
    }

    private void end() {
        try {
            receiver.end();
            closeCause = PeerException.gracefulClose();
            receiver.close(closeCause);
        } catch (CorruptFrameException e) {
            fail(e);
        }
    }

    private void fail(Throwable cause) {
        receiver.close(cause);
        closed(cause);
    }

    private void respondWhenConsumed() {
        if (!paused) {
            respond();
        } else if (waiting != null) {
            deadline = scheduler.schedule(() -> mailbox.execute(this::respond), holdNanos);
        }
    }

    private void respond() {
        mailbox.assertCurrent();
        Responder responder = removeWaiting();
        if (responder != null) {
            responder.respond(new Batch.Response(receiver.acknowledgement(), !paused));
        }
    }

    private @Nullable Responder removeWaiting() {
        Responder responder = waiting;
        waiting = null;
        deadline.cancel();
        return responder;
    }

    private void closed(Throwable cause) {
        mailbox.assertCurrent();
        if (closeCause != null) {
            return;
        }
        closeCause = cause;
        paused = false;
        receiver.discardInput();
        setUnread(NO_BYTES);
        Responder responder = removeWaiting();
        if (responder != null) {
            responder.reject(RejectionReason.UNKNOWN_STREAM, "stream closed: " + cause.getMessage());
        }
    }
}
