package dev.rafthttp.internal.client;

import dev.rafthttp.internal.peer.StreamSink;
import dev.rafthttp.internal.peer.StreamSink.WriteCompletion;
import dev.rafthttp.internal.protocol.Protocol;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * The body of a request that is a stream. It writes each piece as a chunk (RFC 9112, section 7.1) directly to the
 * request's connection, and not through the queue and the state machines of Jetty's client; docs/adr/0041. To Jetty the
 * body is empty: Jetty writes the head, and after {@link #end} the last chunk.
 *
 * <p>One thread at a time writes or ends the body. Any thread may close it or let it fail. Nothing blocks.
 */
final class DirectBody implements StreamSink, Request.Content {
    private static final byte[] LINE_END = {'\r', '\n'};
    private static final HexFormat HEX = HexFormat.of();
    private static final int DIGIT_BITS = 4;
    private static final int MOST_DIGITS = Integer.SIZE / DIGIT_BITS;

    private final Request request;
    private final Consumer<Throwable> abort;
    private final AsyncRequestContent empty = new AsyncRequestContent(Protocol.OCTETS);

    /** Completed when Jetty asks for content. By then it has written the head, and has read {@code 100 Continue}. */
    private final CompletableFuture<EndPoint> connection = new CompletableFuture<>();

    // All writes share these, because at most one is under way.
    private final ByteBuffer head = ByteBuffer.allocate(MOST_DIGITS + LINE_END.length);
    private final ByteBuffer tail = ByteBuffer.wrap(LINE_END);
    private volatile @Nullable WriteCompletion underWay;
    private final Callback written = Callback.from(
            InvocationType.NON_BLOCKING,
            () -> Objects.requireNonNull(underWay).succeeded(),
            cause -> Objects.requireNonNull(underWay).failed(cause));

    /**
     * @param request the request to which the caller gives this body. It must use HTTP/1.1
     * @param abort aborts the request when the stream is closed. Jetty then closes the connection
     */
    DirectBody(Request request, Consumer<Throwable> abort) {
        this.request = request;
        this.abort = abort;
    }

    // For the lane's writer.

    @Override
    public void write(ByteBuffer piece, WriteCompletion completion) {
        if (!piece.hasRemaining()) {
            // A chunk without bytes would end the body.
            completion.succeeded();
            return;
        }
        underWay = completion;
        if (connection.isDone() && !connection.isCompletedExceptionally()) {
            writeChunk(connection.join(), piece);
            return;
        }
        connection.whenComplete((ready, failure) -> {
            if (failure == null) {
                writeChunk(ready, piece);
            } else {
                completion.failed(failure);
            }
        });
    }

    private void writeChunk(EndPoint to, ByteBuffer piece) {
        to.write(written, headOf(piece.remaining()), piece, tail.rewind());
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

    @Override
    public void end() {
        empty.close();
    }

    @Override
    public void close(Throwable cause) {
        abort.accept(cause);
    }

    // For Jetty.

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

    /** Fails a write that waits for the connection. A write under way fails when Jetty closes the connection. */
    @Override
    public void fail(Throwable cause) {
        connection.completeExceptionally(cause);
        empty.fail(cause);
    }

    @Override
    public String toString() {
        return "body of " + request.getMethod() + " " + request.getURI();
    }
}
