package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.UrlHost;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.sidecarclient.protocol.LocalConnector;
import dev.rafthttp.sidecarclient.protocol.NodeFrameEncoder;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import dev.rafthttp.support.Errors;
import dev.rafthttp.support.RateLimitedLogger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.client.ByteBufferRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts received messages to the node, in order and at most once. One post is in flight at a time, and carries the
 * messages that arrived during the previous one.
 *
 * <p>The messages of a failed post are counted as rejected or in doubt; Raft resends what it needs. At the start and
 * after a failure the node is probed with empty posts. Meanwhile messages wait in the inbox, which applies backpressure.
 *
 * <p>Any thread. Whoever sets {@link #posting} owns the next post.
 */
public final class CallbackPoster implements NodeLink, NodeInbox.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(CallbackPoster.class);

    /** The usual heartbeat interval, so that a node that returns does not time out. */
    private static final long PROBE_INTERVAL_MILLIS = 100;

    /** For a whole exchange. An idle timeout is not enough, because a response that trickles in is never idle. */
    private static final long TIMEOUT_MILLIS = 30_000;

    /** A post takes no further message once it has this size. Large enough to amortize the round trip. */
    private static final int BATCH_BYTES = 64 << 10;

    /** By default Jetty collects the headers of a response until the heap is full. */
    private static final int MAX_HEADER_BYTES = 8 << 10;

    private final URI url;
    /** Without the query, which may hold a secret. */
    private final String shownUrl;

    private final NodeInbox inbox;
    private final long timeoutMillis;
    private final Optional<TokenFile> token;
    private final HttpClient http;
    private final RateLimitedLogger warnings = new RateLimitedLogger(CallbackPoster.class);
    private final AtomicBoolean posting = new AtomicBoolean(true);
    private volatile boolean attached;
    private volatile boolean closed;

    // Belong to the owner of the post.
    private final NodeFrameEncoder frames = new NodeFrameEncoder();

    /** Whether the current outage has been logged. */
    private boolean warned;

    /**
     * @param url of the node
     * @param token that each post carries, as the node's own requests do; empty: none
     * @param trusted who must have issued the node's certificate, if the URL is https; empty: a CA that the JVM trusts
     */
    public CallbackPoster(URI url, Optional<TokenFile> token, Optional<TrustedCa> trusted, NodeInbox inbox) {
        this(url, token, trusted, inbox, TIMEOUT_MILLIS);
    }

    CallbackPoster(
            URI url, Optional<TokenFile> token, Optional<TrustedCa> trusted, NodeInbox inbox, long timeoutMillis) {
        this.url = url;
        this.shownUrl = url.getScheme() + "://" + url.getRawAuthority() + url.getRawPath();
        this.inbox = inbox;
        this.timeoutMillis = timeoutMillis;
        this.token = token;
        ClientConnector connector = new LocalConnector(trusted);
        http = new HttpClient(new HttpClientTransportOverHTTP(connector));
    }

    @Override
    public void start() {
        http.setName("callback");
        http.setMaxConnectionsPerDestination(1);
        http.setIdleTimeout(timeoutMillis);
        http.setFollowRedirects(false);
        http.setMaxResponseHeadersSize(MAX_HEADER_BYTES);
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("the client of the callback cannot be started", e);
        }
        inbox.consumer(this);
        probe();
    }

    /** Whether the last post got status 2xx. False before the first. */
    @Override
    public boolean isAttached() {
        return attached;
    }

    @Override
    public String expected() {
        return "2xx for the posts to " + shownUrl;
    }

    @Override
    public boolean isIdle() {
        return !posting.get();
    }

    @Override
    public void read(Request request, Response response, Callback callback) {
        Json.error(
                response,
                callback,
                HttpStatus.CONFLICT_409,
                "messages are posted to " + shownUrl + ", because of --callback-url, and cannot be read here");
    }

    @Override
    public void signal() {
        if (!closed && !posting.get() && posting.compareAndSet(false, true)) {
            // Not on this thread, which reads the network: a post may read the token file.
            http.getExecutor().execute(this::postNext);
        }
    }

    private void postNext() {
        do {
            Batch batch = new Batch(new ArrayList<>());
            if (!closed && inbox.take(batch) > 0) {
                post(batch.messages());
                return;
            }
            posting.set(false);
        } while (!closed && !inbox.isEmpty() && posting.compareAndSet(false, true));
    }

    private void probe() {
        post(List.of());
    }

    private void post(List<Envelope> messages) {
        int count = messages.size();
        frames.clear();
        messages.forEach(frames::add);
        List<ByteBuffer> body = new ArrayList<>();
        for (ByteBuffer next = frames.next(); next != null; next = frames.next()) {
            body.add(next);
        }
        // Jetty rejects a URL whose host has an underscore, as containers have, but accepts that host by itself.
        UrlHost host = UrlHost.of(url);
        String target = url.getRawPath() + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
        http.POST(url.getScheme() + "://localhost" + (host.port() < 0 ? "" : ":" + host.port()) + target)
                .host(host.name())
                .timeout(timeoutMillis, TimeUnit.MILLISECONDS)
                .headers(headers ->
                        token.ifPresent(file -> headers.put(HttpHeader.AUTHORIZATION, "Bearer " + file.get())))
                .body(new ByteBufferRequestContent(FrameBatch.CONTENT_TYPE, body))
                .send(result -> completed(result, count));
    }

    private void completed(Result result, int messages) {
        // 2xx means that the node has the messages, even if the rest of the response does not arrive.
        int status = result.getResponse() == null ? 0 : result.getResponse().getStatus();
        attached = HttpStatus.isSuccess(status);
        if (attached) {
            if (warned) {
                LOG.info("the node accepts posts at {} again", shownUrl);
                warned = false;
            }
            postNext();
            return;
        }
        if (status == 0 && result.getRequest().getConnection() != null) {
            inbox.doubted(messages);
        } else {
            inbox.rejected(messages);
        }
        if (closed) {
            return;
        }
        if (!warned) {
            warned = warnings.warn(
                    "the node does not accept posts at {}: {}; messages wait until it does",
                    shownUrl,
                    status == 0 ? Errors.describe(result.getFailure()) : "status " + status);
        }
        http.getScheduler().schedule(this::probe, PROBE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        closed = true;
        try {
            http.stop();
        } catch (Exception e) {
            LOG.warn("the client of the callback did not stop cleanly", e);
        }
    }

    private record Batch(List<Envelope> messages) implements NodeInbox.Batch {
        @Override
        public int capacity() {
            return BATCH_BYTES;
        }

        @Override
        public void add(Envelope envelope) {
            messages.add(envelope);
        }
    }
}
