package dev.rafthttp.cli.decode;

import dev.rafthttp.internal.protocol.Protocol;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One direction of a captured HTTP/1.1 connection, as the body of one of its messages. A capture without headers is passed on as it
 * is. The capture may end anywhere, as that of a running stream does. Belongs to one thread.
 */
final class HttpCapture extends InputStream {
    /** Those of POST, GET and HTTP. No frame and no block begins with one of them. */
    private static final String FIRST_BYTES = "PGH";

    private static final Pattern POST_OF_FRAMES = Pattern.compile("post \\S*(%s|%s|%s) .*"
            .formatted(Protocol.PUSH_MSGAPP_PATH, Protocol.PUSH_MESSAGE_PATH, Protocol.SNAPSHOT_PATH));

    private static final int MAX_LINE_BYTES = 8 << 10;
    private static final int MAX_HEADER_LINES = 256;

    private final InputStream in;

    /** In lower case. Empty for a bare body. */
    private final List<String> headers = new ArrayList<>();

    private boolean isChunked;

    /** What is left of the chunk, or of a body without chunks. */
    private long left = Long.MAX_VALUE;

    /** Reads the first headers, if there are any. The caller closes the capture. */
    HttpCapture(InputStream capture) throws IOException {
        in = new BufferedInputStream(capture);
        in.mark(1);
        int first = in.read();
        in.reset();
        if (FIRST_BYTES.indexOf(first) >= 0) {
            readHeaders();
        }
    }

    /**
     * Moves to the first body with frames. Probes and others may have used the connection before.
     *
     * @throws IOException if there is none
     */
    void skipToFrames() throws IOException {
        if (headers.isEmpty()) {
            return;
        }
        while (!isStreamResponse() && !POST_OF_FRAMES.matcher(headers.get(0)).matches()) {
            if (!skipMessage()) {
                throw new IOException("none of its HTTP messages is a stream or a snapshot");
            }
        }
    }

    /** Moves to the response to a push stream, and returns its extensions. Empty if no response has any. */
    List<String> pickedExtensions() throws IOException {
        while (!isStreamResponse() || extensions().isEmpty()) {
            if (!skipMessage()) {
                return List.of();
            }
        }
        return extensions();
    }

    private boolean isStreamResponse() {
        return isChunked && headers.get(0).matches("http/\\S+ 200.*");
    }

    /** Returns whether another message follows. */
    private boolean skipMessage() throws IOException {
        transferTo(OutputStream.nullOutputStream());
        readHeaders();
        return !headers.isEmpty();
    }

    private void readHeaders() throws IOException {
        headers.clear();
        for (String line = lineAfterChunk(); !line.isEmpty(); line = line()) {
            headers.add(line.toLowerCase(Locale.ROOT));
            if (headers.size() > MAX_HEADER_LINES) {
                throw new IOException("it has more than " + MAX_HEADER_LINES + " lines of HTTP headers");
            }
        }
        isChunked = values("Transfer-Encoding").contains("chunked");
        List<String> length = values("Content-Length");
        left = isChunked || length.isEmpty() ? 0 : size(length.get(0), 10);
    }

    /** Passes the empty line with which a chunk ends. */
    private String lineAfterChunk() throws IOException {
        String line = line();
        return line.isEmpty() ? line() : line;
    }

    /** Empty at the end of the capture. */
    private String line() throws IOException {
        byte[] line = new byte[MAX_LINE_BYTES];
        int length = 0;
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                return "";
            }
            if (length == line.length) {
                throw new IOException("it has a line of HTTP with more than " + MAX_LINE_BYTES + " bytes");
            }
            line[length++] = (byte) next;
        }
        return new String(line, 0, length, StandardCharsets.ISO_8859_1).strip();
    }

    private static long size(String text, int radix) throws IOException {
        if (!text.matches(radix == 10 ? "\\d{1,15}" : "\\p{XDigit}{1,15}")) {
            throw new IOException("the size of its HTTP body, or of a chunk, is not a number");
        }
        return Long.parseLong(text, radix);
    }

    /** The elements of a list as HTTP writes it, in lower case. */
    static List<String> tokens(String list) {
        return Stream.of(list.toLowerCase(Locale.ROOT).split(",", -1))
                .map(String::strip)
                .filter(token -> !token.isEmpty())
                .toList();
    }

    private List<String> values(String header) {
        String prefix = header.toLowerCase(Locale.ROOT) + ":";
        return headers.stream()
                .filter(line -> line.startsWith(prefix))
                .flatMap(line -> tokens(line.substring(prefix.length())).stream())
                .toList();
    }

    boolean isResponse() {
        return !headers.isEmpty() && headers.get(0).startsWith("http/");
    }

    /** Those that a request offers, or those that a response has picked. */
    List<String> extensions() {
        return values(Protocol.EXTENSIONS);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] some, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (left == 0 && isChunked) {
            String line = lineAfterChunk();
            left = line.isEmpty() ? 0 : size(line.split(";", -1)[0].strip(), 16);
            isChunked = left > 0;
        }
        if (left == 0) {
            return -1;
        }
        int read = in.read(some, offset, (int) Math.min(length, left));
        left -= Math.max(read, 0);
        return read;
    }
}
