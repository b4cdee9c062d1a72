package dev.rafthttp.internal.simulation;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.receive.InboundStream;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.protocol.Incarnation;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One end of a simulated TCP connection, with latency, in-order delivery, random segmentation and flow control. */
final class Socket implements StreamSink, InboundStream {

    /** Consumes the body bytes that arrive on a socket. */
    interface Reader {
        /** See {@link StreamReceiver#receive}. */
        boolean bytes(ByteBuffer arrived);

        void end();
    }

    /** Data in transit to this end: either body bytes or an event such as headers or a FIN. */
    private record Segment(long due, ByteBuffer bytes, int size, Runnable event) {}

    private static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0);

    final Member owner;
    private final World world;
    private final long latency;
    private final Queue<Segment> incoming = new ArrayDeque<>();
    private Socket other = this;
    private int window;
    private long lastDue;
    private boolean open = true;

    /** If set, outgoing segments are silently discarded. */
    private boolean silenced;

    /** Whether to flip a bit in the next outgoing segment. */
    private boolean flipsNext;

    private boolean hasFlipped;

    /** Whether outgoing data is checksummed. */
    boolean hasChecksums;

    private boolean otherHasClosed;
    private boolean paused;
    private @Nullable Reader reader;
    private Consumer<Throwable> onClose = cause -> {};
    private Runnable onFin = () -> close(new EOFException("closed by the other end"));
    private ByteBuffer writing = NO_BYTES;
    private @Nullable WriteCompletion completion;

    private Socket(World world, Member owner, long latency, int window) {
        this.world = world;
        this.owner = owner;
        this.latency = latency;
        this.window = window;
    }

    /** Creates a connection and returns the client-side socket. */
    static Socket connect(World world, Member client, Member server, long latency) {
        int window = world.anyOf(List.of(4 << 10, 64 << 10, 256 << 10));
        Socket near = new Socket(world, client, latency, window);
        near.other = new Socket(world, server, latency, window);
        near.other.other = near;
        return near;
    }

    Socket other() {
        return other;
    }

    boolean isOpen() {
        return open;
    }

    /** Returns whether both ends are open and no fault or backlog affects the connection. */
    boolean isHealthy() {
        return open
                && other.open
                && !silenced
                && !flipsNext
                && !hasFlipped
                && !other.silenced
                // A pending write counts as a backlog, because it can take many round trips if the window is small.
                && !writing.hasRemaining()
                && Math.max(lastDue, other.lastDue) <= world.now() + latency;
    }

    void readBy(Reader body) {
        reader = body;
    }

    void onClose(Consumer<Throwable> closed) {
        onClose = closed;
    }

    /**
     * Defers the handling of a FIN until the next write, like a server that writes to a connection but never reads from
     * it.
     */
    void ignoreFin() {
        onFin = () -> otherHasClosed = true;
    }

    /**
     * Sends an event that is not part of the body, such as headers. The other end handles the event after it has
     * received all previously sent bytes.
     */
    void send(Runnable event) {
        transmit(NO_BYTES, event);
    }

    private void transmit(ByteBuffer bytes, Runnable event) {
        if (!silenced) {
            other.lastDue = Math.max(other.lastDue, world.now() + latency);
            other.incoming.add(new Segment(other.lastDue, bytes, bytes.remaining(), event));
            other.owner.host.schedule(other::read, other.lastDue - world.now());
        }
    }

    @Override
    public @Nullable Incarnation reader() {
        return other.owner.node.incarnation();
    }

    @Override
    public void write(ByteBuffer piece, WriteCompletion done) {
        world.require(completion == null, () -> "overlapping writes");
        owner.interleave();
        if (otherHasClosed) {
            close(new IOException("broken pipe"));
        }
        if (!open) {
            done.failed(new IOException("closed"));
            return;
        }
        writing = piece;
        completion = done;
        if (world.chance(4)) {
            owner.host.execute(this::flush);
        } else {
            flush();
        }
    }

    private void flush() {
        while (completion != null && writing.hasRemaining() && window > 0) {
            int maxBytes = Math.min(window, writing.remaining());
            byte[] bytes = new byte[world.chance(3) ? 1 + world.random.nextInt(maxBytes) : maxBytes];
            writing.get(bytes);
            if (flipsNext) {
                flipsNext = false;
                hasFlipped = true;
                world.flipBit(bytes);
            }
            window -= bytes.length;
            transmit(ByteBuffer.wrap(bytes), () -> {});
        }
        WriteCompletion done = completion;
        if (done != null && !writing.hasRemaining()) {
            completion = null;
            done.succeeded();
        }
    }

    @Override
    public void end() {
        send(() -> Objects.requireNonNull(other.reader).end());
    }

    private void read() {
        while (open && !paused && !incoming.isEmpty() && incoming.element().due <= world.now()) {
            Segment segment = incoming.element();
            try {
                if (segment.size > 0 && !Objects.requireNonNull(reader).bytes(segment.bytes)) {
                    paused = true;
                    return;
                }
                incoming.remove();
                acknowledge(segment.size);
                segment.event.run();
            } catch (RaftTransportException e) {
                world.require(
                        !(e instanceof CorruptFrameException)
                                || (other.hasFlipped && e.toString().contains("corrupted in transit")),
                        () -> "unexpected corrupt frame: " + e);
                close(e);
            }
        }
    }

    private void acknowledge(int bytes) {
        if (bytes > 0 && !silenced) {
            other.owner.host.schedule(
                    () -> {
                        other.window += bytes;
                        other.flush();
                    },
                    latency);
        }
    }

    /** Stops reading until {@link #resume} is called. */
    void pause() {
        paused = true;
    }

    @Override
    public void resume() {
        owner.host.execute(() -> {
            paused = false;
            read();
        });
    }

    @Override
    public void close(Throwable cause) {
        if (!open) {
            return;
        }
        open = false;
        send(() -> other.onFin.run());
        owner.host.execute(() -> {
            WriteCompletion done = completion;
            completion = null;
            if (done != null) {
                done.failed(cause);
            }
            onClose.accept(cause);
        });
    }

    // Fault injection.

    /** Delays subsequent segments until {@code nanos} from now. */
    void stall(long nanos) {
        other.lastDue = Math.max(other.lastDue, world.now() + nanos);
    }

    /** Corrupts the next segment if the stream is checksummed. */
    void flipBit() {
        flipsNext = hasChecksums;
    }

    /**
     * Discards all further segments from this end. The other end stalls soon afterward, because it no longer receives
     * TCP acknowledgements.
     */
    void silence() {
        silenced = true;
        world.after(300 * World.MILLIS, () -> other.silenced = true);
    }

    /** Simulates receiving an RST, which discards data in transit. */
    void reset() {
        silence();
        close(new IOException("connection reset"));
    }
}
