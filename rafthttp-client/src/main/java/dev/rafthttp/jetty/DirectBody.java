package dev.rafthttp.jetty;

import dev.rafthttp.Protocol;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * The body of a long request of HTTP/1.1. It writes its chunks (RFC 9112, section 7.1) directly to the request's
 * connection, and not through the queue and the state machines of Jetty's client; docs/adr/0041. To Jetty the body is
 * empty: Jetty writes the head, and after {@link #end} the last chunk.
 *
 * <p>One thread at a time writes or ends the body. Any thread may call {@link #fail}. Nothing blocks.
 */
public final class DirectBody implements Request.Content {
    private static final byte[] LINE_END = {'\r', '\n'};
    private static final HexFormat HEX = HexFormat.of();
    private static final int DIGIT_BITS = 4;
    private static final int MOST_DIGITS = Integer.SIZE / DIGIT_BITS;

    private final Request request;
    private final AsyncRequestContent empty = new AsyncRequestContent(Protocol.OCTETS);

    /** Completed when Jetty asks for content. Until then the head, or the wait for {@code 100 Continue}, is not over. */
    private final CompletableFuture<EndPoint> connection = new CompletableFuture<>();

    // They belong to the write under way.
    private final ByteBuffer head = ByteBuffer.allocate(MOST_DIGITS + LINE_END.length);
    private final ByteBuffer tail = ByteBuffer.wrap(LINE_END);

    /** @param request the request to which the caller gives this body. It must use HTTP/1.1 */
    public DirectBody(Request request) {
        this.request = request;
    }

    /**
     * Writes one chunk. The caller waits for the callback before it writes again.
     *
     * @param bytes belong to this body until the callback is called. If there are none, nothing is written
     * @param written called once, possibly within this call: the operating system has all bytes, or the request has
     *     failed
     */
    public void write(ByteBuffer bytes, Callback written) {
        if (!bytes.hasRemaining()) {
            // A chunk without bytes would end the body.
            written.succeeded();
        } else if (connection.isDone() && !connection.isCompletedExceptionally()) {
            write(connection.join(), bytes, written);
        } else {
            writeLater(bytes, written);
        }
    }

    private void writeLater(ByteBuffer bytes, Callback written) {
        connection.whenComplete((ready, failure) -> {
            if (failure == null) {
                write(ready, bytes, written);
            } else {
                written.failed(failure);
            }
        });
    }

    private void write(EndPoint to, ByteBuffer bytes, Callback written) {
        to.write(written, headOf(bytes.remaining()), bytes, tail.rewind());
    }

    /** The line before a chunk: its size in hexadecimal digits. */
    private ByteBuffer headOf(int size) {
        head.clear();
        int highestBit = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(size);
        for (int digit = highestBit / DIGIT_BITS; digit >= 0; digit--) {
            head.put((byte) HEX.toLowHexDigit(size >>> (digit * DIGIT_BITS)));
        }
        return head.put(LINE_END).flip();
    }

    /** Ends the body properly. Call at most once, while no write is under way, and write no more. */
    public void end() {
        empty.close();
    }

    /**
     * Fails the request, and a write that waits for its head. A write under way fails when Jetty closes the connection.
     */
    @Override
    public void fail(Throwable cause) {
        connection.completeExceptionally(cause);
        empty.fail(cause);
    }

    // The rest is for Jetty.

    @Override
    public String getContentType() {
        return empty.getContentType();
    }

    @Override
    public Content.@Nullable Chunk read() {
        return empty.read();
    }

    @Override
    public void demand(Runnable available) {
        empty.demand(available);
        connection.complete(((Connection) request.getConnection()).getEndPoint());
    }

    @Override
    public String toString() {
        return "direct body of " + request.getURI();
    }
}
