package dev.rafthttp.conformance.wire;

import java.util.Map;

/**
 * The head of a request or a response that came.
 *
 * @param start the first line
 * @param fields by their names in lower case
 */
public record Head(String start, Map<String, String> fields) {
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
