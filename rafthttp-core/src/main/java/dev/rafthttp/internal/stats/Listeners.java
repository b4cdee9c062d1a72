package dev.rafthttp.internal.stats;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Dispatches events to a transport's listeners, and isolates the transport from their exceptions. Thread-safe. */
public final class Listeners {

    private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

    private final List<TransportListener> all;
    private final LogLimiter log;

    public Listeners(List<? extends TransportListener> all, Clock clock) {
        this.all = List.copyOf(all);
        this.log = new LogLimiter(clock::nanoTime);
    }

    /** Collects the per-peer listeners for a peer. */
    OfPeer forPeer(MemberId id) {
        List<PeerListener> found = new ArrayList<>();
        all.forEach(
                each -> guarded(() -> found.add(Objects.requireNonNull(each.forPeer(id), "forPeer returned null"))));
        return new OfPeer(found.toArray(PeerListener[]::new));
    }

    /** Reports a dropped message whose destination is not a peer. */
    public void droppedForUnknown(MemberId id, long group, MessageType type) {
        Lane lane = group == Envelope.NO_GROUP ? Lane.of(type) : Lane.inGroup(type);
        all.forEach(each -> guarded(
                () -> each.forUnknown(id).dropped(Direction.OUTBOUND, lane, group, type, DropReason.UNKNOWN_PEER)));
    }

    private void guarded(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | Error e) {
            failed(e);
        }
    }

    private void failed(Throwable failure) {
        log.log(LOG, Level.ERROR, "listener threw an exception", failure);
    }

    /** The listeners of one peer. */
    final class OfPeer {

        private final PeerListener[] listeners;

        private OfPeer(PeerListener[] listeners) {
            this.listeners = listeners;
        }

        void dispatch(Consumer<PeerListener> event) {
            for (PeerListener each : listeners) {
                guarded(() -> event.accept(each));
            }
        }

        /**
         * Dispatches a sent or received event. This method is called on the message path, so it avoids allocating a
         * lambda.
         */
        void dispatchMessages(Direction direction, Lane lane, MessageType type, int messages, long bytes) {
            for (PeerListener each : listeners) {
                try {
                    if (direction == Direction.OUTBOUND) {
                        each.sent(lane, type, messages, bytes);
                    } else {
                        each.received(lane, type, messages, bytes);
                    }
                } catch (RuntimeException | Error e) {
                    failed(e);
                }
            }
        }
    }
}
