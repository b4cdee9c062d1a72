package dev.rafthttp.system.matrix;

import static dev.rafthttp.testkit.RawConnection.readThrough;

import dev.rafthttp.system.matrix.Combination.Route;
import dev.rafthttp.testkit.SocketServer;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A TCP forwarder or reverse proxy in front of a member. Counts bytes and injects resets and bit flips. */
final class Middlebox implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("\r\nContent-Length: (\\d+)");
    private static final String EXPECT = "Expect: 100-continue\r\n";

    /** Writes larger than this are assumed to contain entry data rather than only headers. */
    private static final int MAX_HEADER_BYTES = 4 << 10;

    private final Route route;
    private final URI member;
    private final SocketServer server;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean flipsBit = new AtomicBoolean();

    /** Starts forwarding to {@code member}. If {@code listener} is a TLS socket, the proxy terminates TLS. */
    Middlebox(Route route, ServerSocket listener, URI member) {
        this.route = route;
        this.member = member;
        server = new SocketServer(listener);
        server.start(this::serve);
    }

    int port() {
        return server.url().getPort();
    }

    /** Returns the number of bytes forwarded in both directions. */
    long bytes() {
        return bytes.get();
    }

    void reset() {
        server.closeConnections();
    }

    /** Sets whether to flip a bit in the next large write to the member. */
    void flipBit(boolean flips) {
        flipsBit.set(flips);
    }

    private void serve(Socket client) throws IOException {
        try (client;
                Socket upstream = new Socket(member.getHost(), member.getPort())) {
            server.fork(upstream, responses -> {
                try (client) {
                    copy(responses.getInputStream(), client.getOutputStream());
                }
            });
            InputStream in = new BufferedInputStream(client.getInputStream());
            OutputStream out = toMember(upstream);
            while (route.isReverseProxy()) {
                forwardRequest(in, out, client.getOutputStream());
            }
            copy(in, out);
        }
    }

    private void copy(InputStream in, OutputStream out) throws IOException {
        byte[] buffer = new byte[16 << 10];
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
            bytes.addAndGet(count);
            out.write(buffer, 0, count);
        }
    }

    private OutputStream toMember(Socket upstream) throws IOException {
        return new FilterOutputStream(upstream.getOutputStream()) {
            @Override
            public void write(byte[] data, int offset, int length) throws IOException {
                if (length > MAX_HEADER_BYTES && flipsBit.getAndSet(false)) {
                    data[offset + length / 2] ^= 1;
                }
                out.write(data, offset, length);
            }
        };
    }

    private void forwardRequest(InputStream in, OutputStream member, OutputStream client) throws IOException {
        String headers = readThrough(in, "\r\n\r\n").replaceFirst("\r\n", "\r\nX-Forwarded-For: 127.0.0.1\r\n");
        if (route == Route.STREAMING_PROXY) {
            member.write(headers.getBytes(StandardCharsets.ISO_8859_1));
            forwardBody(headers, in, member);
            return;
        }
        if (headers.contains(EXPECT)) {
            client.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        forwardBody(headers, in, body);
        member.write(headers.replace(EXPECT, "").getBytes(StandardCharsets.ISO_8859_1));
        body.writeTo(member);
    }

    private void forwardBody(String headers, InputStream in, OutputStream out) throws IOException {
        if (!headers.contains("Transfer-Encoding: chunked")) {
            Matcher length = LENGTH.matcher(headers);
            forward(length.find() ? Integer.parseInt(length.group(1)) : 0, in, out);
            return;
        }
        for (int size = -1; size != 0; ) {
            // Jetty sends a chunk's trailing CRLF together with the next chunk.
            String line = readThrough(in, "\r\n");
            out.write(line.getBytes(StandardCharsets.ISO_8859_1));
            if (!line.isBlank()) {
                size = Integer.parseInt(line.strip(), 16);
                forward(size == 0 ? 2 : size, in, out);
            }
        }
    }

    private void forward(int count, InputStream in, OutputStream out) throws IOException {
        byte[] data = in.readNBytes(count);
        bytes.addAndGet(data.length);
        out.write(data);
    }

    @Override
    public void close() {
        server.close();
    }
}
