package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** A stream on which the suite sends frames to the implementation, as a peer. Not for several threads. */
public abstract class Feed implements AutoCloseable {
    /** The push dialect requires a link heartbeat this often; etcd's dialect requires fewer. */
    private static final Duration IDLE = Duration.ofMillis(500);

    final HttpConnection connection;
    private final StreamKind kind;
    private long lastWrite = System.nanoTime();

    Feed(HttpConnection connection, StreamKind kind) {
        this.connection = connection;
        this.kind = kind;
    }

    /** Sends bytes, which need not be whole frames. Throws if the implementation has closed the stream. */
    public final void write(byte[] bytes) throws IOException {
        connection.writeChunk(bytes);
        lastWrite = System.nanoTime();
    }

    /** Sends a link heartbeat if it is time for one. All frames before must be whole. */
    public final void keepAlive() throws IOException {
        if (System.nanoTime() - lastWrite > IDLE.toNanos()) {
            write(kind.linkHeartbeat());
        }
    }

    /** Whether the implementation closes the stream within a time. */
    public final boolean endsWithin(Duration limit) throws IOException {
        try {
            read(limit);
            return false;
        } catch (SocketTimeoutException goesOn) {
            return false;
        } catch (EOFException | SocketException ended) {
            return true;
        }
    }

    /** Reads what the implementation sends on this connection, until the time is over. */
    abstract void read(Duration limit) throws IOException;

    @Override
    public final void close() throws IOException {
        connection.close();
    }
}
