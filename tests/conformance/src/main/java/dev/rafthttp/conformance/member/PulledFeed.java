package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.time.Duration;

/**
 * A stream in etcd's dialect, written as the response to the implementation's {@code GET} request. The thread that
 * serves the connection sends link heartbeats until a test case claims the stream. {@code isClaimed} is guarded by
 * {@code this}.
 */
final class PulledFeed extends Feed {
    private static final Duration PAUSE = Duration.ofMillis(600);

    private final Headers request;
    private boolean isClaimed;

    PulledFeed(HttpConnection connection, StreamKind kind, Headers request) {
        super(connection, kind);
        this.request = request;
    }

    /** Sends link heartbeats until the stream is claimed. Throws if the implementation closes the stream. */
    synchronized void awaitClaimed() throws IOException, InterruptedException {
        while (!isClaimed) {
            keepAlive();
            wait(PAUSE.toMillis());
        }
    }

    /** Claims the stream for the caller. Returns false if the implementation has already closed it. */
    synchronized boolean claim() throws IOException {
        isClaimed = true;
        notifyAll();
        return !endsWithin(Duration.ofMillis(1));
    }

    /** Returns the headers of the request that opened the stream. */
    Headers request() {
        return request;
    }

    @Override
    void read(Duration limit) throws IOException {
        connection.setReadTimeout(limit);
        Headers more = connection.readHeaders();
        throw new IOException("unexpected request on a stream connection: " + more.start());
    }
}
