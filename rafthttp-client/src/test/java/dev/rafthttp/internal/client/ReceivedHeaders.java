package dev.rafthttp.internal.client;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request's line and headers as they were on the wire.
 *
 * @param requestLine its first line
 * @param fields the others, as {@code Name: value}
 */
record ReceivedHeaders(String requestLine, List<String> fields) {

    /** Reads the headers of one request; null if the connection ended before they began. */
    static @Nullable ReceivedHeaders read(InputStream in) throws IOException {
        String first = line(in);
        if (first == null) {
            return null;
        }
        List<String> fields = new ArrayList<>();
        for (String field = line(in); field == null || !field.isEmpty(); field = line(in)) {
            if (field == null) {
                throw new EOFException("the connection ended within the headers of " + first);
            }
            fields.add(field);
        }
        return new ReceivedHeaders(first, List.copyOf(fields));
    }

    /** Reads to the next CRLF; null if there is nothing more. */
    static @Nullable String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int read = in.read(); read >= 0; read = in.read()) {
            if (read == '\n') {
                return line.substring(0, line.length() - 1);
            }
            line.append((char) read);
        }
        return line.isEmpty() ? null : line.toString();
    }

    /** The fields, with placeholders for the instance and the sequence number, which vary. */
    List<String> knownFields() {
        return fields.stream()
                .map(field -> field.replaceFirst("(X-Rafthttp-Instance: )[0-9a-f-]{36}$", "$1(a UUID)"))
                .map(field -> field.replaceFirst("(X-Rafthttp-Sequence: )\\d+$", "$1(a number)"))
                .toList();
    }

    /** The values of a field. */
    List<String> all(String name) {
        String prefix = name + ": ";
        return fields.stream()
                .filter(field -> field.regionMatches(true, 0, prefix, 0, prefix.length()))
                .map(field -> field.substring(prefix.length()))
                .toList();
    }

    /** Reads the body that these headers announce with {@code Content-Length}. */
    byte[] readBody(InputStream in) throws IOException {
        List<String> length = all("Content-Length");
        return in.readNBytes(length.isEmpty() ? 0 : Integer.parseInt(length.get(0)));
    }

    /** Reads the data of one chunk; null at the last one, or at the end of the connection. */
    static byte @Nullable [] readChunk(InputStream in) throws IOException {
        String size = line(in);
        if (size == null) {
            return null;
        }
        int length = Integer.parseInt(size, 16);
        byte[] data = in.readNBytes(length);
        line(in);
        return length == 0 || data.length < length ? null : data;
    }

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
