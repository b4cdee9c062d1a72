package dev.rafthttp.conformance.wire;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/**
 * A whole response.
 *
 * @param text the body, without white space around it
 */
public record Response(Headers headers, String text) {
    /** Reads a body to its end. */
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
