package dev.rafthttp.cli.tap;

import com.google.gson.JsonIOException;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonSyntaxException;
import dev.rafthttp.admin.client.SidecarHttp;
import dev.rafthttp.admin.client.TrustedCa;
import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.admin.tap.Tap;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpHeader;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client for the status and {@link Tap#PATH} endpoints of a sidecar or relay. Not thread-safe, except that any
 * thread may call {@link #close} to abort a request.
 */
public final class TapClient implements AutoCloseable {
    private static final String UNKNOWN_SERVER = "the server is not a rafthttp sidecar or relay";

    private final URI node;
    private final Duration timeout;
    private final SidecarHttp http;
    private final Map<String, String> headers;
    private final StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");

    /** Consumes the body of a tap response. */
    public interface ResponseReader {
        void read(InputStream lines) throws IOException, InterruptedException;
    }

    /**
     * @param node {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param trusted the CA for verifying the server certificate, or empty to use the JVM's trust store
     * @param json whether to request JSON instead of text
     */
    TapClient(URI node, Optional<TokenFile> token, Optional<TrustedCa> trusted, Duration timeout, boolean json) {
        this.node = node;
        this.timeout = timeout;
        http = new SidecarHttp(node, token, trusted, timeout);
        http.start();
        headers = Map.of(HttpHeader.ACCEPT.asString(), json ? "application/json" : "text/plain");
    }

    /**
     * Returns the response to {@code GET /v1/status}.
     *
     * @throws CannotRunException if the request fails or the server is not a sidecar or relay
     */
    public JsonObject status() throws InterruptedException {
        try (Reader body = new InputStreamReader(http.getDocument("/v1/status"), StandardCharsets.UTF_8)) {
            if (JsonParser.parseReader(body) instanceof JsonObject status
                    && status.has("problems")
                    && (status.has("peers") || status.has("members"))) {
                return status;
            }
            throw new IOException(UNKNOWN_SERVER);
        } catch (JsonSyntaxException e) {
            throw new CannotRunException("cannot get status from " + node + ": " + UNKNOWN_SERVER, e);
        } catch (IOException | JsonIOException e) {
            if (isTimeout(e)) {
                throw new CannotRunException(
                        "cannot get status from " + node + ": no response within " + timeout.toMillis()
                                + " ms; on a busy machine, raise --timeout",
                        e);
            }
            if (e.getCause() instanceof ExecutionException failed
                    && failed.getCause() instanceof SocketException socketError) {
                throw new CannotRunException(
                        "cannot connect to " + node + ": " + socketError.getMessage()
                                + "; check that --node matches the --listen-node of a running sidecar or relay",
                        e);
            }
            throw new CannotRunException("cannot get status from " + node + ": " + e.getMessage(), e);
        }
    }

    private static boolean isTimeout(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof TimeoutException || cause instanceof SocketTimeoutException);
    }

    /** Adds a message filter to the tap request. A null value is ignored. */
    void filter(String name, @Nullable String value) {
        if (value != null) {
            query.add(name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8));
        }
    }

    /**
     * Streams the tap response, one line per message, until stopped.
     *
     * @param stop counted down to stop reading
     * @param reader called once the response headers arrive
     * @throws CannotRunException if the request or the reader fails, or the server ends the response
     */
    public void read(CountDownLatch stop, ResponseReader reader) throws InterruptedException {
        closeOnStop(stop);
        try (InputStream lines = http.get(Tap.PATH + query, headers)) {
            reader.read(lines);
            throw new IOException("the server closed the stream");
        } catch (IOException e) {
            if (stop.getCount() > 0) {
                throw new CannotRunException("cannot tap " + node + ": " + e.getMessage(), e);
            }
        }
    }

    /** Starts a daemon thread that closes this client when {@code stop} is counted down. */
    private void closeOnStop(CountDownLatch stop) {
        Thread watcher = new Thread(
                () -> {
                    try {
                        stop.await();
                        close();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "tap-stop");
        watcher.setDaemon(true);
        watcher.start();
    }

    @Override
    public void close() {
        http.close();
    }
}
