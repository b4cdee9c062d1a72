package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/** A stream in the push dialect, written as the body of a {@code POST}. The response carries the acknowledgements. */
public final class PushedFeed extends Feed {
    private final Headers response;
    private final DataInputStream acknowledgements;

    /** Opens a stream. Throws if the implementation rejects the request. */
    PushedFeed(HttpConnection connection, StreamKind kind, Request request) throws IOException {
        super(connection, kind);
        connection.send(request);
        Headers proceed = connection.readHeaders();
        Headers accepted = proceed.status() == 100 ? connection.readHeaders() : proceed;
        if (proceed.status() != 100 || accepted.status() != 200) {
            connection.close();
            throw new IOException("stream request rejected: " + accepted.start());
        }
        this.response = accepted;
        this.acknowledgements = new DataInputStream(connection.body(accepted));
    }

    /** Returns the response headers. */
    public Headers response() {
        return response;
    }

    /** Sends the last chunk and returns the remaining response body. */
    public byte[] end(Duration limit) throws IOException {
        connection.endChunks();
        connection.setReadTimeout(limit);
        return acknowledgements.readAllBytes();
    }

    /** Reads the next 64-bit value of the response. Without extensions, this is the delivered message count. */
    public long acknowledged(Duration limit) throws IOException {
        connection.setReadTimeout(limit);
        return acknowledgements.readLong();
    }

    /** Reads an acknowledgement of the given size. */
    public ByteBuffer acknowledgement(int bytes, Duration limit) throws IOException {
        connection.setReadTimeout(limit);
        byte[] next = new byte[bytes];
        acknowledgements.readFully(next);
        return ByteBuffer.wrap(next);
    }

    @Override
    void read(Duration limit) throws IOException {
        long end = System.nanoTime() + limit.toNanos();
        for (long remaining = limit.toNanos(); remaining > 0; remaining = end - System.nanoTime()) {
            acknowledged(Duration.ofNanos(remaining));
        }
    }
}
