package dev.rafthttp.system.security;

import dev.rafthttp.MemberId;
import dev.rafthttp.relay.fixture.Relays;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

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
        try (Socket socket = connect()) {
            try {
                request.writeTo(socket.getOutputStream());
                return read(new BufferedReader(
                        new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1)));
            } catch (SSLException | SocketException e) {
                return new Response(DISCONNECTED, "");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Socket connect() throws IOException {
        if (url.getScheme().equals("http")) {
            return new Socket(url.getHost(), url.getPort());
        }
        SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(url.getHost(), url.getPort());
        socket.setEnabledProtocols(new String[] {version});
        return socket;
    }

    private static Response read(BufferedReader in) throws IOException {
        int status = DISCONNECTED;
        String location = "";
        for (String line = in.readLine(); line != null && (!line.isEmpty() || status < 200); line = in.readLine()) {
            if (line.startsWith("HTTP/1.1 ")) {
                status = Integer.parseInt(line.split(" ", -1)[1]);
            } else if (line.startsWith("Location: ")) {
                location = line.substring("Location: ".length());
            }
        }
        return new Response(status, location);
    }

    private static byte[] ascii(String lines) {
        return lines.replace("\n", "\r\n").getBytes(StandardCharsets.US_ASCII);
    }
}
