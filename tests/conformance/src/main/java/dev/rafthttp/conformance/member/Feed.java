package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** A stream from the simulated peer to the implementation. Not thread-safe. */
public abstract class Feed implements AutoCloseable {
    /** The link heartbeat interval that the push dialect requires. It is also short enough for etcd's dialect. */
    private static final Duration IDLE = Duration.ofMillis(500);

    final HttpConnection connection;
    private final StreamKind kind;
    private long lastWrite = System.nanoTime();

    Feed(HttpConnection connection, StreamKind kind) {
        this.connection = connection;
        this.kind = kind;
    }

    /** Writes bytes, which may be a partial frame. Throws if the implementation has closed the stream. */
    public final void write(byte[] bytes) throws IOException {
        connection.writeChunk(bytes);
        lastWrite = System.nanoTime();
    }

    /** Sends a link heartbeat if one is due. Must be called at a frame boundary. */
    public final void keepAlive() throws IOException {
        if (System.nanoTime() - lastWrite > IDLE.toNanos()) {
            write(kind.linkHeartbeat());
        }
    }

    /** Returns whether the implementation closes the stream within the timeout. */
    public final boolean endsWithin(Duration limit) throws IOException {
        try {
            read(limit);
            return false;
        } catch (SocketTimeoutException e) {
            return false;
        } catch (EOFException | SocketException ended) {
            return true;
        }
    }

    /** Reads from the connection until the timeout expires. */
    abstract void read(Duration limit) throws IOException;

    @Override
    public final void close() throws IOException {
        connection.close();
    }
}
