package dev.rafthttp.relay.forwarding;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.jetty.MinDataRate;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;

/** Reads a body to its end into memory, which grows with what has arrived. One thread at a time, as the source calls it. */
final class BodyCollector implements Runnable {
    /** Enough for a heartbeat or a vote. */
    private static final int INITIAL_BYTES = 256;

    private final Content.Source source;
    private final int maxBytes;
    private final MemoryBudget.Charge charge;
    private final MinDataRate pace;
    private final Sink sink;
    private ByteString.Output body = ByteString.newOutput(INITIAL_BYTES);

    /** Takes the result. One of these methods is called, once. */
    interface Sink {
        void whole(ByteString body);

        /** There is more than the limit; the rest has not been read. */
        void tooLarge();

        /**
         * The body exceeds the memory limit. The collected bytes have been released.
         */
        void memoryLimitExceeded(Throwable cause);

        void broken(Throwable cause);
    }

    /** @param charge pays for what has arrived */
    BodyCollector(Content.Source source, int maxBytes, MemoryBudget.Charge charge, MinDataRate pace, Sink sink) {
        this.source = source;
        this.maxBytes = maxBytes;
        this.charge = charge;
        this.pace = pace;
        this.sink = sink;
    }

    /** Reads what there is, and asks to be run again when there is more. */
    @Override
    public void run() {
        try {
            collect();
        } catch (RuntimeException | Error e) {
            // Jetty would log it, and leave the request as it is. Perhaps there is not even memory for a response.
            sink.broken(e);
        }
    }

    private void collect() {
        while (true) {
            Content.Chunk chunk = source.read();
            if (chunk == null) {
                source.demand(this);
                return;
            }
            if (Content.Chunk.isFailure(chunk)) {
                sink.broken(chunk.getFailure());
                return;
            }
            boolean last = chunk.isLast();
            boolean fits;
            try {
                fits = take(chunk.getByteBuffer());
            } catch (MemoryLimitException e) {
                body = ByteString.newOutput(0);
                sink.memoryLimitExceeded(e);
                return;
            } catch (IOException e) {
                body = ByteString.newOutput(0);
                sink.broken(e);
                return;
            } finally {
                chunk.release();
            }
            if (!fits) {
                body = ByteString.newOutput(0);
                sink.tooLarge();
                return;
            }
            if (last) {
                handOver();
                return;
            }
        }
    }

    private void handOver() {
        ByteString whole = body.toByteString();
        body = ByteString.newOutput(0);
        sink.whole(whole);
    }

    private boolean take(@Nullable ByteBuffer arrived) throws IOException {
        if (arrived == null) {
            return true;
        }
        pace.arrived(arrived.remaining());
        if (arrived.remaining() > maxBytes - body.size()) {
            return false;
        }
        charge.expect(source.getLength());
        charge.cover((long) body.size() + arrived.remaining());
        byte[] bytes = new byte[arrived.remaining()];
        arrived.get(bytes);
        body.write(bytes, 0, bytes.length);
        return true;
    }
}
