package dev.rafthttp.testkit;

import static dev.rafthttp.testkit.RawConnection.readThrough;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A loopback reverse proxy that simulates the quirks of real proxies. It parses each request, but streams responses
 * back unchanged. Its settings may change at any time.
 */
public final class HttpProxy implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("\r\nContent-Length: (\\d+)");
    private static final String EXPECT = "Expect: 100-continue\r\n";

    /** The server for new connections. */
    public volatile URI target;

    public volatile Chunked chunked;

    /** The size limit of a fixed-length body. */
    public volatile int maxBodyBytes = 1_000_000;

    public volatile Filter filter = (headers, body) -> {};

    /** Fixed-length requests to this path receive 404. */
    public volatile String blockedPath = "/none";

    /** Whether the proxy responds to probes itself without a cluster ID, as etcd behind a relay does. */
    public volatile boolean respondsToProbes;

    /** The maximum age of a chunked request, which is checked whenever a chunk arrives. */
    public volatile Duration maxAge = Duration.ofDays(1);

    /** The number of message streams that ended normally. */
    public final AtomicInteger endedStreams = new AtomicInteger();

    /** The number of standby streams that have started. */
    public final AtomicInteger renewals = new AtomicInteger();

    private final TcpProxy tcp;

    /**
     * Intercepts each fixed-length request, and the headers of each chunked upload part. May block, modify the body, or
     * throw to close the connection.
     */
    public interface Filter {
        void pass(String headers, byte[] body) throws IOException;
    }

    /** The handling of chunked requests. */
    public enum Chunked {
        PASSED,
        /** Buffers the entire body, so a stream is not forwarded while it is open. */
        BUFFERED,
        /** Forwards the headers and the response, but never the request body. */
        HEADERS_ONLY,
        REFUSED
    }

    public HttpProxy(URI target, Chunked chunked) {
        this(SocketServer.bind(0), target, chunked);
    }

    /** Starts a proxy on the given server. If that has a TLS socket, the proxy terminates TLS. */
    public HttpProxy(SocketServer listener, URI target, Chunked chunked) {
        this.target = target;
        this.chunked = chunked;
        tcp = new TcpProxy(listener, client -> this.target, this::passRequests);
    }

    public URI url() {
        return tcp.url();
    }

    /** Returns the proxy's connections, for network faults. Closing them closes the proxy. */
    public TcpProxy tcp() {
        return tcp;
    }

    private void passRequests(InputStream fromClient, OutputStream server, OutputStream client) throws IOException {
        InputStream in = new BufferedInputStream(fromClient);
        while (true) {
            String headers = readThrough(in, "\r\n\r\n").replaceFirst("\r\n", "\r\nX-Forwarded-For: 127.0.0.1\r\n");
            if (headers.contains("Transfer-Encoding: chunked")) {
                passChunked(headers, in, server, client);
            } else {
                passFixedLength(requestBody(headers, client), in, server, client);
            }
        }
    }

    /** Asks for the body in the server's place, if the client waits for that. Returns the headers to forward. */
    private static String requestBody(String headers, OutputStream client) throws IOException {
        if (headers.contains(EXPECT)) {
            write(client, "HTTP/1.1 100 Continue\r\n\r\n");
        }
        return headers.replace(EXPECT, "");
    }

    private void passFixedLength(String headers, InputStream in, OutputStream server, OutputStream client)
            throws IOException {
        Matcher length = LENGTH.matcher(headers);
        byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
        if (body.length > maxBodyBytes) {
            respond(client, "413 Content Too Large");
        } else if (headers.contains(" " + blockedPath)) {
            respond(client, "404 Not Found");
        } else if (respondsToProbes && headers.startsWith("GET /raft/probing ")) {
            respond(client, "200 OK");
        } else {
            filter.pass(headers, body);
            write(server, headers);
            server.write(body);
        }
    }

    private void passChunked(String headers, InputStream in, OutputStream server, OutputStream client)
            throws IOException {
        switch (chunked) {
            case PASSED -> {
                if (headers.startsWith("PATCH ")) {
                    filter.pass(headers, new byte[0]);
                }
                passHeaders(headers, server);
                passChunks(in, server);
                endedStreams.incrementAndGet();
            }
            case BUFFERED -> {
                ByteArrayOutputStream request = new ByteArrayOutputStream();
                write(request, requestBody(headers, client));
                passChunks(in, request);
                request.writeTo(server);
            }
            case HEADERS_ONLY -> {
                passHeaders(headers, server);
                in.transferTo(OutputStream.nullOutputStream());
            }
            case REFUSED -> {
                respond(client, "411 Length Required");
                in.transferTo(OutputStream.nullOutputStream());
            }
        }
    }

    private void passHeaders(String headers, OutputStream server) throws IOException {
        renewals.addAndGet(headers.contains("standby") ? 1 : 0);
        write(server, headers);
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

    private static void respond(OutputStream client, String status) throws IOException {
        write(client, "HTTP/1.1 " + status + "\r\nContent-Length: 0\r\n\r\n");
    }

    private static void write(OutputStream out, String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() {
        tcp.close();
    }
}
