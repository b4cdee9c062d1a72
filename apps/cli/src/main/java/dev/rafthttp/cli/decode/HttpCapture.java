package dev.rafthttp.cli.decode;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpParser;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpVersion;
import org.jspecify.annotations.Nullable;

/**
 * Extracts a stream or snapshot body from one direction of a captured HTTP/1.1 connection. A capture without HTTP
 * headers is treated as a raw body. The capture may be truncated at any point.
 */
final class HttpCapture {
    /**
     * The first bytes of "POST", "GET" and "HTTP". These identify an HTTP capture, because no frame or block starts
     * with any of them.
     */
    private static final String HTTP_FIRST_BYTES = "PGH";

    private static final Pattern FRAMES_PATH = Pattern.compile(".*/raft/(stream/msgappv2|stream/message|snapshot)");
    private static final int BUFFER_BYTES = 64 << 10;

    private final InputStream in;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).limit(0);
    private final boolean response;

    /** The HTTP parser, or null if the capture is a raw body. */
    private final @Nullable HttpParser parser;

    private final HttpFields.Mutable headers = HttpFields.build();
    private boolean postsFrames;
    private int status;
    private @Nullable ByteBuffer content;
    private @Nullable HttpException failure;

    /** The caller is responsible for closing {@code in}. */
    HttpCapture(InputStream in) throws IOException {
        this.in = in;
        int first = fill() ? buffer.get(0) : 0;
        response = first == 'H';
        Handler handler = new Handler();
        if (response) {
            parser = new HttpParser((HttpParser.ResponseHandler) handler, BUFFER_BYTES);
        } else if (HTTP_FIRST_BYTES.indexOf(first) >= 0) {
            parser = new HttpParser((HttpParser.RequestHandler) handler, BUFFER_BYTES);
        } else {
            parser = null;
        }
    }

    boolean isResponse() {
        return response;
    }

    /**
     * Advances to the next HTTP message whose body contains frames, skipping others such as probes.
     *
     * @return false if there is no such message
     */
    boolean nextStream() throws IOException {
        if (parser == null) {
            return true;
        }
        while (nextMessage(parser)) {
            if (postsFrames || (status == HttpStatus.OK_200 && headers.contains(HttpHeader.TRANSFER_ENCODING))) {
                return true;
            }
        }
        return false;
    }

    /** Skips the rest of the current message, and parses the headers of the next one. */
    private boolean nextMessage(HttpParser http) throws IOException {
        while (!http.isStart() && !http.isComplete()) {
            if (!parse(http)) {
                return false;
            }
        }
        http.reset();
        headers.clear();
        while (http.inHeaderState()) {
            if (!parse(http)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the extensions offered by the current request or selected by the current response. */
    List<String> extensions() {
        return headers.getCSV("X-Rafthttp-Extensions", false).stream()
                .map(token -> token.toLowerCase(Locale.ROOT))
                .toList();
    }

    /**
     * Returns the next chunk of the current body, or null at its end. The chunk must be consumed before the next call.
     */
    @Nullable ByteBuffer read() throws IOException {
        if (parser == null) {
            return fill() ? buffer : null;
        }
        content = null;
        while (content == null && !parser.isComplete()) {
            if (!parse(parser)) {
                break;
            }
        }
        return content;
    }

    /** Parses up to the next event. Returns false at the end of the capture. */
    private boolean parse(HttpParser http) throws IOException {
        boolean paused = http.parseNext(buffer);
        if (failure != null) {
            throw new IOException("invalid HTTP: " + failure.getReason());
        }
        return paused || fill();
    }

    private boolean fill() throws IOException {
        if (!buffer.hasRemaining()) {
            buffer.clear().limit(Math.max(0, in.read(buffer.array())));
        }
        return buffer.hasRemaining();
    }

    /** Pauses the parser after the headers, after each piece of content, and after the message. */
    private final class Handler implements HttpParser.RequestHandler, HttpParser.ResponseHandler {
        @Override
        public void startRequest(String method, String uri, HttpVersion version) {
            postsFrames = method.equals("POST") && FRAMES_PATH.matcher(uri).matches();
        }

        @Override
        public void startResponse(HttpVersion version, int code, String reason) {
            status = code;
        }

        @Override
        public void parsedHeader(HttpField field) {
            headers.add(field);
        }

        @Override
        public boolean headerComplete() {
            return true;
        }

        @Override
        public boolean content(ByteBuffer bytes) {
            content = bytes;
            return true;
        }

        @Override
        public boolean contentComplete() {
            return false;
        }

        @Override
        public boolean messageComplete() {
            return true;
        }

        /** Jetty also calls this for a malformed chunk. */
        @Override
        public void earlyEOF() {
            badMessage(new HttpException.RuntimeException(HttpStatus.BAD_REQUEST_400, "malformed body"));
        }

        @Override
        public void badMessage(HttpException cause) {
            failure = cause;
        }
    }
}
