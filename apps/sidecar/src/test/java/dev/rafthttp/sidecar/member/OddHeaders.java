package dev.rafthttp.sidecar.member;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Requests with one header that breaks the rules of its value. Whatever it says, it is the client's mistake. */
public final class OddHeaders {
    private static final int SILENCE_MILLIS = 30_000;
    private static final int STATUS_BYTES = "HTTP/1.1 200".length();

    private static final List<String> HEADERS = List.of(
            "If-Match",
            "If-None-Match",
            "If-Modified-Since",
            "If-Unmodified-Since",
            "If-Range",
            "Range",
            "Accept",
            "Accept-Charset",
            "Accept-Encoding",
            "Accept-Language",
            "Authorization",
            "Connection",
            "Content-Encoding",
            "Content-Type",
            "Cookie",
            "Expect",
            "Forwarded",
            "Host",
            "Keep-Alive",
            "Last-Event-ID",
            "Origin",
            "Sec-Fetch-Site",
            "TE",
            "Trailer",
            "Upgrade",
            "Via",
            "X-Etcd-Cluster-ID",
            "X-Min-Cluster-Version",
            "X-PeerURLs",
            "X-Rafthttp-Instance",
            "X-Raft-To",
            "X-Server-From",
            "X-Server-Version");

    /** Among them are those for which Jetty answered 500. */
    private static final List<String> VALUES = List.of(
            "",
            "\"a",
            "a\"b",
            "\\",
            ",",
            ";q=",
            "a;b= c",
            "a/b;charset=\"",
            "W/\"",
            "%zz",
            "\u00e9",
            "99999999999999999999",
            "bytes=5-1,,",
            "http://",
            "[::");

    private OddHeaders() {}

    /**
     * Sends a request with each of them.
     *
     * @param request its line without the version, and other headers, with plain line ends
     * @return those that were answered as if the server had made the mistake, with 500, or not at all
     */
    public static List<String> blamedOnTheServer(URI url, String request) throws IOException {
        int end = request.indexOf('\n');
        String line = end < 0 ? request : request.substring(0, end);
        String others = end < 0 ? "" : request.substring(end + 1) + "\n";
        List<String> blamed = new ArrayList<>();
        for (String header : HEADERS) {
            for (String value : VALUES) {
                String odd = header + ": " + value;
                String status = statusOf(url, line + " HTTP/1.1\n" + odd + "\n" + others);
                if (!status.startsWith("HTTP/1.1 ") || status.endsWith(" 500")) {
                    blamed.add(line + " with " + odd + ": " + status);
                }
            }
        }
        return blamed;
    }

    private static String statusOf(URI url, String head) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), url.getPort())) {
            socket.setSoTimeout(SILENCE_MILLIS);
            String host = head.contains("\nHost:") ? "" : "Host: localhost\n";
            // An empty message. Senders of snapshots without any message are slowed down to one per second.
            String body = head.startsWith("POST /raft/snapshot") ? "\0".repeat(Long.BYTES) : "";
            socket.getOutputStream()
                    .write((head + host + "Content-Length: " + body.length() + "\n\n" + body)
                            .replace("\n", "\r\n")
                            .getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readNBytes(STATUS_BYTES), StandardCharsets.ISO_8859_1);
        }
    }
}
