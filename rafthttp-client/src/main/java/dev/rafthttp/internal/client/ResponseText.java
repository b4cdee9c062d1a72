package dev.rafthttp.internal.client;

import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.LogText;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.client.Request;

/** Accumulates the body of an error response. Accessed only by the thread that reads the response. */
final class ResponseText {
    /** The size limit, which is large enough for any error that a member sends. */
    private static final int MAX_BYTES = 4 << 10;

    private final ByteArrayOutputStream text = new ByteArrayOutputStream(0);

    /** Consumes the content. Aborts the request if the body exceeds the limit, because it might never end. */
    void add(Request request, ByteBuffer content) {
        byte[] kept = new byte[Math.min(content.remaining(), MAX_BYTES - text.size())];
        content.get(kept);
        text.writeBytes(kept);
        if (content.hasRemaining()) {
            content.position(content.limit());
            request.abort(
                    new PeerException(FailureReason.REJECTED, "response body exceeds " + LogText.size(MAX_BYTES)));
        }
    }

    @Override
    public String toString() {
        return text.toString(StandardCharsets.UTF_8);
    }
}
