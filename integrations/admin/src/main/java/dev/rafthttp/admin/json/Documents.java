package dev.rafthttp.admin.json;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the API's JSON documents. Records become objects with fields in component order. IDs, URLs and timestamps
 * become strings, and lanes, dialects and reasons become their labels. Null and empty optional components are omitted.
 */
public final class Documents {
    private static final GsonBuilder BUILDER = new GsonBuilder()
            .disableHtmlEscaping()
            .enableComplexMapKeySerialization()
            .registerTypeAdapter(MemberId.class, new AsText<>(MemberId::toString))
            .registerTypeAdapter(ClusterId.class, new AsText<>(ClusterId::toString))
            .registerTypeAdapter(Instant.class, new AsText<>(Instant::toString))
            .registerTypeAdapter(URI.class, new AsText<>(URI::toString))
            .registerTypeAdapter(Lane.class, new AsText<>(Lane::label))
            .registerTypeAdapter(Dialect.class, new AsText<>(Dialect::label))
            .registerTypeAdapter(DropReason.class, new AsText<>(DropReason::label))
            .registerTypeAdapterFactory(new Optionals());

    private static final Gson ONE_LINE = BUILDER.create();
    private static final Gson INDENTED = BUILDER.setPrettyPrinting().create();

    private Documents() {}

    /** Formats a group ID as a decimal string, because JavaScript rounds large numbers. Returns empty for no group. */
    public static Optional<String> group(long group) {
        return group == Envelope.NO_GROUP ? Optional.empty() : Optional.of(Long.toUnsignedString(group));
    }

    /** Converts a document to a mutable JSON object. */
    public static JsonObject object(Object document) {
        return ONE_LINE.toJsonTree(document).getAsJsonObject();
    }

    /** Serializes a document as a single line. */
    public static String line(JsonElement document) {
        return ONE_LINE.toJson(document);
    }

    /** Serializes a document with indentation and a trailing newline. */
    public static String text(Object document) {
        return INDENTED.toJson(document) + "\n";
    }

    /** A write-only adapter. Client input is validated field by field instead of being deserialized into records. */
    private abstract static class WriteOnly<T> extends TypeAdapter<T> {
        @Override
        public final T read(JsonReader in) {
            throw new UnsupportedOperationException("deserializing documents is not supported");
        }
    }

    private static final class AsText<T> extends WriteOnly<T> {
        private final Function<T, String> text;

        AsText(Function<T, String> text) {
            this.text = text;
        }

        @Override
        public void write(JsonWriter out, @Nullable T value) throws IOException {
            out.value(value == null ? null : text.apply(value));
        }
    }

    /** Serializes an Optional as its value, or as null so that the field is omitted. */
    private static final class Optionals implements TypeAdapterFactory {
        @Override
        @SuppressWarnings("unchecked") // The cast is safe because the raw type is checked first.
        public <T> @Nullable TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
            if (type.getRawType() != Optional.class) {
                return null;
            }
            Type valueType = ((ParameterizedType) type.getType()).getActualTypeArguments()[0];
            return (TypeAdapter<T>) new OptionalAdapter<>(gson.getAdapter(TypeToken.get(valueType)));
        }
    }

    private static final class OptionalAdapter<T> extends WriteOnly<Optional<T>> {
        private final TypeAdapter<T> valueType;

        OptionalAdapter(TypeAdapter<T> valueType) {
            this.valueType = valueType;
        }

        @Override
        public void write(JsonWriter out, Optional<T> value) throws IOException {
            if (value.isPresent()) {
                valueType.write(out, value.get());
            } else {
                out.nullValue();
            }
        }
    }
}
