package dev.rafthttp.cli.check;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.JsonFields;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.json.StrictJson;
import dev.rafthttp.cli.options.Converters;
import dev.rafthttp.internal.log.LogText;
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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Parses a trace in the JSON Lines format of {@code GET /v1/tap}, with the records that the nemesis adds. */
final class TraceReader {
    private static final String EXPECTED = "expected one JSON object per line in UTF-8, as tap --output writes";

    private TraceReader() {}

    /**
     * Reads the whole trace. Skips blank lines, and a truncated last line, because tap may still be writing it.
     *
     * @param records receives each record
     * @param gaps receives a description of each gap in the trace
     * @return whether tap missed any message
     * @throws IOException if the trace cannot be read or contains an invalid line
     */
    static boolean read(InputStream trace, Consumer<TraceRecord> records, Consumer<String> gaps) throws IOException {
        BoundedLines input = new BoundedLines(trace);
        // ISO 8859-1 keeps the bytes. Each line is decoded separately, so that an error has the right line number.
        BufferedReader lines = new BufferedReader(new InputStreamReader(input, StandardCharsets.ISO_8859_1));
        long number = 0;
        boolean hasMissed = false;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            number++;
            if (line.isBlank()) {
                continue;
            }
            JsonElement json;
            try {
                json = StrictJson.parse(StandardCharsets.ISO_8859_1.encode(line));
            } catch (IllegalArgumentException e) {
                if (isUnfinishedObject(line) && lines.read() < 0 && !input.endsWithNewline()) {
                    gaps.accept("line " + number + " is truncated; ignoring it");
                    break;
                }
                throw new IOException("line " + number + ": " + e.getMessage() + "; " + EXPECTED, e);
            }
            try {
                if (!(json instanceof JsonObject object)) {
                    throw new IllegalArgumentException("not a JSON object; " + EXPECTED);
                } else if (object.has("missed")) {
                    long missed = number(object, "missed");
                    hasMissed |= missed != 0;
                    gaps.accept("line " + number + ": tap missed " + LogText.count(missed, "message"));
                } else {
                    records.accept(record(object));
                }
            } catch (IllegalArgumentException e) {
                throw new IOException("line " + number + ": " + e.getMessage(), e);
            }
        }
        return hasMissed;
    }

    /** Text after a whole record is no truncation: the line could hold the evidence of a violation. */
    private static boolean isUnfinishedObject(String line) {
        return line.startsWith("{") && !StrictJson.startsWithValue(line);
    }

    private static TraceRecord record(JsonObject line) {
        if (line.has("message")) {
            return new Sent(epochMillis(line), routed(line), text(line, "fault"));
        } else if (line.has("delivered")) {
            return new Delivered(epochMillis(line), routed(object(line, "delivered")));
        } else if (line.has("repeated")) {
            return new Repeated(epochMillis(line), routed(object(line, "repeated")));
        } else if (line.has("member")) {
            return memberEvent(line, epochMillis(line));
        } else if (line.has("step")) {
            return new StepChange(epochMillis(line), text(line, "step"));
        } else if (line.has("names")) {
            return header(line);
        }
        throw new IllegalArgumentException("record must contain either \"missed\" or both \"time\" and \"message\"");
    }

    private static Header header(JsonObject line) {
        Map<MemberId, String> names = new HashMap<>();
        JsonObject byId = object(line, "names");
        byId.keySet().forEach(id -> names.put(MemberId.parse(id), string(byId, id)));
        OptionalLong events = line.has("events") ? OptionalLong.of(number(line, "events")) : OptionalLong.empty();
        return new Header(names, text(line, "report").orElse(""), events);
    }

    private static TraceRecord memberEvent(JsonObject line, long epochMillis) {
        MemberId member = field(line, "member", TraceReader::member);
        if (line.has("voters")) {
            return new Membership(epochMillis, member, ids(line, "voters"), ids(line, "learners"));
        }
        if (line.has("applied")) {
            return new Applied(
                    epochMillis,
                    member,
                    number(line, "applied"),
                    text(line, "digest").orElse(""));
        }
        return new Connected(epochMillis, member, field(line, "start", TraceReader::start));
    }

    private static Start start(JsonElement value) {
        return Converters.parse(
                string(value).toUpperCase(Locale.ROOT), Start::valueOf, "recovered, new_process or unknown");
    }

    private static Set<MemberId> ids(JsonObject line, String name) {
        if (!line.has(name)) {
            return Set.of();
        }
        return field(line, name, value -> {
            if (!(value instanceof JsonArray ids)) {
                throw new IllegalArgumentException("expected a list of member IDs");
            }
            return ids.asList().stream().map(TraceReader::member).collect(Collectors.toSet());
        });
    }

    private static MemberId member(JsonElement value) {
        return Converters.memberId(JsonFields.memberText(value));
    }

    private static long epochMillis(JsonObject line) {
        String timestamp = string(line, "time");
        try {
            return Instant.parse(timestamp).toEpochMilli();
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("invalid timestamp: expected ISO 8601 format", e);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("timestamp " + timestamp + " is out of range", e);
        }
    }

    private static RoutedMessage routed(JsonObject line) {
        Message message =
                field(line, "message", json -> MessageJson.parse(StandardCharsets.UTF_8.encode(json.toString())));
        long group = line.has("group") ? number(line, "group") : 0;
        if (group == 0) {
            return RoutedMessage.of(message);
        }
        return new RoutedMessage(
                group,
                field(line, "from", TraceReader::member).value(),
                field(line, "to", TraceReader::member).value(),
                message);
    }

    /** Parses a required field, and adds its name to an error. */
    private static <T> T field(JsonObject line, String name, Function<JsonElement, T> parser) {
        JsonElement value = line.get(name);
        if (value == null) {
            throw new IllegalArgumentException("missing field " + LogText.quoted(name));
        }
        try {
            return parser.apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid " + LogText.quoted(name) + ": " + e.getMessage(), e);
        }
    }

    private static JsonObject object(JsonObject line, String name) {
        return field(line, name, value -> {
            if (!(value instanceof JsonObject object)) {
                throw new IllegalArgumentException("expected an object");
            }
            return object;
        });
    }

    private static long number(JsonObject line, String name) {
        return field(
                line,
                name,
                value -> Converters.parse(string(value), Long::parseUnsignedLong, "a decimal number below 2^64"));
    }

    private static Optional<String> text(JsonObject line, String name) {
        return line.has(name) && !line.get(name).isJsonNull() ? Optional.of(string(line, name)) : Optional.empty();
    }

    private static String string(JsonObject line, String name) {
        return field(line, name, TraceReader::string);
    }

    private static String string(JsonElement value) {
        if (!value.isJsonPrimitive()) {
            throw new IllegalArgumentException("expected a string or a number");
        }
        return value.getAsString();
    }
}
