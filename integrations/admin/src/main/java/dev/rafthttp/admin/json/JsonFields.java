package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.internal.net.PeerUrls;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reads the fields of a client's JSON object and collects validation errors, so that one response can list them all.
 * Invalid values are treated as absent. Not thread-safe.
 *
 * <p>A parser receives the text of a value and throws {@link IllegalArgumentException} to reject it. The exception
 * message, if any, is appended to the error.
 */
public final class JsonFields {
    private final JsonObject json;
    private final String prefix;
    private final List<String> errors;

    public JsonFields(JsonObject json) {
        this(json, "", new ArrayList<>());
    }

    private JsonFields(JsonObject json, String prefix, List<String> errors) {
        this.json = json;
        this.prefix = prefix;
        this.errors = errors;
    }

    /** Returns a parser that also rejects values that fail the predicate. */
    public static <T> Function<String, T> checked(Function<String, T> parser, Predicate<T> isValid) {
        return parser.andThen(value -> {
            if (!isValid.test(value)) {
                throw new IllegalArgumentException();
            }
            return value;
        });
    }

    /** Records an error for each field whose name is not listed. */
    public JsonFields only(String... names) {
        List<String> known = List.of(names);
        json.keySet().stream()
                .filter(name -> !known.contains(name))
                .forEach(name -> errors.add(
                        "unknown field " + prefix + name + " (supported: " + String.join(", ", known) + ")"));
        return this;
    }

    /** Parses an optional field. */
    public <T> Optional<T> optional(String name, String expected, Function<String, T> parser) {
        return json.has(name) ? parse(name, json.get(name), expected, parser) : Optional.empty();
    }

    /** Parses a required field. */
    public <T> Optional<T> required(String name, String expected, Function<String, T> parser) {
        return field(name, expected, any -> true).flatMap(value -> parse(name, value, expected, parser));
    }

    /** Parses a required field that names a member; see {@link #memberText}. */
    public <T> Optional<T> member(String name, String expected, Function<String, T> parser) {
        return required(name, expected, any -> parser.apply(memberText(json.get(name))));
    }

    /**
     * Returns the text of a member's name or hexadecimal ID.
     *
     * @throws IllegalArgumentException for a number other than a single digit. Messages have decimal IDs, so it could
     *     mean either of two members
     */
    public static String memberText(JsonElement value) {
        if (!(value instanceof JsonPrimitive primitive)) {
            return "";
        }
        String text = primitive.getAsString();
        if (primitive.isNumber() && text.length() > 1) {
            String advice = text.matches("\\d{1,20}")
                    ? ": write \"" + new BigInteger(text).toString(16) + "\" for the decimal ID " + text
                    : "";
            throw new IllegalArgumentException("a member ID must be a hexadecimal string" + advice);
        }
        return text;
    }

    /** Parses a required field that is either a single value or an array. */
    public <T> List<T> oneOrList(String name, String expected, Function<String, T> parser) {
        return field(name, expected, any -> true).stream()
                .flatMap(value -> (value.isJsonArray() ? value.getAsJsonArray().asList() : List.of(value)).stream())
                .flatMap(each -> parse(name, each, expected, parser).stream())
                .toList();
    }

    /** Returns a required field if it matches the predicate, and otherwise records an error. */
    public Optional<JsonElement> field(String name, String expected, Predicate<JsonElement> hasShape) {
        Optional<JsonElement> value = Optional.ofNullable(json.get(name)).filter(hasShape);
        if (value.isEmpty()) {
            reject(name, expected);
        }
        return value;
    }

    /** Returns a reader for a nested object. Its errors are collected here, prefixed with the path. */
    public Optional<JsonFields> nested(String path, JsonElement value) {
        if (!value.isJsonObject()) {
            errors.add("invalid " + prefix + path + " " + redacted(value) + ": expected an object");
            return Optional.empty();
        }
        return Optional.of(new JsonFields(value.getAsJsonObject(), prefix + path + ".", errors));
    }

    /** Parses a value that is not a field, such as an array element or a key. */
    public <T> Optional<T> parse(String name, JsonElement value, String expected, Function<String, T> parser) {
        try {
            return Optional.of(parser.apply(value.isJsonPrimitive() ? value.getAsString() : ""));
        } catch (IllegalArgumentException e) {
            boolean hasReason = e.getMessage() != null && !(e instanceof NumberFormatException);
            String reason = hasReason ? "; " + e.getMessage() : "";
            errors.add("invalid " + prefix + name + " " + redacted(value) + ": expected " + expected + reason);
            return Optional.empty();
        }
    }

    /** Records that a field is missing or invalid. The error message includes the field's value, if present. */
    public void reject(String name, String expected) {
        String problem = json.has(name)
                ? "invalid " + prefix + name + " " + redacted(json.get(name))
                : "missing field " + prefix + name;
        errors.add(problem + ": expected " + expected);
    }

    /** Redacts URL passwords, because errors are also logged. */
    private static String redacted(JsonElement value) {
        return PeerUrls.redact(value.toString());
    }

    public boolean has(String name) {
        return json.has(name);
    }

    /** Throws an {@link IllegalArgumentException} that lists all recorded errors, if any. */
    public void validate() {
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
    }
}
