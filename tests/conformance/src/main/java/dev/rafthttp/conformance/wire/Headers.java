package dev.rafthttp.conformance.wire;

import java.util.Map;

/**
 * The start line and headers of a received request or response.
 *
 * @param start the request line or status line
 * @param fields the header values, keyed by lowercase name
 */
public record Headers(String start, Map<String, String> fields) {
    public int status() {
        return Integer.parseInt(start.split(" ", 3)[1]);
    }

    public String method() {
        return start.split(" ", 3)[0];
    }

    public String path() {
        return start.split(" ", 3)[1];
    }

    /** Returns the header value, or an empty string if the header is absent. */
    public String field(String lowerCaseName) {
        return fields.getOrDefault(lowerCaseName, "");
    }
}
