package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.sidecarclient.ServerSentEvents.Event;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Feeds arbitrary input to the event parser and compares the result with that of a simple reference parser based on the
 * HTML standard.
 */
public class ServerSentEventsFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 1_000;

    /** The Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, ServerSentEventsFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldMatchReferenceParser(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        ServerSentEvents events = new ServerSentEvents(new ByteArrayInputStream(input));
        List<Event> read = new ArrayList<>();
        try {
            for (Optional<Event> event = events.next(); event.isPresent(); event = events.next()) {
                read.add(event.get());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(read).isEqualTo(expected(new String(input, StandardCharsets.UTF_8)));
    }

    private static List<Event> expected(String stream) {
        List<Event> events = new ArrayList<>();
        String[] blocks = stream.replace("\r\n", "\n").replace('\r', '\n').split("(?<=\n)\n|^\n", -1);
        // Skip the incomplete block after the last blank line.
        for (int i = 0; i < blocks.length - 1; i++) {
            event(blocks[i]).ifPresent(events::add);
        }
        return events;
    }

    private static Optional<Event> event(String block) {
        Optional<String> id = Optional.empty();
        String name = "";
        List<String> data = new ArrayList<>();
        for (String line : block.split("\n")) {
            String[] parts = line.split(":", 2);
            String value = parts.length == 1 ? "" : parts[1].startsWith(" ") ? parts[1].substring(1) : parts[1];
            switch (parts[0]) {
                case "id" -> id = value.contains("\0") ? id : Optional.of(value);
                case "event" -> name = value;
                case "data" -> data.add(value);
                default -> {
                    // Ignore comments and unknown fields.
                }
            }
        }
        return data.isEmpty()
                ? Optional.empty()
                : Optional.of(new Event(id, name.isEmpty() ? "message" : name, String.join("\n", data)));
    }
}
