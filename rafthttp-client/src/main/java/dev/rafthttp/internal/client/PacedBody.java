package dev.rafthttp.internal.client;

import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.snapshot.send.Pacer;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.util.BufferUtil;

/** Writes an encoded MsgSnap within the snapshot rate limit. Each write starts the next, so they never overlap. */
final class PacedBody {
    private final RequestBodies.Streamed body;
    private final Queue<ByteBuffer> unwritten;
    private final Pacer pacer;
    private final Executor executor;
    private final LongConsumer onWait;

    private PacedBody(ByteBuffer message, Pacer pacer, Executor executor, LongConsumer onWait) {
        this.body = new RequestBodies.Streamed(Protocol.PROTOBUF, message.remaining());
        this.unwritten = new ArrayDeque<>(List.of(Buffers.split(message)));
        this.pacer = pacer;
        this.executor = executor;
        this.onWait = onWait;
    }

    /**
     * Returns a body that ends when it is written, or when its request fails.
     *
     * @param onWait gets the length of each wait for the limit, in nanoseconds
     */
    static Request.Content of(ByteBuffer message, Pacer pacer, Executor executor, LongConsumer onWait) {
        PacedBody paced = new PacedBody(message, pacer, executor, onWait);
        paced.writeRest();
        return paced.body;
    }

    private void writeRest() {
        ByteBuffer next = unwritten.peek();
        if (next == null) {
            // An idle connection retains its last buffer; see RequestBodies.of.
            body.write(BufferUtil.EMPTY_BUFFER, true, () -> {});
            return;
        }
        long waitNanos = pacer.next(next.remaining(), bytes -> executor.execute(() -> write(next, bytes)));
        if (waitNanos > 0) {
            onWait.accept(waitNanos);
        }
    }

    private void write(ByteBuffer from, int bytes) {
        ByteBuffer piece = from.slice(from.position(), bytes);
        if (!from.position(from.position() + bytes).hasRemaining()) {
            unwritten.remove();
        }
        body.write(piece, false, this::writeRest);
    }
}
