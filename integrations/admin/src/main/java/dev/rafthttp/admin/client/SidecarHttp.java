package dev.rafthttp.admin.client;

import dev.rafthttp.admin.config.SidecarAddress;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.net.UrlHost;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.InputStreamResponseListener;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpCookieStore;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Transport;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP client for one sidecar or relay, over TCP or a Unix socket.
 *
 * <p>One thread calls {@link #start} and {@link #close}, once each; the other methods are thread-safe. The client uses
 * at most eight daemon threads.
 */
public final class SidecarHttp implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarHttp.class);

    /** The thread pool size, which allows for one selector thread and a few I/O threads. */
    private static final int THREADS = 8;

    private static final int MAX_ERROR_BYTES = 4 << 10;

    private final URI sidecar;
    private final UnaryOperator<Request> address;
    private final Optional<? extends Supplier<String>> token;
    private final Duration timeout;
    private final HttpClient http;

    /**
     * Creates an unstarted client.
     *
     * @param sidecar {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param token supplies the bearer token for each request, if one is required
     * @param trusted the CAs for an {@code https} URL; empty to use the JVM's trust store
     * @param timeout how long a request waits for its connection and the response headers
     * @throws IllegalArgumentException if {@code sidecar} is invalid
     */
    public SidecarHttp(
            URI sidecar, Optional<? extends Supplier<String>> token, Optional<TrustedCa> trusted, Duration timeout) {
        this.sidecar = sidecar;
        this.token = token;
        this.timeout = timeout;
        address = SidecarAddress.socket(sidecar)
                .<UnaryOperator<Request>>map(socket -> request -> request.transport(new Transport.TCPUnix(socket)))
                .orElseGet(() -> {
                    UrlHost host = SidecarAddress.host(sidecar);
                    return request -> request.host(host.name()).port(host.port());
                });
        QueuedThreadPool threads = new QueuedThreadPool(THREADS);
        threads.setName("sidecar-http");
        threads.setDaemon(true);
        ClientConnector connector = new ClientConnector();
        trusted.map(TrustedCa::newSslContextFactory).ifPresent(connector::setSslContextFactory);
        connector.setSelectors(1);
        connector.setExecutor(threads);
        http = new HttpClient(new HttpClientTransportOverHTTP(connector));
        http.setExecutor(threads);
        http.setHttpCookieStore(new HttpCookieStore.Empty());
        http.setConnectTimeout(timeout.toMillis());
        // Disable the idle timeout, because streaming requests may be idle for hours.
        http.setIdleTimeout(0);
    }

    /** Starts the client's threads. */
    public void start() {
        Interrupts.deferDuring(this::startClient);
    }

    private void startClient() {
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the HTTP client", e);
        }
    }

    /** Creates a {@code GET} request without sending it. */
    Request request(String path) {
        String scheme = "https".equalsIgnoreCase(sidecar.getScheme()) ? "https" : "http";
        // Set the host separately, because Jetty rejects URLs whose host name contains an underscore. Underscores are
        // common in container names.
        Request request = address.apply(http.newRequest(scheme + "://localhost" + path));
        token.ifPresent(supplier ->
                request.headers(headers -> headers.put(HttpHeader.AUTHORIZATION, "Bearer " + supplier.get())));
        return request;
    }

    /**
     * Sends a {@code GET} request and waits for the response headers.
     *
     * @param path the path and optional query
     * @param headers the request headers
     * @return the response body, which may stream indefinitely. Closing it from any thread closes the connection and
     *     aborts a blocked read
     * @throws IOException if the request fails or the status is not 200
     */
    public InputStream get(String path, Map<String, String> headers) throws IOException, InterruptedException {
        return send(request(path).headers(fields -> headers.forEach(fields::put)));
    }

    /** Like {@link #get}, but the timeout also applies to the response body. */
    public InputStream getDocument(String path) throws IOException, InterruptedException {
        return send(request(path).timeout(timeout.toMillis(), TimeUnit.MILLISECONDS));
    }

    private InputStream send(Request request) throws IOException, InterruptedException {
        InputStreamResponseListener listener = new InputStreamResponseListener();
        request.send(listener);
        ResponseBody response = new ResponseBody(request, listener.getInputStream());
        try {
            awaitHeaders(listener, response);
            return response;
        } catch (IOException | InterruptedException e) {
            response.close();
            throw e;
        }
    }

    private void awaitHeaders(InputStreamResponseListener response, InputStream body)
            throws IOException, InterruptedException {
        try {
            Response headers = response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            if (headers.getStatus() != HttpStatus.OK_200) {
                String error = new String(body.readNBytes(MAX_ERROR_BYTES), StandardCharsets.UTF_8);
                throw new IOException("server responded with " + headers.getStatus() + ": " + error.strip());
            }
        } catch (ExecutionException e) {
            throw new IOException(Failures.brief(e), e);
        } catch (TimeoutException e) {
            throw new IOException("no response within " + timeout.toMillis() + " ms", e);
        }
    }

    @Override
    public void close() {
        Interrupts.runUninterruptibly("close-http-client", this::stopClient);
    }

    private void stopClient() {
        try {
            http.stop();
        } catch (Exception e) {
            LOG.warn("failed to stop the HTTP client", e);
        }
    }

    /** Returns the sidecar's address. */
    @Override
    public String toString() {
        return sidecar.toString();
    }

    /** A response body that closes its connection when closed. */
    private static final class ResponseBody extends FilterInputStream {
        private final Request request;

        ResponseBody(Request request, InputStream body) {
            super(body);
            this.request = request;
        }

        @Override
        public void close() {
            request.abort(new InterruptedIOException("response closed by the client"));
        }
    }
}
