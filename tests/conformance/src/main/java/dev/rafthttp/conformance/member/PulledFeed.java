package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.IOException;
import java.time.Duration;

/**
 * A stream of etcd's dialect: the response to the implementation's {@code GET}. Until a case takes it, its thread keeps it alive with
 * link heartbeats. The monitor guards {@code isTaken}.
 */
final class PulledFeed extends Feed {
    private static final Duration PAUSE = Duration.ofMillis(600);

    private final Headers request;
    private boolean isTaken;

    PulledFeed(HttpConnection connection, StreamKind kind, Headers request) {
        super(connection, kind);
        this.request = request;
    }

    /** Sends link heartbeats until the stream is taken. Throws if the implementation closes it. */
    synchronized void awaitTaken() throws IOException, InterruptedException {
        while (!isTaken) {
            keepAlive();
            wait(PAUSE.toMillis());
        }
    }

    /** Leaves the stream to the caller; false if the implementation has closed it. */
    synchronized boolean take() throws IOException {
        isTaken = true;
        notifyAll();
        return !endsWithin(Duration.ofMillis(1));
    }

    /** How the implementation asked for the stream. */
    Headers request() {
        return request;
    }

    @Override
    void read(Duration limit) throws IOException {
        connection.within(limit);
        Headers more = connection.readHeaders();
        throw new IOException("a second request came on a stream: " + more.start());
    }
}
