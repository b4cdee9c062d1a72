package dev.rafthttp.sidecar.messages;

import dev.rafthttp.Envelope;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.util.Backoff;
import dev.rafthttp.internal.util.Buffers;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.sidecarclient.protocol.LocalConnector;
import dev.rafthttp.sidecarclient.protocol.NodeFrames;
import dev.rafthttp.sidecarclient.protocol.TokenFile;
import dev.rafthttp.sidecarclient.protocol.TrustedCa;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts received messages to the node, in order. There is one post at a time. It carries the messages that came while
 * the post before was waiting for its response. It has at most {@link #MAX_POST_BYTES}, unless its only message is larger.
 *
 * <p>If the node refuses the content of a post, its messages are posted in smaller parts, and a message that is refused alone is
 * dropped and counted. After any other failure the post is repeated until it succeeds. Meanwhile the inbox fills, and then the
 * peers are backpressured.
 *
 * <p>The first post has no messages. It finds out whether there is a node.
 *
 * <p>The token {@link #posting} is taken while a post is under way or about to begin. The thread that takes it owns the
 * post.
 */
public final class CallbackPoster implements NodeLink, NodeInbox.Consumer {
    private static final Logger LOG = LoggerFactory.getLogger(CallbackPoster.class);

    private static final long MIN_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * The most time from the first byte of a post to the last byte of its response. After it, the post is repeated. An
     * idle timeout would not be enough, because a response that arrives byte by byte is never idle.
     */
    private static final long WHOLE_POST_MILLIS = 30_000;

    /** Large enough to make the round trips cheap, and what common servers take by default. */
    static final int MAX_POST_BYTES = 1 << 20;

    /** The statuses that blame the body, and not the state of the node. */
    private static final Set<Integer> CONTENT_REFUSED =
            Set.of(HttpStatus.BAD_REQUEST_400, HttpStatus.PAYLOAD_TOO_LARGE_413, HttpStatus.UNPROCESSABLE_ENTITY_422);

    /** After so many successes in a row, posts that were made smaller may be twice as large again. */
    private static final int SUCCESSES_TO_GROW = 64;

    /** A message is dropped when the node has closed the connection at it so often, each time after it took another post. */
    private static final int CUTS_TO_DROP = 3;

    private final URI url;
    private final NodeInbox inbox;
    private final long wholePostMillis;
    private final Optional<TokenFile> token;
    private final HttpClient http;
    private final Backoff backoff = new Backoff(MIN_RETRY_NANOS, MAX_RETRY_NANOS, new Random());
    private final AtomicBoolean posting = new AtomicBoolean(true);
    private volatile boolean attached;
    private volatile boolean closed;

    // Belong to the owner of the token.

    /** What is posted until it gets a response; null if the next post has to be made. */
    private byte @Nullable [] body = {};

    /** Messages that were taken, and that the node does not have yet. The first ones are in the body. */
    private final Frames frames = new Frames();

    private final LogLimiter rejections = new LogLimiter(System::nanoTime);
    private int successes;
    private int cuts;
    private boolean failing;

    /**
     * @param url of the node
     * @param token that each post carries, as the node's own requests do; empty: none
     * @param trusted who must have issued the node's certificate, if the URL is https; empty: a CA that the JVM trusts
     */
    public CallbackPoster(URI url, Optional<TokenFile> token, Optional<TrustedCa> trusted, NodeInbox inbox) {
        this(url, token, trusted, inbox, WHOLE_POST_MILLIS);
    }

    CallbackPoster(
            URI url, Optional<TokenFile> token, Optional<TrustedCa> trusted, NodeInbox inbox, long wholePostMillis) {
        this.url = url;
        this.inbox = inbox;
        this.wholePostMillis = wholePostMillis;
        this.token = token;
        ClientConnector connector = new LocalConnector(trusted);
        http = new AnyHostClient(new HttpClientTransportOverHTTP(connector));
    }

    @Override
    public void start() {
        http.setName("callback");
        http.setMaxConnectionsPerDestination(1);
        http.setIdleTimeout(wholePostMillis);
        http.setFollowRedirects(false);
        try {
            http.start();
        } catch (Exception e) {
            throw new IllegalStateException("the client of the callback cannot be started", e);
        }
        inbox.consumer(this);
        next();
    }

    /** Whether the last post got status 2xx. False before the first. */
    @Override
    public boolean isAttached() {
        return attached;
    }

    @Override
    public String expected() {
        return "2xx for the posts to " + url;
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
                "messages are posted to " + url + ", because of --callback-url, and cannot be read here");
    }

    @Override
    public void signal() {
        if (!posting.get() && posting.compareAndSet(false, true)) {
            try {
                // Not on this thread, which reads the network: a post reads the file with the token.
                http.getExecutor().execute(this::next);
            } catch (RuntimeException | Error e) {
                again(e.toString());
            }
        }
    }

    /** Posts the messages that wait. Called by the owner of the token. */
    private void next() {
        do {
            try {
                byte[] messages = closed ? null : messages();
                if (messages != null) {
                    post(messages);
                    return;
                }
            } catch (RuntimeException | Error e) {
                // Otherwise nobody would post any more. The messages stay where they are, in the body or in the frames.
                again(e.toString());
                return;
            }
            posting.set(false);
        } while (!closed && !inbox.isEmpty() && posting.compareAndSet(false, true));
    }

    /** The body of the next post, which may be that of the last one again; null if no message waits. */
    private byte @Nullable [] messages() {
        if (body == null && (!frames.isEmpty() || inbox.take(frames) > 0)) {
            body = frames.encodeNext();
        }
        return body;
    }

    private void post(byte[] messages) {
        http.POST(url)
                .timeout(wholePostMillis, TimeUnit.MILLISECONDS)
                .headers(headers ->
                        token.ifPresent(file -> headers.put(HttpHeader.AUTHORIZATION, "Bearer " + file.get())))
                .body(new ByteBufferRequestContent(FrameBatch.CONTENT_TYPE, Buffers.split(ByteBuffer.wrap(messages))))
                .send(this::onResponse);
    }

    private void onResponse(Result result) {
        // 2xx means that the node has the messages, even if the rest of the response does not arrive.
        int status = result.getResponse() == null ? 0 : result.getResponse().getStatus();
        if (HttpStatus.isSuccess(status)) {
            if (failing) {
                LOG.info("the node takes messages at {} again", url);
            }
            failing = false;
            attached = true;
            cuts = frames.posted > 0 ? 0 : cuts;
            body = null;
            frames.removePosted();
            if (++successes % SUCCESSES_TO_GROW == 0) {
                frames.limit = Math.min(MAX_POST_BYTES, 2 * frames.limit);
            }
            backoff.reset();
            next();
            return;
        }
        successes = 0;
        if (CONTENT_REFUSED.contains(status) && frames.posted > 0) {
            refused("responded with " + status + " to");
            next();
            return;
        }
        // A server may close the connection at a body above its limit, and the reset may destroy its response.
        boolean isCut = status == 0
                && result.getRequest().getConnection() != null
                && !(result.getFailure() instanceof TimeoutException);
        if (isCut && frames.posted > 1) {
            split();
        } else if (isCut && frames.posted == 1) {
            if (attached && ++cuts == CUTS_TO_DROP) {
                refused("closed the connection at");
                next();
                return;
            }
            // An empty post shows whether the message is the cause, or the node is away.
            frames.posted = 0;
            body = new byte[0];
        }
        again(result.isSucceeded() ? "it responded with " + status : String.valueOf(result.getFailure()));
    }

    /** @param how what the node did, for the log */
    private void refused(String how) {
        if (frames.posted > 1) {
            split();
            return;
        }
        Envelope envelope = frames.messages.element();
        frames.removePosted();
        body = null;
        cuts = 0;
        inbox.rejected();
        long suppressed = rejections.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "dropped {} of {} bytes from member {}, because the node at {} {} it alone; {} more since the last such line",
                    LogText.typeIn(envelope.group(), envelope.message().getType()),
                    envelope.message().getSerializedSize(),
                    envelope.peer(),
                    url,
                    how,
                    suppressed);
        }
    }

    private void split() {
        frames.limit = Objects.requireNonNull(body).length / 2;
        body = null;
    }

    /** Tries again after a while. Called by the owner of the token, who keeps it. */
    private void again(String reason) {
        attached = false;
        if (closed) {
            return;
        }
        try {
            if (!failing) {
                failing = true;
                LOG.warn(
                        "the node does not take messages at {}: {}; trying again, with backpressure on the peers",
                        url,
                        reason);
            }
            http.getScheduler().schedule(this::next, backoff.nextNanos(), TimeUnit.NANOSECONDS);
        } catch (RuntimeException | Error e) {
            // The next message that comes tries again.
            posting.set(false);
            LOG.error("no time to try again can be set", e);
        }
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

    /** The messages of the next posts. */
    private static final class Frames implements NodeInbox.Batch {
        private final Deque<Envelope> messages = new ArrayDeque<>();

        /** The largest body of more than one message. */
        private int limit = MAX_POST_BYTES;

        /** How many of the messages are in the last body. */
        private int posted;

        @Override
        public int capacity() {
            return limit;
        }

        @Override
        public void add(Envelope envelope) {
            messages.add(envelope);
        }

        boolean isEmpty() {
            return messages.isEmpty();
        }

        void removePosted() {
            for (; posted > 0; posted--) {
                messages.remove();
            }
        }

        /** The first message, and as many more as fit within the limit. */
        byte[] encodeNext() {
            List<Envelope> some = new ArrayList<>();
            long bytes = 0;
            for (Envelope message : messages) {
                long more = bytes + NodeFrames.size(message);
                if (more > limit && !some.isEmpty()) {
                    break;
                }
                some.add(message);
                bytes = more;
            }
            byte[] body = NodeFrames.toBytes(some);
            posted = some.size();
            return body;
        }
    }

    @Override
    public String toString() {
        return "posts to " + url + (attached ? ", attached" : ", detached") + (closed ? ", closed" : "");
    }
}
