package dev.rafthttp.cli.trace;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.raftpb.Message;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Reads a trace: the JSON lines of {@code GET /v1/tap}, compressed or not. */
public final class TraceReader {
    private TraceReader() {}

    /** Takes what is read. */
    public interface Sink {
        /**
         * Takes a message.
         *
         * @param line its number, from 1
         * @return whether to go on
         */
        boolean message(long line, Instant time, Routed routed) throws IOException;

        /**
         * Something is missing here.
         *
         * @param what for people: how much, where and why
         */
        void gap(String what);
    }

    /**
     * Reads a trace to its end, or until the sink has enough. A trace that is not whole, because its recorder was killed or is still
     * writing, ends with a gap.
     *
     * @throws IOException if it cannot be read, is damaged, or has a line that is not of a trace. It names the offset or the line.
     *     The sink has taken all messages before that place
     */
    public static void read(InputStream trace, Sink sink) throws IOException {
        TraceText text = new TraceText(trace);
        BufferedReader lines = new BufferedReader(new InputStreamReader(
                new BoundedLines(text, Runtime.getRuntime().maxMemory() / 2), StandardCharsets.UTF_8));
        boolean isLastCut = false;
        String line = lines.readLine();
        for (long number = 1; line != null; number++) {
            String following = lines.readLine();
            JsonObject json = parse(line);
            if (json != null) {
                if (!take(number, json, sink)) {
                    return;
                }
            } else if (following != null) {
                throw new IOException(
                        "line " + number + " is not one of a trace. It ends before offset " + text.offset());
            } else {
                isLastCut = true;
            }
            line = following;
        }
        if (!text.isWhole() || isLastCut) {
            sink.gap("the trace ends at offset " + text.offset()
                    + " without its end: its recorder was killed, or is still writing");
        }
    }

    private static @Nullable JsonObject parse(String line) {
        try {
            return JsonParser.parseString(line).getAsJsonObject();
        } catch (JsonParseException | IllegalStateException notAnObject) {
            return null;
        }
    }

    private static boolean take(long number, JsonObject json, Sink sink) throws IOException {
        Instant time;
        Routed routed;
        try {
            if (json.has("missed")) {
                sink.gap(json.get("missed").getAsLong() + " messages are missing at line " + number
                        + ": they came faster than they were recorded");
                return true;
            }
            if (!json.has("time") || !json.has("message")) {
                throw new IOException("line " + number + " has neither a message nor the number of missed ones");
            }
            time = Instant.parse(json.get("time").getAsString());
            routed = routed(
                    json,
                    MessageJson.parse(
                            ByteBuffer.wrap(json.get("message").toString().getBytes(StandardCharsets.UTF_8))));
        } catch (IllegalArgumentException | IllegalStateException | DateTimeException e) {
            throw new IOException("line " + number + ": " + e.getMessage(), e);
        } catch (UnsupportedOperationException e) {
            throw new IOException("line " + number + ": an object instead of a number or a time", e);
        }
        return sink.message(number, time, routed);
    }

    private static Routed routed(JsonObject line, Message message) {
        long group = line.has("group") ? Routed.parseGroup(line.get("group").getAsString()) : 0;
        if (group == 0) {
            return Routed.of(message);
        }
        if (!line.has("from") || !line.has("to")) {
            throw new IllegalArgumentException("it has a group, but not the members from and to");
        }
        return new Routed(
                group,
                MemberId.parse(line.get("from").getAsString()).value(),
                MemberId.parse(line.get("to").getAsString()).value(),
                message);
    }
}
