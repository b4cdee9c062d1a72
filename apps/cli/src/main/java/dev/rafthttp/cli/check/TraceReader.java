package dev.rafthttp.cli.check;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.nemesis.trace.TraceRecord;
import dev.rafthttp.nemesis.trace.TraceRecord.Applied;
import dev.rafthttp.nemesis.trace.TraceRecord.Connected;
import dev.rafthttp.nemesis.trace.TraceRecord.Delivered;
import dev.rafthttp.nemesis.trace.TraceRecord.Header;
import dev.rafthttp.nemesis.trace.TraceRecord.Membership;
import dev.rafthttp.nemesis.trace.TraceRecord.Repeated;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.safety.HistoryChecker.Start;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/** Parses a trace in the JSON Lines format of {@code GET /v1/tap}, with the records that the nemesis adds. */
final class TraceReader {
    private TraceReader() {}

    /**
     * Reads the whole trace. Tolerates a truncated last line, because tap may still be writing it.
     *
     * @param records receives each record
     * @param gaps receives a description of each gap in the trace
     * @throws IOException if the trace cannot be read or contains an invalid line
     */
    static void read(InputStream trace, Consumer<TraceRecord> records, Consumer<String> gaps) throws IOException {
        BufferedReader lines =
                new BufferedReader(new InputStreamReader(new BoundedLines(trace), StandardCharsets.UTF_8));
        long number = 0;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            number++;
            try {
                JsonObject json = JsonParser.parseString(line).getAsJsonObject();
                if (json.has("missed")) {
                    gaps.accept("line " + number + ": tap missed "
                            + LogText.count(json.get("missed").getAsLong(), "message"));
                } else if (json.has("time") && json.has("message")) {
                    records.accept(new Sent(epochMillis(json, number), routed(json), text(json, "fault")));
                } else if (json.has("time") && json.has("delivered")) {
                    records.accept(new Delivered(
                            epochMillis(json, number),
                            routed(json.get("delivered").getAsJsonObject())));
                } else if (json.has("time") && json.has("repeated")) {
                    records.accept(new Repeated(
                            epochMillis(json, number),
                            routed(json.get("repeated").getAsJsonObject())));
                } else if (json.has("time") && json.has("member")) {
                    records.accept(memberEvent(json, epochMillis(json, number)));
                } else if (json.has("time") && json.has("step")) {
                    records.accept(new StepChange(epochMillis(json, number), text(json, "step")));
                } else if (json.has("names")) {
                    records.accept(header(json));
                } else {
                    throw new IOException("line " + number
                            + ": record must contain either \"missed\" or both \"time\" and \"message\"");
                }
            } catch (JsonParseException
                    | IllegalArgumentException
                    | IllegalStateException
                    | UnsupportedOperationException e) {
                if (!(e instanceof JsonParseException) || !line.startsWith("{") || lines.readLine() != null) {
                    throw new IOException(
                            "line " + number + " is not a valid trace record; record traces with tap --output", e);
                }
                gaps.accept("line " + number + " is truncated; ignoring it");
            }
        }
    }

    private static Optional<String> text(JsonObject line, String field) {
        return Optional.ofNullable(line.get(field))
                .filter(value -> !value.isJsonNull())
                .map(JsonElement::getAsString);
    }

    private static Header header(JsonObject line) {
        Map<MemberId, String> names = new HashMap<>();
        line.get("names")
                .getAsJsonObject()
                .asMap()
                .forEach((id, name) -> names.put(MemberId.parse(id), name.getAsString()));
        OptionalLong events =
                line.has("events") ? OptionalLong.of(line.get("events").getAsLong()) : OptionalLong.empty();
        return new Header(names, text(line, "report").orElse(""), events);
    }

    private static TraceRecord memberEvent(JsonObject line, long epochMillis) {
        MemberId member = MemberId.parse(line.get("member").getAsString());
        if (line.has("voters")) {
            return new Membership(epochMillis, member, ids(line, "voters"), ids(line, "learners"));
        }
        if (line.has("applied")) {
            long index = Long.parseUnsignedLong(line.get("applied").getAsString());
            return new Applied(epochMillis, member, index, text(line, "digest").orElse(""));
        }
        return new Connected(
                epochMillis,
                member,
                Start.valueOf(text(line, "start").orElse("").toUpperCase(Locale.ROOT)));
    }

    private static Set<MemberId> ids(JsonObject line, String field) {
        Set<MemberId> ids = new HashSet<>();
        if (line.has(field)) {
            line.get(field).getAsJsonArray().forEach(id -> ids.add(MemberId.parse(id.getAsString())));
        }
        return ids;
    }

    private static long epochMillis(JsonObject line, long lineNumber) throws IOException {
        String timestamp = line.get("time").getAsString();
        try {
            return Instant.parse(timestamp).toEpochMilli();
        } catch (DateTimeException e) {
            throw new IOException("line " + lineNumber + ": invalid timestamp: expected ISO 8601 format", e);
        } catch (ArithmeticException e) {
            throw new IOException("line " + lineNumber + ": timestamp " + timestamp + " is out of range", e);
        }
    }

    private static RoutedMessage routed(JsonObject line) {
        Message message = MessageJson.parse(StandardCharsets.UTF_8.encode(String.valueOf(line.get("message"))));
        long group =
                line.has("group") ? RoutedMessage.parseGroup(line.get("group").getAsString()) : 0;
        if (group == 0) {
            return RoutedMessage.of(message);
        }
        if (!line.has("from") || !line.has("to")) {
            throw new IllegalArgumentException("\"from\" and \"to\" are required when \"group\" is not 0");
        }
        return new RoutedMessage(
                group,
                MemberId.parse(line.get("from").getAsString()).value(),
                MemberId.parse(line.get("to").getAsString()).value(),
                message);
    }
}
