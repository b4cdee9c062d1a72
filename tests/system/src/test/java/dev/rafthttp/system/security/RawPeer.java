package dev.rafthttp.system.security;

import dev.rafthttp.MemberId;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.RawConnection;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/**
 * A raw HTTP client that impersonates a peer of member {@code a}. Opens a new connection for each request.
 *
 * @param tls the TLS context for https URLs
 * @param version the only TLS version to offer
 */
record RawPeer(MemberId id, URI url, SSLContext tls, String version) {
    /** The status reported when the server aborts the handshake or closes the connection without responding. */
    static final int DISCONNECTED = -1;

    record Response(int status, String location) {
        boolean isSuccess() {
            return status / 100 == 2;
        }
    }

    Response request(String methodAndTarget, String headers, byte[] body) {
        return send(methodAndTarget, headers + "\nContent-Length: " + body.length, body);
    }

    /** Sends a chunked request body that consists of a single chunk. */
    Response stream(String methodAndTarget, byte[] chunk) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        body.writeBytes(ascii(Integer.toHexString(chunk.length) + "\n"));
        body.writeBytes(chunk);
        body.writeBytes(ascii("\n0\n\n"));
        return send(
                methodAndTarget,
                "Content-Type: application/octet-stream\nTransfer-Encoding: chunked",
                body.toByteArray());
    }

    private Response send(String methodAndTarget, String headers, byte[] body) {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(ascii(methodAndTarget + " HTTP/1.1\nHost: " + url.getHost() + "\nX-Server-From: " + id
                + "\nX-Raft-To: " + Relays.A + "\n" + Relays.CLUSTER_HEADERS + headers + "\n\n"));
        request.writeBytes(body);
        boolean isSecure = url.getScheme().equals("https");
        try (RawConnection connection = isSecure ? RawConnection.to(url, tls) : RawConnection.to(url)) {
            if (isSecure) {
                connection.tls().setEnabledProtocols(new String[] {version});
            }
            String response = connection.send(request.toByteArray()).headers();
            while (response.startsWith("HTTP/1.1 1")) {
                response = connection.headers();
            }
            Matcher location = Pattern.compile("\nLocation: (.*)").matcher(response);
            return new Response(Integer.parseInt(response.split(" ", 3)[1]), location.find() ? location.group(1) : "");
        } catch (UncheckedIOException e) {
            RawConnection.requireDisconnect(e);
            return new Response(DISCONNECTED, "");
        }
    }

    private static byte[] ascii(String lines) {
        return lines.replace("\n", "\r\n").getBytes(StandardCharsets.US_ASCII);
    }
}
