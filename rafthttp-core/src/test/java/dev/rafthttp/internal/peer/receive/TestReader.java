package dev.rafthttp.internal.peer.receive;

import dev.rafthttp.StreamType;
import dev.rafthttp.internal.peer.PeerHarness;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream in the same way as the real server and client. Bytes that the receiver does not consume are retained
 * and offered again when reading resumes. Not thread-safe.
 */
final class TestReader implements InboundStream {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final StreamReceiver receiver;
    private ByteBuffer unread = EMPTY;
    private boolean reading;
    private boolean waiting;
    private boolean resumed;
    private @Nullable Throwable closeCause;
    private @Nullable Throwable failure;

    TestReader(PeerHarness harness, StreamType type) {
        receiver = harness.accept(type, this);
    }

    StreamReceiver receiver() {
        return receiver;
    }

    /** Offers newly received bytes to the receiver. */
    TestReader read(ByteBuffer arrived) {
        if (waiting) {
            throw new IllegalStateException("cannot read while paused by backpressure");
        }
        unread = arrived;
        offer();
        return this;
    }

    private void offer() {
        reading = true;
        try {
            do {
                resumed = false;
                waiting = !receiver.receive(unread);
            } while (waiting && resumed);
        } catch (RuntimeException | Error e) {
            waiting = false;
            failure = e;
        } finally {
            reading = false;
        }
    }

    @Override
    public void resume() {
        resumed = true;
        if (waiting && !reading) {
            offer();
        }
    }

    @Override
    public void close(Throwable cause) {
        closeCause = cause;
    }

    /** Returns whether reading is paused by backpressure. */
    boolean isWaiting() {
        return waiting;
    }

    /** Returns the close cause, or null if the stream is open. */
    @Nullable Throwable closeCause() {
        return closeCause;
    }

    /** Returns the exception thrown by the receiver, or null. */
    @Nullable Throwable failure() {
        return failure;
    }
}
