package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.internal.net.PeerUrls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Reads the fields of a JSON object that a client sent, and collects the validation errors, so that one response names
 * them all. A value that is invalid reads as absent. Not thread-safe.
 *
 * <p>A parser gets the text of a value, and rejects it with an {@link IllegalArgumentException}. Its message, if it has
 * one, is added to the error.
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

    /** A parser that also rejects the values that fail a test. */
    public static <T> Function<String, T> checked(Function<String, T> parser, Predicate<T> isValid) {
        return parser.andThen(value -> {
            if (!isValid.test(value)) {
                throw new IllegalArgumentException();
            }
            return value;
        });
    }

    /** Rejects all other fields. */
    public JsonFields only(String... names) {
        List<String> known = List.of(names);
        json.keySet().stream()
                .filter(name -> !known.contains(name))
                .forEach(name -> errors.add(prefix + name + " is unknown: expected only " + String.join(", ", known)));
        return this;
    }

    /** The value of a field that may be absent. */
    public <T> Optional<T> optional(String name, String expected, Function<String, T> parser) {
        return json.has(name) ? parse(name, json.get(name), expected, parser) : Optional.empty();
    }

    /** The value of a field that must be present. */
    public <T> Optional<T> required(String name, String expected, Function<String, T> parser) {
        return field(name, expected, any -> true).flatMap(value -> parse(name, value, expected, parser));
    }

    /** The values of a field that must be an array of strings. */
    public <T> List<T> list(String name, String expected, Function<String, T> parser) {
        Predicate<JsonElement> isStrings = value -> value.isJsonArray()
                && value.getAsJsonArray().asList().stream()
                        .allMatch(each -> each.isJsonPrimitive()
                                && each.getAsJsonPrimitive().isString());
        return field(name, "a list of " + expected, isStrings).isPresent()
                ? oneOrList(name, expected, parser)
                : List.of();
    }

    /** The values of a field that must be one value, or an array of them. */
    public <T> List<T> oneOrList(String name, String expected, Function<String, T> parser) {
        return field(name, expected, any -> true).stream()
                .flatMap(value -> (value.isJsonArray() ? value.getAsJsonArray().asList() : List.of(value)).stream())
                .flatMap(each -> parse(name, each, expected, parser).stream())
                .toList();
    }

    /** A field that must be present and have a certain shape. */
    public Optional<JsonElement> field(String name, String expected, Predicate<JsonElement> hasShape) {
        Optional<JsonElement> value = Optional.ofNullable(json.get(name)).filter(hasShape);
        if (value.isEmpty()) {
            reject(name, expected);
        }
        return value;
    }

    /** An object within this one, whose errors are collected here, under its path. */
    public Optional<JsonFields> nested(String path, JsonElement value) {
        if (!value.isJsonObject()) {
            errors.add(prefix + path + " " + shown(value) + ": expected an object");
            return Optional.empty();
        }
        return Optional.of(new JsonFields(value.getAsJsonObject(), prefix + path + ".", errors));
    }

    /** Parses a value that is not a field of its own, such as an element or a key. */
    public <T> Optional<T> parse(String name, JsonElement value, String expected, Function<String, T> parser) {
        try {
            return Optional.of(parser.apply(value.isJsonPrimitive() ? value.getAsString() : ""));
        } catch (IllegalArgumentException e) {
            boolean hasReason = e.getMessage() != null && !(e instanceof NumberFormatException);
            String reason = hasReason ? "; " + e.getMessage() : "";
            errors.add(prefix + name + " " + shown(value) + ": expected " + expected + reason);
            return Optional.empty();
        }
    }

    /** Adds an error with the field's value. */
    public void reject(String name, String expected) {
        String value = json.has(name) ? shown(json.get(name)) : "is missing";
        errors.add(prefix + name + " " + value + ": expected " + expected);
    }

    /** Errors are also logged, so they leave out the password of a URL. */
    private static String shown(JsonElement value) {
        return PeerUrls.redact(value.toString());
    }

    public boolean has(String name) {
        return json.has(name);
    }

    /** Whether there is no error so far. */
    public boolean isValid() {
        return errors.isEmpty();
    }

    /** Throws an IllegalArgumentException that names every error, if there are any. */
    public void validate() {
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", errors));
        }
    }
}
