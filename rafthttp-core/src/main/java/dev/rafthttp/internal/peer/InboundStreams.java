package dev.rafthttp.internal.peer;

import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.spi.StreamType;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The streams that a peer writes: for each lane, the stream that is open, and the turn that all its streams share. Any
 * thread.
 */
public final class InboundStreams {
    private final Map<StreamType, Inbound> lanes =
            Map.of(StreamType.MSGAPP, new Inbound(), StreamType.MESSAGE, new Inbound());

    private static final class Inbound {
        private final AtomicReference<@Nullable StreamReceiver> open = new AtomicReference<>();
        private final DeliveryPermit turn = new DeliveryPermit();
    }

    /** The turn of a lane's streams to give messages to Raft. */
    DeliveryPermit turn(StreamType type) {
        return inbound(type).turn;
    }

    /** Takes a new stream, and closes the one that its lane had. */
    public void opened(StreamReceiver receiver) {
        StreamReceiver old = inbound(receiver.type()).open.getAndSet(receiver);
        if (old != null) {
            old.close(new PeerUnreachableException("replaced by a newer stream of the same kind"));
        }
    }

    /** Forgets a stream that has closed. */
    void closed(StreamReceiver receiver) {
        inbound(receiver.type()).open.compareAndSet(receiver, null);
    }

    public boolean isOpen(StreamType type) {
        return inbound(type).open.get() != null;
    }

    /** Whether a lane has an open stream that has brought something, and has not been silent for this long since. */
    public boolean isAlive(StreamType type, long nowNanos, long silenceNanos) {
        StreamReceiver receiver = inbound(type).open.get();
        return receiver != null && receiver.isAlive(nowNanos, silenceNanos);
    }

    /** Closes the stream of a lane, if there is one. */
    public void close(StreamType type, Throwable cause) {
        StreamReceiver receiver = inbound(type).open.get();
        if (receiver != null) {
            receiver.close(cause);
        }
    }

    /** Closes all streams. */
    public void close(Throwable cause) {
        lanes.keySet().forEach(type -> close(type, cause));
    }

    /** Closes the streams that have been silent for too long. To be called several times within that duration. */
    public void tick(long nowNanos) {
        for (Inbound inbound : lanes.values()) {
            StreamReceiver receiver = inbound.open.get();
            if (receiver != null) {
                receiver.tick(nowNanos);
            }
        }
    }

    /** For how many nanoseconds the streams need no {@link #tick}; 0 or less if they do. */
    public long restNanos(long nowNanos) {
        long rest = Long.MAX_VALUE;
        for (Inbound inbound : lanes.values()) {
            StreamReceiver receiver = inbound.open.get();
            if (receiver != null) {
                rest = Math.min(rest, receiver.restNanos(nowNanos));
            }
        }
        return rest;
    }

    @Override
    public String toString() {
        return "streams from the peer: "
                + lanes.values().stream()
                        .map(each -> each.open.get())
                        .filter(Objects::nonNull)
                        .toList();
    }

    private Inbound inbound(StreamType type) {
        return Objects.requireNonNull(lanes.get(type));
    }
}
