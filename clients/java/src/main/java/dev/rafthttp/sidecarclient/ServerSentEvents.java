package dev.rafthttp.sidecarclient;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Parses a {@code text/event-stream} as defined by the HTML standard. Not thread-safe. */
final class ServerSentEvents {
    private final BufferedReader lines;

    /**
     * A server-sent event.
     *
     * @param id the event ID, if any
     * @param data the data lines, joined with newlines
     */
    record Event(Optional<String> id, String name, String data) {}

    ServerSentEvents(InputStream in) {
        lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    }

    /** Returns the next event, or empty at the end of the stream. A truncated final event is discarded. */
    Optional<Event> next() throws IOException {
        @Nullable String id = null;
        String name = "";
        // Null until the first data line is read. This distinguishes missing data from an empty data line, which still
        // produces an event.
        @Nullable StringBuilder data = null;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.isEmpty()) {
                if (data != null) {
                    return Optional.of(
                            new Event(Optional.ofNullable(id), name.isEmpty() ? "message" : name, data.toString()));
                }
                id = null;
                name = "";
                continue;
            }
            int colon = line.indexOf(':');
            String field = colon < 0 ? line : line.substring(0, colon);
            String value = colon < 0 ? "" : line.substring(line.startsWith(" ", colon + 1) ? colon + 2 : colon + 1);
            switch (field) {
                case "id" -> id = value.indexOf('\0') < 0 ? value : id;
                case "event" -> name = value;
                case "data" ->
                    data = data == null
                            ? new StringBuilder(value)
                            : data.append('\n').append(value);
                default -> {
                    // Ignore comments and unknown fields.
                }
            }
        }
        return Optional.empty();
    }
}
