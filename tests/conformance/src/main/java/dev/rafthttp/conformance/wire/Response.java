package dev.rafthttp.conformance.wire;

/**
 * A whole response.
 *
 * @param text the body, without white space around it
 */
public record Response(Headers headers, String text) {
    public int status() {
        return headers.status();
    }

    @Override
    public String toString() {
        String line = text.lines().findFirst().orElse("");
        return line.isEmpty() ? Integer.toString(status()) : status() + " `" + line + "`";
    }
}
