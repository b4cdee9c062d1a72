package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.peer.Connector.Certificates;
import dev.rafthttp.internal.util.Mailbox;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A single dial attempt and the resulting stream. The peer's mailbox owns the state and runs all events and timers.
 * Events are discarded once the dial has ended.
 */
final class Dial {
    enum State {
        DIALING,
        OPEN,
        /** The stream is open, and this member is checking whether the peer would accept a replacement. */
        RENEWING,
        /** Closing gracefully. */
        FINISHING,
        /** Closed by this member. */
        ABORTED,
        ENDED
    }

    final URI url;
    final boolean isBatched;
    final long startNanos;

    /** Completes when the lane's previous stream has ended and this stream may be read. */
    final CompletableFuture<Void> turn = new CompletableFuture<>();

    final CompletableFuture<Void> ended = new CompletableFuture<>();

    State state = State.DIALING;
    long openedNanos;
    /** The names that the peer's certificate was checked against. */
    List<String> peerNames = List.of();

    @Nullable Certificates certificates;

    @Nullable DialedStream stream;

    /**
     * The dial that replaces this one; used only in etcd's dialect. Volatile because the stream's reading thread also
     * accesses it.
     */
    volatile @Nullable Dial successor;

    private final Scheduler scheduler;
    private final Mailbox mailbox;
    private final Map<Runnable, Cancellable> timers = new LinkedHashMap<>();

    Dial(URI url, boolean isBatched, Scheduler scheduler, Mailbox mailbox) {
        this.url = url;
        this.isBatched = isBatched;
        this.scheduler = scheduler;
        this.mailbox = mailbox;
        this.startNanos = scheduler.nanoTime();
        this.openedNanos = startNanos;
    }

    boolean isProxied() {
        return stream != null && stream.isProxied();
    }

    void post(Runnable event) {
        mailbox.execute(() -> {
            if (state != State.ENDED) {
                event.run();
            }
        });
    }

    void schedule(long delayNanos, Runnable event) {
        timers.put(
                event,
                scheduler.schedule(
                        () -> post(() -> {
                            timers.remove(event);
                            event.run();
                        }),
                        delayNanos));
    }

    /** Closes a push stream without losing messages. */
    void finish() {
        if (stream != null && (state == State.OPEN || state == State.RENEWING)) {
            state = State.FINISHING;
            stream.finish();
        }
    }

    void abort(Throwable cause) {
        if (stream != null && state != State.ENDED) {
            state = State.ABORTED;
            stream.close(cause);
        }
    }

    /**
     * Marks the dial as ended and then calls {@code event} with the dial's previous state. Both steps run in the
     * mailbox.
     */
    void end(Consumer<State> event) {
        post(() -> {
            State last = state;
            state = State.ENDED;
            timers.values().forEach(Cancellable::cancel);
            ended.complete(null);
            event.accept(last);
        });
    }
}
