package dev.rafthttp.relay.proxy;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.RelayHooks.StreamRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes the two streams of a {@link Link} together, so that the link behaves like a direct connection.
 * Messages arrive on the <em>source</em> and leave on the <em>sink</em>.
 *
 * <p>In etcd's dialect the reader dials, so the source opens only while a reader is waiting or the sink is open. A
 * waiting reader is accepted once the source is open.
 *
 * <p>A stream that closes gracefully does not close the other stream, so each stream can switch
 * certificates without losing messages (ADR 6).
 *
 * <p>Thread-safe. All state changes run on a {@link Mailbox}.
 */
final class Coupling {
    /**
     * How long an open stream may wait for the other stream to open. WIRE: etcd closes a silent stream after the same
     * time.
     */
    private static final Duration HALF_OPEN_TIMEOUT = Duration.ofSeconds(5);

    private final Link link;
    private final Streams streams;
    private final Scheduler scheduler;
    private final Listener listener;
    private final Mailbox mailbox;

    private Source source = Source.CLOSED;
    private Sink sink = Sink.CLOSED;
    private volatile Status status = Status.DETACHED;

    /** The reader's pending stream request, or null once it has been accepted or rejected. */
    private @Nullable StreamRequest reader;

    private @Nullable CompletableFuture<Void> readable;
    private @Nullable Cancellable halfOpenTimer;

    private enum Source {
        CLOSED,
        /** The stream has been dialed, or has been accepted and is waiting for its first byte. */
        OPENING,
        OPEN,
        REOPENING,
        /** A close was requested. The next source cannot open until the transport confirms the close. */
        CLOSING
    }

    private enum Sink {
        CLOSED,
        OPEN,
        REOPENING
    }

    private enum Status {
        DETACHED,
        ATTACHED,
        REMOVED
    }

    /** Controls the streams of the link. Must not block. */
    interface Streams {
        /** Dials the source once. Returns false if the other relay dials the source instead. */
        boolean dialSource();

        void closeSource(Throwable cause);

        void closeSink(Throwable cause);
    }

    /** Notified, in order, when the link starts and stops carrying messages. Must not block. */
    interface Listener {
        void attached(Link link);

        void detached(Link link, Throwable cause);
    }

    Coupling(Link link, Streams streams, Scheduler scheduler, Listener listener) {
        this.link = link;
        this.streams = streams;
        this.scheduler = scheduler;
        this.listener = listener;
        this.mailbox = new Mailbox(task -> scheduler.schedule(task, 0));
    }

    boolean isAttached() {
        return status == Status.ATTACHED;
    }

    /**
     * Returns a stage that completes when both streams are open. The source must not be read earlier, because its
     * messages would have no route.
     */
    CompletionStage<Void> whenAttached() {
        CompletableFuture<Void> attached = new CompletableFuture<>();
        post(() -> readable = attached);
        return attached;
    }

    void onSinkRequested(StreamRequest request) {
        post(() -> {
            reject(PeerException.canceled("replaced by a newer request for the same stream"));
            if (status == Status.REMOVED) {
                request.reject(ErrorResponses.forStream(removed()));
            } else if (sink == Sink.REOPENING) {
                request.accept();
            } else {
                reader = request;
                if (hasSource()) {
                    closeBoth(PeerException.canceled("stream " + link + " closed: the reader requested a new stream"));
                }
            }
        });
    }

    void onSinkOpened() {
        post(() -> sink = Sink.OPEN);
    }

    /** Called when the sink closes or cannot be dialed. */
    void onSinkClosed(Throwable cause) {
        post(() -> {
            if (FailureReason.GRACEFUL_CLOSE.matches(cause) && isAttached()) {
                sink = Sink.REOPENING;
            } else if (sink != Sink.CLOSED) {
                // If the sink were already CLOSED, the event would refer to an earlier sink and would have to be
                // ignored.
                sink = Sink.CLOSED;
                closeSource(asFailure(cause));
            }
        });
    }

    /** Accepts the source that another relay offers, or rejects it with {@code rejection} if it is not needed. */
    void onSourceOffered(StreamRequest offer, RaftTransportException rejection) {
        post(() -> {
            if (source == Source.REOPENING) {
                offer.accept();
            } else if (needsSource()) {
                source = Source.OPENING;
                offer.accept();
            } else {
                offer.reject(ErrorResponses.forStream(rejection));
                if (source != Source.CLOSED) {
                    // The other relay detected the failure of the previous stream before this relay did.
                    closeBoth(PeerException.canceled("stream " + link + " closed: the writer offered a new stream"));
                }
            }
        });
    }

    void onSourceOpened() {
        post(() -> {
            if (source == Source.REOPENING || (source == Source.OPENING && hasDemand())) {
                source = Source.OPEN;
                StreamRequest waiting = reader;
                reader = null;
                if (waiting != null) {
                    waiting.accept();
                }
            } else if (source == Source.OPEN) {
                // The previous source failed while it was being replaced, and its close event has not arrived yet.
                closeBoth(notReopened());
            } else {
                closeSource(PeerException.canceled("no reader is waiting for " + link));
            }
        });
    }

    /** Forwards the writer's rejection to the reader. */
    void onSourceDialFailed(RaftTransportException cause) {
        post(() -> {
            if (source == Source.OPENING) {
                reject(cause);
            }
            sourceLost(cause);
        });
    }

    void onSourceClosed(Throwable cause) {
        post(() -> {
            if (FailureReason.GRACEFUL_CLOSE.matches(cause) && isAttached()) {
                source = Source.REOPENING;
            } else {
                sourceLost(asFailure(cause));
            }
        });
    }

    /** Rejects the waiting reader, if there is one. */
    void rejectReader(RaftTransportException cause) {
        post(() -> reject(cause));
    }

    /**
     * Closes the sink unless it is carrying messages. An in-flight dial of the source is not aborted, because etcd
     * would log the aborted request.
     */
    void closeIdleSink(Throwable cause) {
        post(() -> {
            if (!hasSource()) {
                closeSink(cause);
            }
        });
    }

    /** Shuts down the coupling after one of its members is removed. The streams close with that member's proxy. */
    void remove() {
        post(() -> {
            detach(removed());
            status = Status.REMOVED;
            reject(removed());
        });
    }

    private void post(Runnable event) {
        mailbox.execute(() -> {
            event.run();
            advance();
        });
    }

    /** Performs the transitions that the current state allows. Runs after every event. */
    private void advance() {
        mailbox.assertCurrent();
        if (needsSource() && streams.dialSource()) {
            source = Source.OPENING;
        }
        if (status == Status.DETACHED && source == Source.OPEN && sink == Sink.OPEN) {
            status = Status.ATTACHED;
            listener.attached(link);
        }
        if (isAttached() && readable != null) {
            readable.complete(null);
            readable = null;
        }
        if (isHalfOpen() && halfOpenTimer == null) {
            halfOpenTimer = scheduler.schedule(() -> post(this::closeIfHalfOpen), HALF_OPEN_TIMEOUT.toNanos());
        } else if (!isHalfOpen() && halfOpenTimer != null) {
            halfOpenTimer.cancel();
            halfOpenTimer = null;
        }
    }

    private boolean hasDemand() {
        return status != Status.REMOVED && (reader != null || sink != Sink.CLOSED);
    }

    private boolean needsSource() {
        return source == Source.CLOSED && hasDemand();
    }

    private boolean hasSource() {
        return source == Source.OPEN || source == Source.REOPENING;
    }

    private boolean isHalfOpen() {
        return status != Status.REMOVED && hasSource() && (source != Source.OPEN || sink != Sink.OPEN);
    }

    private void closeIfHalfOpen() {
        mailbox.assertCurrent();
        if (isHalfOpen()) {
            closeBoth(PeerException.unreachable("timed out waiting for stream " + link + " to open"));
        }
    }

    private void sourceLost(Throwable cause) {
        mailbox.assertCurrent();
        if (hasSource() || source == Source.OPENING) {
            detach(cause);
            // Include the writer's ID in the exception, because the sink's log messages mention only the reader.
            closeSink(PeerException.unreachable(
                    "stream from member " + link.from() + " closed: " + cause.getMessage(), cause));
        }
        source = Source.CLOSED;
    }

    private void closeBoth(Throwable cause) {
        mailbox.assertCurrent();
        closeSink(cause);
        closeSource(cause);
    }

    private void closeSink(Throwable cause) {
        detach(cause);
        sink = Sink.CLOSED;
        streams.closeSink(cause);
    }

    private void closeSource(Throwable cause) {
        detach(cause);
        // Skip the CLOSING state if the source is reopening, because there may be no open stream that would report the
        // close.
        source = source == Source.CLOSED || source == Source.REOPENING ? Source.CLOSED : Source.CLOSING;
        streams.closeSource(cause);
    }

    private void detach(Throwable cause) {
        if (isAttached()) {
            status = Status.DETACHED;
            listener.detached(link, cause);
        }
    }

    private void reject(RaftTransportException cause) {
        mailbox.assertCurrent();
        StreamRequest waiting = reader;
        reader = null;
        if (waiting != null) {
            waiting.reject(ErrorResponses.forStream(cause));
        }
    }

    /** Converts a graceful close into a failure, so that the other stream does not wait for a replacement. */
    private Throwable asFailure(Throwable cause) {
        return FailureReason.GRACEFUL_CLOSE.matches(cause) ? notReopened() : cause;
    }

    private PeerException notReopened() {
        return PeerException.unreachable("failed to reopen stream " + link);
    }

    private PeerException removed() {
        return PeerException.canceled("link " + link + " closed: one of its members has been removed");
    }
}
