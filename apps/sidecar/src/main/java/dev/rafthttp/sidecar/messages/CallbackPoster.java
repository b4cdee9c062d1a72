package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.queue.MessageQueue;
import dev.rafthttp.internal.queue.QueuedMessage;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.sidecarclient.internal.LocalConnector;
import dev.rafthttp.sidecarclient.internal.NodeFrameEncoder;
import dev.rafthttp.sidecarclient.internal.TokenFile;
import dev.rafthttp.sidecarclient.internal.TrustedCa;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.eclipse.jetty.client.ByteBufferRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.http.HttpCookieStore;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts received messages to the node, in order and at most once. One request is in flight at a time, and carries the
 * messages that arrived during the previous request.
 *
 * <p>Empty requests probe the node. A successful probe attaches the node; a failed probe or a missing response detaches
 * it. If the node rejects a request, only that request's messages are lost, and a probe follows.
 *
 * <p>Thread-safe. The thread that sets {@link #posting} owns the next request.
 */
public final class CallbackPoster implements NodeLink {
    private static final Logger LOG = LoggerFactory.getLogger(CallbackPoster.class);

    /**
     * Probe interval while the node is down. It matches a typical heartbeat interval, so that a restarted node is
     * attached before its election timeout expires.
     */
    private static final long PROBE_INTERVAL_MILLIS = 100;

    /**
     * Probe interval while no messages are being posted. Probing an idle node lets peers detect its failure promptly.
     */
    private static final long IDLE_PROBE_INTERVAL_MILLIS = 1_000;

    /** Total timeout of an exchange. An idle timeout would not catch a response that trickles in. */
    private static final long TIMEOUT_MILLIS = 30_000;

    /** Size limit for response headers. By default, Jetty buffers them without limit. */
    private static final int MAX_HEADER_BYTES = 8 << 10;

    private final URI url;
    /** The URL without its query, which may contain a secret. */
    private final String redactedUrl;

    private final NodeAttachment attachment;
    private final long timeoutMillis;
    private final Optional<TokenFile> token;
    private final HttpClient http;
    private final RateLimitedLogger warnings = new RateLimitedLogger(CallbackPoster.class);
    private final NodeInbox.Listener consumer = this::signal;
    private final AtomicBoolean posting = new AtomicBoolean(true);

    private volatile boolean closed;

    // The following fields are accessed only by the thread that set the posting flag.
    /** The attached node's inbox, or null while no node is attached. */
    private @Nullable NodeInbox inbox;

    /** Whether the current outage has been logged. */
    private boolean warned;

    /**
     * @param url the node's callback URL
     * @param token the bearer token sent with each post, if any; the node uses the same token for its requests
     * @param trusted the CA used to verify the server certificate of an https URL, or empty to use the JVM's trust
     *     store
     */
    public CallbackPoster(URI url, Optional<TokenFile> token, Optional<TrustedCa> trusted, NodeAttachment attachment) {
        this(url, token, trusted, attachment, TIMEOUT_MILLIS);
    }

    CallbackPoster(
            URI url,
            Optional<TokenFile> token,
            Optional<TrustedCa> trusted,
            NodeAttachment attachment,
            long timeoutMillis) {
        this.url = url;
        this.redactedUrl = url.getScheme() + "://" + url.getRawAuthority() + url.getRawPath();
        this.attachment = attachment;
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
        http.setHttpCookieStore(new HttpCookieStore.Empty());
        http.setMaxResponseHeadersSize(MAX_HEADER_BYTES);
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the callback client", e);
        }
        probe();
        scheduleIdleProbe();
    }

    private void scheduleIdleProbe() {
        schedule(IDLE_PROBE_INTERVAL_MILLIS, () -> {
            scheduleIdleProbe();
            if (posting.compareAndSet(false, true)) {
                probe();
            }
        });
    }

    private void schedule(long millis, Runnable task) {
        if (!closed) {
            http.getScheduler().schedule(task, millis, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public String attachCondition() {
        return "a 2xx response from " + redactedUrl;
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
                "cannot read messages: the sidecar is configured with --callback-url and delivers them to "
                        + redactedUrl);
    }

    @Override
    public void readSnapshots(Request request, Response response, Callback callback) {
        read(request, response, callback);
    }

    private void signal() {
        if (!closed && !posting.get() && posting.compareAndSet(false, true)) {
            // Post from the executor, because reading the token file could block this network thread.
            http.getExecutor().execute(this::postNext);
        }
    }

    private void postNext() {
        NodeInbox source = Objects.requireNonNull(inbox);
        do {
            if (closed || postFrom(source)) {
                return;
            }
            posting.set(false);
        } while (source.hasWorkFor(consumer) && posting.compareAndSet(false, true));
    }

    /** Starts the next post. Returns false if there is nothing to post. */
    private boolean postFrom(NodeInbox source) {
        if (source.isClosed()) {
            inbox = null;
            probe();
            return true;
        }
        ReceivedSnapshot snapshot = source.takeSnapshot(consumer);
        if (snapshot != null) {
            postSnapshot(source, snapshot);
            return true;
        }
        // A large message is returned in its own batch, so that no other messages are lost if it exceeds the node's
        // request size limit.
        MessageQueue.Batch batch = source.poll();
        if (batch != null) {
            postMessages(source, batch);
        }
        return batch != null;
    }

    private void probe() {
        post(body(new NodeFrameEncoder()), timeoutMillis, result -> {
            if (!isAccepted(result)) {
                detach(describe(result));
                return;
            }
            if (warned) {
                LOG.info("reconnected to the node at {}", redactedUrl);
                warned = false;
            }
            if (inbox == null) {
                inbox = attachment.attach(false);
                inbox.setConsumer(consumer);
            }
            postNext();
        });
    }

    private void postMessages(NodeInbox source, MessageQueue.Batch batch) {
        List<Envelope> messages =
                batch.takeMessages().stream().map(QueuedMessage::envelope).toList();
        NodeFrameEncoder frames = new NodeFrameEncoder();
        messages.forEach(frames::add);
        post(body(frames), timeoutMillis, result -> {
            if (result.isSucceeded()) {
                frames.clear();
            }
            if (isInDoubt(result)) {
                source.recordInDoubt(messages.size());
            } else if (!isAccepted(result)) {
                source.recordRejected(messages);
            }
            batch.release();
            continueAfter(result);
        });
    }

    private void postSnapshot(NodeInbox source, ReceivedSnapshot snapshot) {
        SnapshotEncoder encoder;
        try {
            encoder = SnapshotEncoder.frame(snapshot);
        } catch (IOException e) {
            source.recordRejectedSnapshot();
            snapshot.fail(e);
            probe();
            return;
        }
        // Disable the total timeout, because a snapshot can be arbitrarily large. The idle timeout still applies.
        post(new SnapshotContent(encoder), 0, result -> {
            if (isAccepted(result)) {
                snapshot.succeed();
            } else {
                if (isInDoubt(result)) {
                    source.recordInDoubt(1);
                } else {
                    source.recordRejectedSnapshot();
                }
                snapshot.fail(new IOException("the node did not accept the snapshot: " + describe(result)));
            }
            continueAfter(result);
        });
    }

    private void continueAfter(Result result) {
        if (isAccepted(result)) {
            postNext();
        } else if (status(result) == 0) {
            detach(describe(result));
        } else {
            warnings.warn("the node at {} rejected a POST request: {}", redactedUrl, describe(result));
            probe();
        }
    }

    private void detach(String reason) {
        if (inbox != null) {
            attachment.detach(inbox, reason);
        }
        inbox = null;
        if (!warned && !closed) {
            warned = warnings.warn("failed to send POST request to the node at {}: {}; retrying", redactedUrl, reason);
        }
        schedule(PROBE_INTERVAL_MILLIS, this::probe);
    }

    private static org.eclipse.jetty.client.Request.Content body(NodeFrameEncoder frames) {
        List<ByteBuffer> body = new ArrayList<>();
        for (ByteBuffer next = frames.next(); next != null; next = frames.next()) {
            body.add(next);
        }
        return new ByteBufferRequestContent(FrameBatch.CONTENT_TYPE, body);
    }

    private void post(
            org.eclipse.jetty.client.Request.Content body, long totalTimeoutMillis, Consumer<Result> completion) {
        // Set the host separately. Jetty rejects a URL whose host contains an underscore, which is common in container
        // names.
        UrlHost host = UrlHost.of(url);
        String target = url.getRawPath() + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
        http.POST(url.getScheme() + "://localhost" + (host.port() < 0 ? "" : ":" + host.port()) + target)
                .host(host.name())
                .timeout(totalTimeoutMillis, TimeUnit.MILLISECONDS)
                .headers(headers ->
                        token.ifPresent(file -> headers.put(HttpHeader.AUTHORIZATION, "Bearer " + file.get())))
                .body(body)
                .send(completion::accept);
    }

    /** Returns the HTTP status, or 0 if there was no response. */
    private static int status(Result result) {
        return result.getResponse() == null ? 0 : result.getResponse().getStatus();
    }

    /**
     * Returns whether the node accepted the request. A 2xx status is sufficient, even if the rest of the response is
     * lost.
     */
    private static boolean isAccepted(Result result) {
        return HttpStatus.isSuccess(status(result));
    }

    private static boolean isInDoubt(Result result) {
        return status(result) == 0 && result.getRequest().getConnection() != null;
    }

    private static String describe(Result result) {
        return status(result) == 0 ? Failures.brief(result.getFailure()) : "status " + status(result);
    }

    @Override
    public void close() {
        closed = true;
        try {
            http.stop();
        } catch (Exception e) {
            LOG.warn("failed to stop the callback client", e);
        }
    }

    /**
     * Streams a snapshot as a request body. Blocking on disk I/O is acceptable, because the HTTP client's threads serve
     * only this node.
     */
    private record SnapshotContent(SnapshotEncoder encoder) implements org.eclipse.jetty.client.Request.Content {
        @Override
        public String getContentType() {
            return FrameBatch.CONTENT_TYPE;
        }

        @Override
        public long getLength() {
            return encoder.frameBytes();
        }

        @Override
        public Content.Chunk read() {
            try {
                ByteBuffer piece = encoder.next();
                return piece == null ? Content.Chunk.EOF : Content.Chunk.from(piece, false);
            } catch (IOException e) {
                return Content.Chunk.from(e);
            }
        }

        @Override
        public void demand(Runnable readable) {
            readable.run();
        }

        @Override
        public void fail(Throwable cause) {
            // Nothing to do here: the request's completion listener fails the snapshot.
        }
    }
}
