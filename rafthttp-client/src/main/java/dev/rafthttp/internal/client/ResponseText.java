package dev.rafthttp.internal.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Accumulates the body of an error response. Accessed only by the thread that reads the response. */
final class ResponseText {
    /**
     * The length limit, which is large enough for any error that a member sends. Longer bodies, such as proxy error
     * pages, are truncated at a chunk boundary.
     */
    private static final int MAX_CHARACTERS = 1024;

    private String text = "";

    void add(ByteBuffer content) {
        if (text.length() < MAX_CHARACTERS) {
            text += StandardCharsets.UTF_8.decode(content);
        }
    }

    @Override
    public String toString() {
        return text;
    }
}
