package dev.rafthttp.internal.events;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Combines a transport's listeners into one, and isolates the transport from their exceptions. Thread-safe. */
public final class Listeners implements TransportListener {
    private final List<TransportListener> all;
    private final RateLimitedLogger log;
    private final @Nullable MessageObserver observer;

    public Listeners(List<? extends TransportListener> all, Clock clock) {
        this.all = List.copyOf(all);
        this.log = new RateLimitedLogger(Listeners.class, clock::nanoTime);
        this.observer = all.stream()
                .filter(MessageObserver.class::isInstance)
                .map(MessageObserver.class::cast)
                .findAny()
                .orElse(null);
    }

    /** Shows an outbound message to the {@link MessageObserver}, if there is one. */
    public void observeSent(Envelope envelope) {
        if (observer != null) {
            observer.sent(envelope);
        }
    }

    /** Shows an inbound message to the {@link MessageObserver}, if there is one. */
    public void observeReceived(Envelope envelope) {
        if (observer != null) {
            observer.received(envelope);
        }
    }

    @Override
    public Runnable onStart(Supplier<TransportStatus> status) {
        List<Runnable> onClose = new ArrayList<>();
        for (TransportListener each : all) {
            isolate(() -> onClose.add(Objects.requireNonNull(each.onStart(status), "onStart returned null")));
        }
        return () -> onClose.forEach(this::isolate);
    }

    @Override
    public InternalListener forPeer(MemberId id) {
        return new Combined(each -> each.forPeer(id));
    }

    @Override
    public PeerListener forUnknown(MemberId id) {
        return new Combined(each -> each.forUnknown(id));
    }

    private void isolate(Runnable call) {
        boolean wasInterrupted = Interrupts.isSet();
        try {
            call.run();
        } catch (Throwable e) {
            failed(e);
        } finally {
            Interrupts.restore(wasInterrupted);
        }
    }

    private void failed(Throwable failure) {
        Interrupts.setIfThrown(failure);
        log.error("listener threw an exception", failure);
    }

    private final class Combined implements InternalListener {
        private final PeerListener[] listeners;

        Combined(Function<TransportListener, PeerListener> factory) {
            List<PeerListener> found = new ArrayList<>();
            for (TransportListener each : all) {
                isolate(() -> found.add(Objects.requireNonNull(factory.apply(each), "the peer's listener is null")));
            }
            listeners = found.toArray(PeerListener[]::new);
        }

        @Override
        public void onEvent(PeerEvent event) {
            for (PeerListener each : listeners) {
                isolate(() -> each.onEvent(event));
            }
        }

        @Override
        public void onEvent(InternalEvent event) {
            for (PeerListener each : listeners) {
                if (each instanceof InternalListener internal) {
                    isolate(() -> internal.onEvent(event));
                }
            }
        }

        // The next two methods do not call isolate, which would allocate a lambda on the message path.

        @Override
        public void sent(Lane lane, MessageType type, int messages, long bytes) {
            for (PeerListener each : listeners) {
                boolean wasInterrupted = Interrupts.isSet();
                try {
                    each.sent(lane, type, messages, bytes);
                } catch (Throwable e) {
                    failed(e);
                } finally {
                    Interrupts.restore(wasInterrupted);
                }
            }
        }

        @Override
        public void received(Lane lane, MessageType type, int messages, long bytes) {
            for (PeerListener each : listeners) {
                boolean wasInterrupted = Interrupts.isSet();
                try {
                    each.received(lane, type, messages, bytes);
                } catch (Throwable e) {
                    failed(e);
                } finally {
                    Interrupts.restore(wasInterrupted);
                }
            }
        }
    }
}
