package dev.rafthttp.sidecarclient;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads {@code text/event-stream}, as the HTML standard defines it. Used by one thread. */
final class ServerSentEvents {
    private final BufferedReader lines;

    /**
     * One event.
     *
     * @param id empty if the event has none
     * @param data the lines of its data, joined
     */
    record Event(Optional<String> id, String name, String data) {}

    ServerSentEvents(InputStream in) {
        lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    }

    /** Waits for the next event; empty at the end. An event that the end cuts off does not count. */
    Optional<Event> next() throws IOException {
        @Nullable String id = null;
        String name = "";
        // Null as long as there is no line of data, because one without a value is data, too.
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
                    // A comment, or a field of another version.
                }
            }
        }
        return Optional.empty();
    }
}
