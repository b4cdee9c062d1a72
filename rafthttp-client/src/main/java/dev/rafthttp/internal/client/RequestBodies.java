package dev.rafthttp.internal.client;

import dev.rafthttp.internal.io.Buffers;
import dev.rafthttp.internal.snapshot.send.BodyWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.ByteBufferRequestContent;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/** Creates request bodies. */
final class RequestBodies {
    private RequestBodies() {}

    /**
     * Returns a body that is written in {@linkplain Buffers#split small pieces} and is not retained once it is sent.
     */
    static Request.Content of(String contentType, List<ByteBuffer> buffers) {
        List<ByteBuffer> pieces = new ArrayList<>();
        buffers.forEach(buffer -> Collections.addAll(pieces, Buffers.split(buffer)));
        // An idle Jetty connection keeps a reference to the last buffer that it wrote, so end the body with an empty
        // buffer. Otherwise, each pooled connection would retain a whole body that is no longer charged to the memory
        // budget.
        pieces.add(BufferUtil.EMPTY_BUFFER);
        return new ByteBufferRequestContent(contentType, pieces);
    }

    /** A body that is written while the request is in flight. */
    static final class Streamed extends AsyncRequestContent implements BodyWriter.Sink {
        private final long length;

        /** @param length in bytes, or -1 if unknown */
        Streamed(String contentType, long length) {
            super(contentType);
            this.length = length;
        }

        @Override
        public long getLength() {
            return length;
        }

        @Override
        public void write(ByteBuffer piece, boolean isLast, Runnable then) {
            // A write failure also fails the exchange, which reports it.
            write(false, piece, Callback.from(Callback.InvocationType.NON_BLOCKING, then, cause -> {}));
            if (isLast) {
                // An idle connection retains its last buffer, as explained above.
                write(true, BufferUtil.EMPTY_BUFFER, Callback.NOOP);
            }
        }
    }
}
