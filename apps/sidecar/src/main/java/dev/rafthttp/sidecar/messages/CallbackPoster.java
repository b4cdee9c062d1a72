package dev.rafthttp.sidecar.messages;

import com.google.protobuf.CodedOutputStream;
import dev.rafthttp.admin.http.Json;
import dev.rafthttp.client.connector.AnyHostClient;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.runtime.Backoff;
import dev.rafthttp.runtime.TokenFile;
import dev.rafthttp.sidecarclient.FollowedCa;
import dev.rafthttp.sidecarclient.LocalConnector;
import dev.rafthttp.tls.TrustedCa;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.client.BytesRequestContent;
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
 * the post before was being answered. A post that is not answered with 2xx is repeated, unchanged, until it is.
 * Meanwhile the inbox fills, and then the peers are backpressured.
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

    /** What is posted until it is answered with 2xx; null if the next post has to be made. */
    private byte @Nullable [] body = {};

    /** Messages that were taken, and are not in a body yet. */
    private final Frames frames = new Frames();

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
        ClientConnector connector = new LocalConnector();
        trusted.map(FollowedCa::new).ifPresent(connector::setSslContextFactory);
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

    /** Whether the last post was answered with 2xx. False before the first. */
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
            next();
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
            body = frames.encode();
            frames.clear();
        }
        return body;
    }

    private void post(byte[] messages) {
        http.POST(url)
                .timeout(wholePostMillis, TimeUnit.MILLISECONDS)
                .headers(headers ->
                        token.ifPresent(file -> headers.put(HttpHeader.AUTHORIZATION, "Bearer " + file.get())))
                .body(new BytesRequestContent(FrameBatch.CONTENT_TYPE, messages))
                .send(this::answered);
    }

    private void answered(Result result) {
        // 2xx means that the node has the messages, even if the rest of the response does not arrive.
        int status = result.getResponse() == null ? 0 : result.getResponse().getStatus();
        if (HttpStatus.isSuccess(status)) {
            if (failing) {
                LOG.info("the node takes messages at {} again", url);
            }
            failing = false;
            attached = true;
            body = null;
            backoff.reset();
            next();
            return;
        }
        again(result.isSucceeded() ? "it answered " + status : String.valueOf(result.getFailure()));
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
                        "the node does not take messages at {}: {}; trying again, and holding the peers back",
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

    /** The messages of one post. */
    private static final class Frames implements NodeInbox.Batch {
        /** Large enough to make the round trips cheap, and small enough to be sent again. */
        private static final int CAPACITY = 1 << 20;

        private final List<Message> messages = new ArrayList<>();
        private long bytes;

        @Override
        public int capacity() {
            return CAPACITY;
        }

        @Override
        public void add(Message message) {
            messages.add(message);
            bytes += Long.BYTES + message.getSerializedSize();
        }

        boolean isEmpty() {
            return messages.isEmpty();
        }

        void clear() {
            messages.clear();
            bytes = 0;
        }

        byte[] encode() {
            byte[] body = new byte[Math.toIntExact(bytes)];
            CodedOutputStream out = CodedOutputStream.newInstance(body);
            try {
                for (Message message : messages) {
                    out.writeFixed64NoTag(Long.reverseBytes(message.getSerializedSize()));
                    message.writeTo(out);
                }
            } catch (IOException e) {
                throw new UncheckedIOException("writing to memory failed", e);
            }
            return body;
        }
    }

    @Override
    public String toString() {
        return "posts to " + url + (attached ? ", attached" : ", detached") + (closed ? ", closed" : "");
    }
}
