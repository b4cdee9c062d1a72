package dev.rafthttp.conformance.wire;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/**
 * A fully read HTTP response.
 *
 * @param text the body, stripped of surrounding whitespace
 */
public record Response(Headers headers, String text) {
    /** Reads the entire body. */
    public static Response of(Headers headers, InputStream body) throws IOException {
        return new Response(headers, new String(body.readAllBytes(), StandardCharsets.UTF_8).strip());
    }

    public int status() {
        return headers.status();
    }

    @Override
    public String toString() {
        String line = text.lines().findFirst().orElse("");
        return line.isEmpty() ? Integer.toString(status()) : status() + " `" + line + "`";
    }
}
