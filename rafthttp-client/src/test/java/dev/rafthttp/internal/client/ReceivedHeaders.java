package dev.rafthttp.internal.client;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The raw request line and headers of a received request.
 *
 * @param requestLine the first line
 * @param fields the header lines, as {@code Name: value}
 */
record ReceivedHeaders(String requestLine, List<String> fields) {

    /** Reads the headers of one request, or returns null if the connection closed before the request line. */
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

    /** Reads up to the next CRLF, or returns null at end of stream. */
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

    /**
     * Returns the header lines. The incarnation and sequence number vary between runs, so they are replaced with
     * placeholders.
     */
    List<String> knownFields() {
        return fields.stream()
                .map(field -> field.replaceFirst("(X-Rafthttp-Incarnation: )[0-9a-f-]{36}$", "$1(a UUID)"))
                .map(field -> field.replaceFirst("(X-Rafthttp-Sequence: )\\d+$", "$1(a number)"))
                .toList();
    }

    /** Returns all values of the named field. */
    List<String> all(String name) {
        String prefix = name + ": ";
        return fields.stream()
                .filter(field -> field.regionMatches(true, 0, prefix, 0, prefix.length()))
                .map(field -> field.substring(prefix.length()))
                .toList();
    }

    /** Reads a body of the size given by {@code Content-Length}. */
    byte[] readBody(InputStream in) throws IOException {
        List<String> length = all("Content-Length");
        return in.readNBytes(length.isEmpty() ? 0 : Integer.parseInt(length.get(0)));
    }

    /** Reads the data of one chunk, or returns null at the terminating chunk or end of stream. */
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
