package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A sidecar or relay of little memory, in whose endpoints memory runs out, one after the other. */
public final class OutOfMemoryFixture implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final HttpClient http = HttpClient.newHttpClient();
    private final DebuggedJvm jvm;
    private final ChildProcess process;
    private final URI node;

    /**
     * A request, and where memory runs out while it is handled.
     *
     * @param url where it is sent to
     * @param headers the request's line and headers, with plain line ends
     * @param method as in {@link DebuggedJvm#failAt}
     * @param status of the response when there is memory
     * @param isLasting whether that response lasts until the client goes
     * @param before sends what the response needs
     */
    public record Endpoint(
            URI url, String headers, byte[] body, String method, int status, boolean isLasting, Before before) {

        /** What comes before each request. */
        @FunctionalInterface
        public interface Before {
            void prepare() throws Exception;
        }

        /** A request without a body, to which there is one response. */
        public static Endpoint get(URI url, String path, String method) {
            return of(url, "GET " + path, new byte[0], method, 200);
        }

        /** A request to which there is one response. */
        public static Endpoint of(URI url, String headers, byte[] body, String method, int status) {
            return new Endpoint(url, headers, body, method, status, false, () -> {});
        }

        /** The same request, whose response lasts. */
        public Endpoint lasting() {
            return after(before);
        }

        /** The same request, whose response lasts, and needs something first. */
        public Endpoint after(Before what) {
            return new Endpoint(url, headers, body, method, status, true, what);
        }

        byte[] bytes() {
            String[] lines = headers.split("\n", 2);
            String more = lines.length < 2 ? "" : lines[1] + "\n";
            String length = more.contains("Transfer-Encoding") ? "" : "Content-Length: " + body.length + "\n";
            String whole = lines[0] + " HTTP/1.1\nHost: localhost\nConnection: close\n" + more + length + "\n";
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            bytes.writeBytes(whole.replace("\n", "\r\n").getBytes(StandardCharsets.ISO_8859_1));
            bytes.writeBytes(body);
            return bytes.toByteArray();
        }

        @Override
        public String toString() {
            return headers.replaceFirst("(?s)\n.*", "") + " at " + method;
        }
    }

    /** @param node the URL of the API */
    public OutOfMemoryFixture(List<String> arguments, URI node, Path log) throws Exception {
        this.node = node;
        jvm = new DebuggedJvm();
        process = Jvm.rafthttp(List.of("-Xmx64m", jvm.option()), arguments).start(log);
        jvm.attach();
        process.awaitHealthy(node);
    }

    /** Checks that the exchange ends when memory runs out, is counted, leaves nothing behind, and harms no later one. */
    public void check(Endpoint endpoint) throws Exception {
        assertWorks(endpoint);
        long before = errors();
        endpoint.before.prepare();
        jvm.failAt(endpoint.method);

        String response;
        try (Socket socket = send(endpoint)) {
            response = rest(socket);
        }

        jvm.awaitFailure();
        if (!endpoint.isLasting) {
            assertThat(response).startsWith("HTTP/1.1 503 ");
        }
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(errors()).as(process.output()).isEqualTo(before + 1));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(jvm.chargedBytes()).isZero());
        assertWorks(endpoint);
    }

    private void assertWorks(Endpoint endpoint) throws Exception {
        endpoint.before.prepare();
        try (Socket socket = send(endpoint)) {
            InputStream in = socket.getInputStream();
            String status = "HTTP/1.1 " + endpoint.status;
            assertThat(new String(in.readNBytes(status.length()), StandardCharsets.ISO_8859_1))
                    .isEqualTo(status);
            if (!endpoint.isLasting) {
                rest(socket);
            }
        }
    }

    private Socket send(Endpoint endpoint) throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), endpoint.url().getPort());
        socket.setSoTimeout((int) PATIENCE.toMillis());
        socket.getOutputStream().write(endpoint.bytes());
        return socket;
    }

    /** What comes until the connection ends. Fails if it does not. */
    private static String rest(Socket socket) throws IOException {
        ByteArrayOutputStream rest = new ByteArrayOutputStream();
        try {
            socket.getInputStream().transferTo(rest);
        } catch (SocketException reset) {
            // An end like any other.
        }
        return rest.toString(StandardCharsets.ISO_8859_1);
    }

    private long errors() throws Exception {
        String status = http.send(
                        HttpRequest.newBuilder(node.resolve("/v1/status")).build(), BodyHandlers.ofString())
                .body();
        return JsonParser.parseString(status).getAsJsonObject().get("errors").getAsLong();
    }

    /** What the process has logged. */
    public String log() throws IOException {
        return process.output();
    }

    @Override
    public void close() {
        jvm.close();
        process.close();
    }
}
