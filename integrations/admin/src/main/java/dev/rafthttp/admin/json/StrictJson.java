package dev.rafthttp.admin.json;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;

/**
 * Parses JSON strictly according to RFC 8259. Gson's error messages are rewritten, because they refer to Gson's own
 * classes and website.
 */
public final class StrictJson {
    private static final String TRAILING_TEXT = "malformed JSON: unexpected text after the first value";

    private StrictJson() {}

    /**
     * Parses one value. Rejects duplicate keys, because one of the values would be lost.
     *
     * @param utf8 the value, optionally surrounded by whitespace
     * @throws IllegalArgumentException if the input is invalid; the message includes the cause and location
     */
    public static JsonElement parse(ByteBuffer utf8) {
        String text;
        try {
            text = StandardCharsets.UTF_8.newDecoder().decode(utf8).toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("malformed JSON: invalid UTF-8", e);
        }
        JsonReader reader = strict(text);
        boolean hasValue = false;
        try {
            JsonElement value = JsonParser.parseReader(reader);
            hasValue = !text.isBlank();
            if (reader.peek() == JsonToken.END_DOCUMENT) {
                checkDuplicateKeys(strict(text));
                return value;
            }
        } catch (IOException | JsonParseException | IllegalStateException e) {
            throw new IllegalArgumentException(hasValue ? TRAILING_TEXT : "malformed JSON near " + reader.getPath(), e);
        }
        throw new IllegalArgumentException(TRAILING_TEXT);
    }

    /** Returns whether the text begins with a whole value, whatever follows it. */
    public static boolean startsWithValue(String text) {
        try {
            strict(text).skipValue();
            return true;
        } catch (IOException incomplete) {
            return false;
        }
    }

    private static JsonReader strict(String text) {
        JsonReader reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        return reader;
    }

    /** Rejects duplicate keys. Gson would silently keep only the last value. */
    private static void checkDuplicateKeys(JsonReader reader) throws IOException {
        Deque<Set<String>> objects = new ArrayDeque<>();
        for (JsonToken next = reader.peek(); next != JsonToken.END_DOCUMENT; next = reader.peek()) {
            switch (next) {
                case BEGIN_OBJECT -> {
                    reader.beginObject();
                    objects.push(new HashSet<>());
                }
                case END_OBJECT -> {
                    reader.endObject();
                    objects.pop();
                }
                case BEGIN_ARRAY -> reader.beginArray();
                case END_ARRAY -> reader.endArray();
                case NAME -> {
                    String name = reader.nextName();
                    if (!objects.element().add(name)) {
                        throw new IllegalArgumentException("duplicate JSON key " + reader.getPath());
                    }
                }
                default -> reader.skipValue();
            }
        }
    }
}
