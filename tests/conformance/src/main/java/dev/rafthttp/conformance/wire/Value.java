package dev.rafthttp.conformance.wire;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeMap;

/**
 * The values of an encoded {@code raftpb.Message}, as a text that is equal if and only if all values are. A field that is 0 or
 * empty equals one that is absent, because etcd's versions differ in which of them they write. Unknown fields count.
 */
public final class Value {
    /** Longer bytes are shown by their length and a hash. */
    private static final int SHOWN_BYTES = 64;

    /** What the fields of each kind of message are called, from field 1. */
    private static final List<String> CONF_STATE =
            List.of("voters", "learners", "votersOutgoing", "learnersNext", "autoLeave");

    private static final List<String> METADATA = List.of("confState", "index", "term");
    private static final List<String> SNAPSHOT = List.of("data", "metadata");
    private static final List<String> ENTRY = List.of("entryType", "term", "index", "data");
    private static final List<String> MESSAGE = List.of(
            "type",
            "to",
            "from",
            "term",
            "logTerm",
            "index",
            "entries",
            "commit",
            "snapshot",
            "reject",
            "rejectHint",
            "context",
            "vote",
            "responses");

    private Value() {}

    /**
     * Reads a message.
     *
     * @throws IllegalArgumentException if the bytes are not protobuf
     */
    public static String of(byte[] message) {
        return text(message, MESSAGE);
    }

    private static String text(byte[] message, List<String> names) {
        TreeMap<Integer, List<String>> fields = new TreeMap<>();
        for (Field field : Field.all(message)) {
            String value = value(field, name(names, field.number()));
            if (!value.isEmpty()) {
                fields.computeIfAbsent(field.number(), any -> new ArrayList<>()).add(value);
            }
        }
        StringBuilder text = new StringBuilder();
        fields.forEach((number, values) -> text.append(text.isEmpty() ? "" : " ")
                .append(name(names, number))
                .append('=')
                .append(String.join(",", values)));
        return text.toString();
    }

    private static String name(List<String> names, int field) {
        return field <= names.size() ? names.get(field - 1) : "field " + field;
    }

    private static String value(Field field, String name) {
        return switch (name) {
            // An empty entry is an entry.
            case "entries" -> "{" + text(field.bytes(), ENTRY) + "}";
            case "responses" -> "{" + text(field.bytes(), MESSAGE) + "}";
            case "type" -> type(field.value());
            case "snapshot" -> braced(text(field.bytes(), SNAPSHOT));
            case "metadata" -> braced(text(field.bytes(), METADATA));
            case "confState" -> braced(text(field.bytes(), CONF_STATE));
            default -> field.bytes().length > 0 ? shown(field.bytes()) : number(field.value());
        };
    }

    private static String type(long number) {
        return number >= 0 && number < MessageType.values().length
                ? MessageType.values()[(int) number].name()
                : Long.toUnsignedString(number);
    }

    private static String braced(String text) {
        return text.isEmpty() ? "" : "{" + text + "}";
    }

    private static String number(long value) {
        return value == 0 ? "" : Long.toUnsignedString(value);
    }

    private static String shown(byte[] bytes) {
        return bytes.length <= SHOWN_BYTES
                ? "x" + HexFormat.of().formatHex(bytes)
                : bytes.length + " bytes with SHA-256 " + Hash.sha256(bytes);
    }
}
