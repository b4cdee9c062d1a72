package dev.rafthttp.resilience;

import static dev.rafthttp.testkit.RawConnection.readThrough;

import dev.rafthttp.testkit.SocketServer;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A loopback reverse proxy that simulates the quirks of real proxies. It parses each request, but streams responses
 * back unchanged.
 */
final class HttpProxy implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("\r\nContent-Length: (\\d+)");

    private final SocketServer listener = SocketServer.bind(0);

    volatile URI target;
    volatile int maxBodyBytes = 1_000_000;
    volatile Filter filter = (headers, body) -> {};

    /**
     * Intercepts each fixed-length request, and the headers of each chunked upload part. May block, modify the body, or
     * throw to close the connection.
     */
    interface Filter {
        void pass(String headers, byte[] body) throws IOException;
    }

    /** The number of message streams that ended normally. */
    final AtomicInteger endedStreams = new AtomicInteger();

    /** The number of standby streams that have started. */
    final AtomicInteger renewals = new AtomicInteger();

    /** Runs before each response buffer is forwarded. May block. */
    volatile Runnable beforeResponse = () -> {};

    volatile Chunked chunked;

    /** Fixed-length requests to this path receive 404. */
    volatile String blockedPath = "/none";

    /** Whether the proxy responds to probes itself without a cluster ID, as etcd behind a relay does. */
    volatile boolean respondsToProbes;

    /** The maximum age of a chunked request, which is checked whenever a chunk arrives. */
    volatile Duration maxAge = Duration.ofDays(1);

    /** The handling of chunked requests. */
    enum Chunked {
        PASSED,
        /** Buffers the entire body, so a stream is never forwarded. */
        BUFFERED,
        /** Forwards the headers and the response, but buffers the request body. */
        HEADERS_ONLY,
        REFUSED
    }

    HttpProxy(URI target, Chunked chunked) {
        this.target = target;
        this.chunked = chunked;
        listener.start(this::serve);
    }

    URI url() {
        return listener.url();
    }

    private void serve(Socket client) throws IOException {
        URI url = target;
        try (client;
                Socket server = new Socket(url.getHost(), url.getPort())) {
            listener.fork(server, responses -> {
                try (client) {
                    passResponses(responses.getInputStream(), client.getOutputStream());
                }
            });
            InputStream in = new BufferedInputStream(client.getInputStream());
            while (true) {
                passRequest(in, server.getOutputStream(), client.getOutputStream());
            }
        }
    }

    private void passResponses(InputStream server, OutputStream client) throws IOException {
        byte[] piece = new byte[8 << 10];
        for (int length = server.read(piece); length >= 0; length = server.read(piece)) {
            beforeResponse.run();
            client.write(piece, 0, length);
        }
    }

    private void passRequest(InputStream in, OutputStream server, OutputStream client) throws IOException {
        String headers = readThrough(in, "\r\n\r\n").replaceFirst("\r\n", "\r\nX-Forwarded-For: 127.0.0.1\r\n");
        if (!headers.contains("Transfer-Encoding: chunked")) {
            Matcher length = LENGTH.matcher(headers);
            byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
            if (body.length > maxBodyBytes) {
                write(client, "HTTP/1.1 413 Content Too Large\r\nContent-Length: 0\r\n\r\n");
            } else if (headers.contains(" " + blockedPath)) {
                write(client, "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
            } else if (respondsToProbes && headers.startsWith("GET /raft/probing ")) {
                write(client, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
            } else {
                filter.pass(headers, body);
                write(server, headers);
                server.write(body);
            }
        } else if (chunked == Chunked.PASSED) {
            renewals.addAndGet(headers.contains("standby") ? 1 : 0);
            if (headers.startsWith("PATCH ")) {
                filter.pass(headers, new byte[0]);
            }
            write(server, headers);
            passChunks(in, server);
            endedStreams.incrementAndGet();
        } else if (chunked == Chunked.HEADERS_ONLY) {
            renewals.addAndGet(headers.contains("standby") ? 1 : 0);
            write(server, headers);
            in.transferTo(OutputStream.nullOutputStream());
        } else {
            write(
                    client,
                    chunked == Chunked.BUFFERED
                            ? "HTTP/1.1 100 Continue\r\n\r\n"
                            : "HTTP/1.1 411 Length Required\r\nContent-Length: 0\r\n\r\n");
            in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private void passChunks(InputStream in, OutputStream server) throws IOException {
        long start = System.nanoTime();
        for (int size = -1; size != 0; ) {
            // Jetty sends a chunk's trailing CRLF with the next chunk.
            String line = readThrough(in, "\r\n");
            if (System.nanoTime() - start > maxAge.toNanos()) {
                throw new IOException("request exceeded the maximum age");
            }
            write(server, line);
            if (!line.isBlank()) {
                size = Integer.parseInt(line.strip(), 16);
                server.write(in.readNBytes(size == 0 ? 2 : size));
            }
        }
    }

    private static void write(OutputStream out, String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() {
        listener.close();
    }
}
