package dev.rafthttp.conformance.member;

import dev.rafthttp.conformance.wire.Headers;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.conformance.wire.StreamKind;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/** A stream of the push dialect: the body of a {@code POST}, whose response has the acknowledgements. */
public final class PushedFeed extends Feed {
    private final Headers response;
    private final DataInputStream acknowledgements;

    /** Opens a stream, and throws if it is refused. */
    PushedFeed(HttpConnection connection, StreamKind kind, Request request) throws IOException {
        super(connection, kind);
        connection.send(request);
        Headers proceed = connection.readHeaders();
        Headers accepted = proceed.status() == 100 ? connection.readHeaders() : proceed;
        if (proceed.status() != 100 || accepted.status() != 200) {
            connection.close();
            throw new IOException("the stream was refused with " + accepted.start());
        }
        this.response = accepted;
        this.acknowledgements = new DataInputStream(connection.body(accepted));
    }

    /** The headers with which the stream was accepted. */
    public Headers response() {
        return response;
    }

    /** Ends the body properly, and reads the response to its end. */
    public byte[] end(Duration limit) throws IOException {
        connection.endChunks();
        connection.within(limit);
        return acknowledgements.readAllBytes();
    }

    /** The next number of the response. Without extensions: how many messages of this stream have been delivered. */
    public long acknowledged(Duration limit) throws IOException {
        connection.within(limit);
        return acknowledgements.readLong();
    }

    /** The next bytes of the response. */
    public ByteBuffer acknowledgement(int bytes, Duration limit) throws IOException {
        connection.within(limit);
        byte[] next = new byte[bytes];
        acknowledgements.readFully(next);
        return ByteBuffer.wrap(next);
    }

    @Override
    void read(Duration limit) throws IOException {
        long end = System.nanoTime() + limit.toNanos();
        for (long left = limit.toNanos(); left > 0; left = end - System.nanoTime()) {
            acknowledged(Duration.ofNanos(left));
        }
    }
}
