package dev.rafthttp.conformance.wire;

import java.util.Map;

/**
 * The start line and headers of a received request or response.
 *
 * @param start the first line
 * @param fields by their names in lower case
 */
public record Headers(String start, Map<String, String> fields) {
    /** Of a response. */
    public int status() {
        return Integer.parseInt(start.split(" ", 3)[1]);
    }

    /** Of a request. */
    public String method() {
        return start.split(" ", 3)[0];
    }

    /** Of a request. */
    public String path() {
        return start.split(" ", 3)[1];
    }

    /** A field's value; empty if it is absent. */
    public String field(String lowerCaseName) {
        return fields.getOrDefault(lowerCaseName, "");
    }
}
