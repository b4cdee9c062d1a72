package dev.rafthttp.admin.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes messages as {@linkplain MessageJson JSON} incrementally, so that their data is never copied whole. The caller
 * appends parts, and {@link #next} encodes them on demand. Not thread-safe.
 */
public final class MessageJsonEncoder {
    /**
     * Number of bytes to encode at a time. Must be a multiple of three, so that the Base64 pieces can be concatenated
     * without padding.
     */
    private static final int BASE64_INPUT_BYTES = 24 << 10;

    private static final int PIECE_BYTES = 32 << 10;

    /**
     * The parts that remain to be encoded. Each is a String, an InputStream to encode as Base64, or an Iterator over
     * more parts.
     */
    private final Deque<Object> pending = new ArrayDeque<>();

    private char lastChar = '{';

    /**
     * Returns an upper bound for the bytes that the encoder copies at once. It serializes unknown fields whole, so the
     * bound is the size of everything but the data.
     */
    public static long copiedBytes(Message message) {
        long data = (long) message.getContext().size()
                + message.getSnapshot().getData().size();
        for (Entry entry : message.getEntriesList()) {
            data += entry.getData().size();
        }
        return message.getSerializedSize() - data;
    }

    /** Appends ASCII text. A leading comma is omitted at the start of an object or array. */
    public MessageJsonEncoder text(String text) {
        pending.add(text);
        return this;
    }

    /** Appends the fields of a message, without braces. */
    public MessageJsonEncoder fields(MessageOrBuilder message) {
        pending.add(fieldsOf(message));
        return this;
    }

    /** Appends the {@code group} and {@code member} fields if the received message belongs to a group. */
    public MessageJsonEncoder route(Envelope envelope) {
        return envelope.group() == Envelope.NO_GROUP
                ? this
                : text(",\"group\":\"" + Long.toUnsignedString(envelope.group()) + "\",\"member\":\""
                        + Long.toUnsignedString(envelope.peer().value()) + "\"");
    }

    /**
     * Returns the next piece, or null if everything has been encoded.
     *
     * @throws UncheckedIOException if a stream cannot be read
     */
    public @Nullable ByteBuffer next() {
        StringBuilder piece = new StringBuilder();
        while (piece.length() < PIECE_BYTES && !pending.isEmpty()) {
            Object part = pending.removeFirst();
            if (part instanceof String text) {
                append(text, piece);
            } else if (part instanceof InputStream content) {
                appendBase64(content, piece);
            } else if (part instanceof Iterator<?> parts && parts.hasNext()) {
                pending.addFirst(parts);
                pending.addFirst(parts.next());
            }
        }
        return piece.isEmpty() ? null : ByteBuffer.wrap(piece.toString().getBytes(StandardCharsets.US_ASCII));
    }

    /** Encodes all remaining parts and returns them as one string. */
    public String remainingText() {
        StringBuilder text = new StringBuilder();
        for (ByteBuffer piece = next(); piece != null; piece = next()) {
            text.append(StandardCharsets.US_ASCII.decode(piece));
        }
        return text.toString();
    }

    private void append(String text, StringBuilder piece) {
        int start = text.startsWith(",") && (lastChar == '{' || lastChar == '[') ? 1 : 0;
        if (start < text.length()) {
            piece.append(text, start, text.length());
            lastChar = text.charAt(text.length() - 1);
        }
    }

    private void appendBase64(InputStream content, StringBuilder piece) {
        try {
            byte[] bytes = content.readNBytes(BASE64_INPUT_BYTES);
            piece.append(Base64.getEncoder().encodeToString(bytes));
            if (bytes.length == BASE64_INPUT_BYTES) {
                pending.addFirst(content);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Iterator<Object> fieldsOf(MessageOrBuilder message) {
        List<Object> parts = new ArrayList<>();
        message.getAllFields().forEach((field, value) -> {
            parts.add(",\"" + field.getName() + "\":");
            parts.add(field.isRepeated() ? parts("[", elementsOf((List<?>) value), "]") : valueOf(value));
        });
        UnknownFieldSet unknown = message.getUnknownFields();
        if (unknown.getSerializedSize() > 0) {
            addUnknown(message, parts);
        }
        return parts.iterator();
    }

    private static void addUnknown(MessageOrBuilder message, List<Object> parts) {
        UnknownFieldSet.Builder rest = message.getUnknownFields().toBuilder();
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            Integer number = UnnamedFields.enumNumber(message, field);
            if (number != null) {
                parts.add(",\"" + field.getName() + "\":" + number);
                rest.clearField(field.getNumber());
            }
        }
        ByteString encoded = rest.build().toByteString();
        if (!encoded.isEmpty()) {
            parts.add(",\"" + UnnamedFields.NAME + "\":");
            parts.add(valueOf(encoded));
        }
    }

    private static Iterator<?> elementsOf(List<?> values) {
        return values.stream().map(value -> parts(",", valueOf(value))).iterator();
    }

    /**
     * Converts a field value to its JSON form. Supports only the types used in raft.proto, where all integers are
     * unsigned 64-bit values.
     */
    private static Object valueOf(Object value) {
        if (value instanceof MessageOrBuilder message) {
            return parts("{", fieldsOf(message), "}");
        } else if (value instanceof ByteString bytes) {
            return parts("\"", bytes.newInput(), "\"");
        } else if (value instanceof EnumValueDescriptor constant) {
            return "\"" + constant.getName() + "\"";
        } else if (value instanceof Long number) {
            return "\"" + Long.toUnsignedString(number) + "\"";
        }
        return ((Boolean) value).toString();
    }

    private static Iterator<Object> parts(Object... parts) {
        return List.of(parts).iterator();
    }
}
