package dev.rafthttp.relay.proxy;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.error.Reopening;
import dev.rafthttp.internal.relay.StreamCoupler.StreamRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Couples the two halves of a {@link Link}: its messages arrive on the <em>source</em> and leave on the <em>sink</em>.
 * When one half closes, the other is closed too, so that members notice the same as on a direct link.
 *
 * <h2>Which half opens first</h2>
 *
 * The sink, because in etcd's dialect the reader dials: first a reader asks for the messages, then the relay asks for them.
 *
 * <pre>
 *   relay             sink                           source
 *   alone             B asks at A's frontend, waits     dialled then; its response is B's response
 *   beside the reader B asks at A's frontend, waits     the other relay's push is accepted then; its first byte is B's response
 *   beside the writer dialled, again and again       dialled when the sink is open
 * </pre>
 *
 * <p>An accepted sink is attached a moment later, perhaps by another thread. The source is {@linkplain #whenAttached not read}
 * until then, because its messages would have no route.
 *
 * <h2>New certificates</h2>
 *
 * A half that closes with a {@link Reopening} still counts as open for {@link #REOPENING}. So each half gets new
 * certificates by itself, and no message is lost in the other one; docs/adr/0006.
 *
 * <h2>Which thread acts</h2>
 *
 * Events come on any thread, also while another event is handled. They are queued. A thread that finds no other thread handling events
 * handles all that are queued. So the state needs no lock, and no thread waits.
 */
final class Coupling {
    private static final Logger LOG = LoggerFactory.getLogger(Coupling.class);

    /** The pause before a lost or refused sink is dialled again. A member that comes back asks as often. */
    private static final Duration REDIAL = Duration.ofMillis(100);

    /** The same if only the source is missing, perhaps for as long as a member is away. */
    private static final Duration REDIAL_WITHOUT_SOURCE = Duration.ofSeconds(1);

    /** How long a half may take to open again. WIRE: a member needs as long to notice a silent stream. */
    private static final Duration REOPENING = Duration.ofSeconds(5);

    private final Link link;
    private final End source;
    private final End sink;
    private final Timer timer;
    private final Listener listener;
    private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();
    private final AtomicInteger waiting = new AtomicInteger();

    // Owned by the thread that handles events.
    private final List<Runnable> unread = new ArrayList<>();
    private State state = State.IDLE;
    private @Nullable StreamRequest asked;
    private boolean sinkOpen;
    private boolean sinkAwaited;
    private long reopenings;
    private Duration redial = REDIAL;
    private boolean closed;
    private volatile boolean attached;
    private @Nullable Throwable end;

    /** The response to the next offer of a source; null for the usual one. */
    private @Nullable RaftTransportException notice;

    /** The state of the source. */
    private enum State {
        /** There is none. */
        IDLE,
        /** Dialled, or accepted but without a byte yet. */
        OPENING,
        OPEN,
        /** Closed, but it is being opened again. */
        AWAITED,
        /** Told to close, but not closed yet. */
        CLOSING
    }

    /** One half, which the coupling dials and closes. Does not block. */
    interface End {
        /** Whether the relay dials it, and not another process. */
        boolean isDialled();

        /** Dials it, once. */
        void dial();

        /** Closes it, if it is open. */
        void close(Throwable cause);
    }

    /** Calls back later, on a thread of its own. */
    @FunctionalInterface
    interface Timer {
        void after(Duration pause, Runnable task);
    }

    /** Is told when messages can pass, and when they no longer can; in order, and must not block. */
    interface Listener {
        /** Both halves are open. */
        void attached(Link link);

        /** One of the halves has closed, and the other one is closed for it. */
        void detached(Link link, Throwable cause);
    }

    Coupling(Link link, End source, End sink, Timer timer, Listener listener) {
        this.link = link;
        this.source = source;
        this.sink = sink;
        this.timer = timer;
        this.listener = listener;
    }

    /** Whether both halves are open. Any thread. */
    boolean isAttached() {
        return attached;
    }

    /** Begins to dial the sink, if the relay dials it. Call once. */
    void start() {
        if (sink.isDialled()) {
            act(sink::dial);
        }
    }

    /** One of the members is gone: nothing is dialled any more. Its streams end with its proxy. */
    void close() {
        act(() -> {
            PeerUnreachableException removed =
                    new PeerUnreachableException("a member of " + link + " has been removed");
            closed = true;
            ends(removed);
            refuseAsked(removed);
        });
    }

    /**
     * Closes a sink that the relay has dialled, and dials it again. Does nothing to a sink that the reader dials, or while
     * messages pass. The source may be being dialled, and goes on: etcd complains of a dial that is given up.
     */
    void dialSinkAgain(RaftTransportException cause) {
        act(() -> {
            if (sink.isDialled() && !hasSource()) {
                ends(cause);
                closeSink(cause);
            }
        });
    }

    /** The reader asks for the messages. */
    void sinkAsked(StreamRequest request) {
        act(() -> {
            refuseAsked(new PeerUnreachableException("replaced by a newer request for the same stream"));
            if (closed || sink.isDialled()) {
                request.refuse(new PeerUnreachableException("this relay does not wait for requests for " + link));
                return;
            }
            if (sinkAwaited) {
                request.accept();
                return;
            }
            asked = request;
            if (hasSource()) {
                closeBoth(new PeerUnreachableException("the reader of " + link + " has asked for a newer stream"));
            }
            dialIfWanted();
        });
    }

    /** The other relay, beside the writer, offers the messages. */
    void sourceAsked(StreamRequest request) {
        act(() -> {
            RaftTransportException told = notice;
            notice = null;
            if (told != null && state == State.IDLE && asked == null) {
                request.refuse(told);
                return;
            }
            if (state == State.AWAITED && !source.isDialled()) {
                state = State.OPEN;
                request.accept();
                return;
            }
            if (state == State.IDLE && asked != null && !source.isDialled()) {
                state = State.OPENING;
                request.accept();
                return;
            }
            request.refuse(new PeerUnreachableException("nobody asks for " + link));
            if (state != State.IDLE && !source.isDialled()) {
                // The other relay has noticed before this one that the old stream is lost.
                closeBoth(new PeerUnreachableException("the writer of " + link + " offers a newer stream"));
            }
        });
    }

    /** The sink is open. */
    void sinkOpened() {
        act(() -> {
            sinkOpen = true;
            sinkAwaited = false;
            dialIfWanted();
        });
    }

    /** The sink, which the relay dialled, has not been accepted. */
    void sinkRefused() {
        act(() -> {
            if (sinkAwaited) {
                sinkIsOver(notReopened());
            }
            redialSink();
        });
    }

    /** The sink is closed. */
    void sinkClosed(Throwable cause) {
        act(() -> {
            if (cause instanceof Reopening && attached) {
                sinkAwaited = true;
                limitReopening();
                if (sink.isDialled()) {
                    sink.dial();
                }
                return;
            }
            // If the sink is not open, this side has closed it, and a newer one may be on its way.
            if (sinkOpen) {
                sinkIsOver(asFailure(cause));
            }
            redialSink();
        });
    }

    /** The source is open. */
    void sourceOpened() {
        act(() -> {
            if (state == State.OPEN && source.isDialled()) {
                // The stream before this one has broken while it was renewed, and its end is still to be told.
                closeBoth(notReopened());
                return;
            }
            if (hasSource()) {
                state = State.OPEN;
                return;
            }
            StreamRequest request = asked;
            if (state != State.OPENING || (request == null && !sinkOpen)) {
                closeSource(new PeerUnreachableException("nobody asks for " + link + " any more"));
                return;
            }
            state = State.OPEN;
            redial = REDIAL;
            if (request != null) {
                asked = null;
                request.accept();
            }
        });
    }

    /** Completes when both halves are open. If the sink does not open in time, the source is closed instead. */
    CompletionStage<Void> whenAttached() {
        CompletableFuture<Void> readable = new CompletableFuture<>();
        Runnable reader = () -> readable.complete(null);
        act(() -> {
            unread.add(reader);
            if (!attached) {
                timer.after(REOPENING, () -> act(() -> giveUpOnSink(reader)));
            }
        });
        return readable;
    }

    private void giveUpOnSink(Runnable reader) {
        if (unread.remove(reader) && state == State.OPEN) {
            closeBoth(new PeerUnreachableException("the stream to the reader of " + link + " has not opened"));
        }
    }

    /** The source, which the relay dialled, has not been accepted. */
    void sourceRefused(RaftTransportException cause) {
        act(() -> {
            if (state == State.OPENING) {
                redial = REDIAL_WITHOUT_SOURCE;
                refuseAsked(cause);
            }
            sourceIsOver(cause);
        });
    }

    /** The source is closed. */
    void sourceClosed(Throwable cause) {
        act(() -> {
            if (cause instanceof Reopening && attached) {
                state = State.AWAITED;
                limitReopening();
            } else {
                sourceIsOver(asFailure(cause));
            }
        });
    }

    /** Tells a waiting reader why it gets no stream. */
    void refuse(RaftTransportException cause) {
        act(() -> refuseAsked(cause));
    }

    /** Refuses the next offer of the other relay with this cause, if it comes soon and the reader does not ask for it. */
    @SuppressWarnings("ReferenceEquality") // a later notice has its own timer
    void refuseNextSource(RaftTransportException cause) {
        act(() -> {
            notice = cause;
            timer.after(REOPENING, () -> act(() -> notice = notice == cause ? null : notice));
        });
    }

    private boolean hasSource() {
        return state == State.OPEN || state == State.AWAITED;
    }

    private void limitReopening() {
        long number = ++reopenings;
        timer.after(REOPENING, () -> act(() -> giveUp(number)));
    }

    private void giveUp(long reopening) {
        if (attached && reopening == reopenings && (sinkAwaited || state == State.AWAITED)) {
            closeBoth(notReopened());
        }
    }

    /** Why the other half is closed. That is never opened again by itself. */
    private Throwable asFailure(Throwable cause) {
        return cause instanceof Reopening ? notReopened() : cause;
    }

    private PeerUnreachableException notReopened() {
        return new PeerUnreachableException("a half of " + link + " has ended, and was not opened again");
    }

    private void sinkIsOver(Throwable cause) {
        sinkOpen = false;
        sinkAwaited = false;
        ends(cause);
        closeSource(cause);
    }

    private void sourceIsOver(Throwable cause) {
        if (hasSource() || state == State.OPENING) {
            LOG.debug("the source of {} is closed: {}", link, cause.getMessage());
            ends(cause);
            // The sink's own messages name only the reader, which is not the one that has failed.
            closeSink(new PeerUnreachableException(
                    "its source, the stream from member " + link.from() + ", has ended: " + cause.getMessage(), cause));
        }
        state = State.IDLE;
        dialIfWanted();
    }

    private void closeBoth(Throwable cause) {
        ends(cause);
        closeSink(cause);
        closeSource(cause);
    }

    private void closeSink(Throwable cause) {
        sinkOpen = false;
        sinkAwaited = false;
        sink.close(cause);
    }

    private void closeSource(Throwable cause) {
        if (state == State.OPENING || state == State.OPEN) {
            state = State.CLOSING;
        } else if (state == State.AWAITED) {
            // There may be no stream whose end would be told.
            state = State.IDLE;
        }
        source.close(cause);
    }

    private void redialSink() {
        if (sink.isDialled() && !closed) {
            timer.after(
                    redial,
                    () -> act(() -> {
                        if (!closed) {
                            sink.dial();
                        }
                    }));
        }
    }

    private void dialIfWanted() {
        if (!closed && state == State.IDLE && source.isDialled() && (asked != null || sinkOpen)) {
            state = State.OPENING;
            source.dial();
        }
    }

    private void refuseAsked(RaftTransportException cause) {
        StreamRequest request = asked;
        if (request != null) {
            asked = null;
            request.refuse(cause);
        }
    }

    /** Keeps the first cause, which is the one that the members notice. */
    private void ends(Throwable cause) {
        if (end == null) {
            end = cause;
        }
    }

    private void tellListener() {
        boolean isAttached = !closed && sinkOpen && hasSource();
        if (isAttached && !attached) {
            end = null;
            attached = true;
            listener.attached(link);
        } else if (!isAttached && attached) {
            Throwable cause = end;
            attached = false;
            listener.detached(link, cause == null ? new PeerUnreachableException("closed") : cause);
        }
        while (attached && !unread.isEmpty()) {
            unread.remove(0).run();
        }
    }

    private void act(Runnable event) {
        events.add(event);
        if (waiting.getAndIncrement() != 0) {
            return;
        }
        do {
            Runnable next = events.remove();
            try {
                next.run();
                tellListener();
            } catch (RuntimeException | Error e) {
                // If an error left this method, no thread would ever handle an event of this link again.
                LOG.error("an event of {} failed; its streams may stay closed until they are asked for again", link, e);
            }
        } while (waiting.decrementAndGet() != 0);
    }

    @Override
    public String toString() {
        // For people only: the state may change while it is read.
        return "coupling of " + link + ", source " + state + ", sink " + (sinkOpen ? "open" : "not open")
                + (closed ? ", closed" : "");
    }
}
