package dev.rafthttp.sidecarclient.internal;

import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.util.Failures;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.client.BytesRequestContent;
import org.eclipse.jetty.client.ContentResponse;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.InputStreamResponseListener;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Transport;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends HTTP requests to one sidecar or relay, over TCP or a Unix socket. Use it for requests that
 * {@code SidecarClient} does not make.
 *
 * <p>Started and closed once, by one thread; the rest is thread-safe. At most eight threads, daemons, carry the
 * requests.
 */
public final class SidecarHttp implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarHttp.class);

    /** The sidecar is on the same machine, and responds much sooner if it responds at all. */
    private static final long RESPONSE_SECONDS = 5;

    /** A selector, and a few threads that read the connections. */
    private static final int THREADS = 8;

    /** A heartbeat cannot overtake entries in a socket's buffers, which Linux would grow to megabytes. */
    private static final int SOCKET_BUFFER_BYTES = 128 << 10;

    private static final int MAX_REFUSAL_BYTES = 4 << 10;

    private final URI sidecar;
    private final UnaryOperator<Request> address;
    private final Optional<? extends Supplier<String>> token;
    private final HttpClient http;

    /**
     * Prepares a client; nothing is connected yet.
     *
     * @param sidecar {@code http(s)://HOST:PORT} or {@code unix:/PATH}
     * @param token asked for the bearer token at every request, if there is one
     * @param trusted who must have issued the certificate at an {@code https} URL; empty: a CA that the JVM trusts
     * @throws IllegalArgumentException if {@code sidecar} is of another form
     */
    public SidecarHttp(URI sidecar, Optional<? extends Supplier<String>> token, Optional<TrustedCa> trusted) {
        this.sidecar = sidecar;
        this.token = token;
        address = SidecarAddress.socket(sidecar)
                .<UnaryOperator<Request>>map(socket -> request -> request.transport(new Transport.TCPUnix(socket)))
                .orElseGet(() -> {
                    UrlHost host = SidecarAddress.host(sidecar);
                    return request -> request.host(host.name()).port(host.port());
                });
        QueuedThreadPool threads = new QueuedThreadPool(THREADS);
        threads.setName("sidecar-http");
        threads.setDaemon(true);
        ClientConnector connector = new LocalConnector(trusted);
        connector.setSelectors(1);
        connector.setReceiveBufferSize(SOCKET_BUFFER_BYTES);
        connector.setSendBufferSize(SOCKET_BUFFER_BYTES);
        connector.setExecutor(threads);
        http = new HttpClient(new HttpClientTransportOverHTTP(connector));
        http.setExecutor(threads);
        http.setConnectTimeout(TimeUnit.SECONDS.toMillis(RESPONSE_SECONDS));
        // A long request may be idle for hours.
        http.setIdleTimeout(0);
    }

    /** Starts the threads. */
    public void start() {
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("the HTTP client cannot be started", e);
        }
    }

    /** A request that is not sent yet. */
    public Request request(HttpMethod method, String path) {
        String scheme = "https".equalsIgnoreCase(sidecar.getScheme()) ? "https" : "http";
        // The host is not in the URL, because Jetty's client would reject names with an underscore, as containers have.
        Request request =
                address.apply(http.newRequest(scheme + "://localhost" + path)).method(method);
        token.ifPresent(
                known -> request.headers(headers -> headers.put(HttpHeader.AUTHORIZATION, "Bearer " + known.get())));
        return request;
    }

    /**
     * Sends a request without a body, and waits for the whole response, for at most 5 s.
     *
     * @throws IOException if there is none
     */
    public ContentResponse ask(HttpMethod method, String path) throws IOException, InterruptedException {
        return whole(request(method, path));
    }

    /** As {@link #ask(HttpMethod, String)}, with a JSON body. */
    public ContentResponse ask(HttpMethod method, String path, String json) throws IOException, InterruptedException {
        return whole(request(method, path)
                .body(new BytesRequestContent("application/json", json.getBytes(StandardCharsets.UTF_8))));
    }

    private static ContentResponse whole(Request request) throws IOException, InterruptedException {
        try {
            return request.timeout(RESPONSE_SECONDS, TimeUnit.SECONDS).send();
        } catch (ExecutionException e) {
            throw new IOException(Failures.brief(e), e);
        } catch (TimeoutException e) {
            throw noResponse(e);
        }
    }

    /**
     * Sends a {@code GET}; returns with the headers of its response, after at most 5 s.
     *
     * @param path the path, and the query if there is one
     * @param headers the headers of the request, by name
     * @return the body, which may last for weeks. Any thread may close it, which ends the connection and a read that
     *     blocks
     * @throws IOException if there is no response, or its status is not 200
     */
    public InputStream get(String path, Map<String, String> headers) throws IOException, InterruptedException {
        Request request = request(HttpMethod.GET, path).headers(fields -> headers.forEach(fields::put));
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

    /**
     * Sends a {@code PUT} with JSON, and waits for the response, for at most 5 s.
     *
     * @throws IOException if there is no response, or its status is not 2xx
     */
    public void put(String path, String json) throws IOException, InterruptedException {
        ContentResponse response = ask(HttpMethod.PUT, path, json);
        if (!HttpStatus.isSuccess(response.getStatus())) {
            throw refused(response.getStatus(), response.getContentAsString());
        }
    }

    private static void awaitHeaders(InputStreamResponseListener response, InputStream body)
            throws IOException, InterruptedException {
        try {
            Response headers = response.get(RESPONSE_SECONDS, TimeUnit.SECONDS);
            if (headers.getStatus() != HttpStatus.OK_200) {
                byte[] refusal = body.readNBytes(MAX_REFUSAL_BYTES);
                throw refused(headers.getStatus(), new String(refusal, StandardCharsets.UTF_8));
            }
        } catch (ExecutionException e) {
            throw new IOException(Failures.brief(e), e);
        } catch (TimeoutException e) {
            throw noResponse(e);
        }
    }

    private static IOException noResponse(TimeoutException cause) {
        return new IOException("no response within " + RESPONSE_SECONDS + " s", cause);
    }

    /** The exception for a response with an unexpected status. */
    public static IOException refused(int status, String body) {
        return new IOException("it responded with " + status + ": " + body.strip());
    }

    @Override
    public void close() {
        try {
            http.stop();
        } catch (Exception e) {
            LOG.warn("the HTTP client did not stop cleanly", e);
        }
    }

    /** The sidecar's address. */
    @Override
    public String toString() {
        return sidecar.toString();
    }

    /** The body of a response. Closing it ends the connection. */
    private static final class ResponseBody extends FilterInputStream {
        private final Request request;

        ResponseBody(Request request, InputStream body) {
            super(body);
            this.request = request;
        }

        /** Ends the connection. */
        @Override
        public void close() {
            request.abort(new InterruptedIOException("no more is read"));
        }
    }
}
