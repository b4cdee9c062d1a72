package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.client.connector.AnyHostClient;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.jetty.ContentReader;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.dial.DialedStream;
import dev.rafthttp.internal.peer.receive.InboundStream;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpScheme;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An inbound stream in etcd's dialect: a {@code GET} request whose response carries the peer's messages. Corresponds to
 * the dialing half of etcd's {@code streamReader}.
 *
 * <p>Jetty invokes the response callbacks serially, and they never block. Reading pauses until Raft has accepted the
 * current message.
 */
final class PullStream implements DialedStream, InboundStream, ContentReader.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(PullStream.class);

    private final PeerEnvironment environment;
    private final Peer peer;
    private final Attachment attachment;
    private final StreamType type;
    private final URI url;
    private final Listener listener;
    private final ResponseText errorBody = new ResponseText();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();
    private final AbortableRequest request;
    private volatile @Nullable StreamReceiver accepted;
    private volatile @Nullable ContentReader reader;
    private Content.@Nullable Source responseBody;

    /** Accessed only by the reading thread. */
    private long bytesUntilRenewal;

    /** Whether the peer has accepted the stream request. */
    private volatile boolean granted;

    /** Whether the response is complete. If so, Jetty owns the connection again and may reuse it. */
    private volatile boolean responseComplete;

    PullStream(
            HttpClient http,
            RequestHeaders headers,
            PeerEnvironment environment,
            Peer peer,
            StreamType type,
            URI url,
            Listener listener) {
        this.environment = environment;
        this.peer = peer;
        this.attachment = environment.node().attachment();
        this.type = type;
        this.url = url;
        this.listener = listener;
        this.bytesUntilRenewal = HttpScheme.HTTPS.is(url.getScheme()) ? KeyLimit.BYTES / 4 : Long.MAX_VALUE;
        request = new AbortableRequest(headers.prepare(http.newRequest(url), peer)
                .path(Protocol.pullPath(type, environment.config().memberId()))
                .headers(fields -> fields.put(Protocol.RAFT_TO, peer.id().toString()))
                .headers(fields -> peer.streams().ownLimits().writeTo(fields::put, Extensions.NONE))
                // Disable Jetty's idle timeout. The receiver enforces its own read timeout, which it suspends during
                // backpressure.
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .onResponseHeaders(this::onHeaders)
                .onResponseContentSource(this::read));
    }

    @Override
    public void open() {
        request.send(this::onComplete);
    }

    @Override
    public boolean isConnecting() {
        return request.isConnecting();
    }

    @Override
    public void dialTimedOut(long timeoutMillis) {
        if (!granted && !ended.get()) {
            close(PeerException.unreachable(
                    "peer " + peer.id() + " at " + url + " did not respond within " + timeoutMillis + " ms"));
        }
    }

    private void onHeaders(Response response) {
        // Never reuse this connection. If the peer rejected the stream, a new connection is needed to resolve the host
        // name again. If the peer accepted the stream, the connection may be close to the TLS key usage limit by the
        // time the stream ends.
        AnyHostClient.closeAfter(response);
        if (response.getStatus() != HttpStatus.OK_200 || closeCause.get() != null) {
            return;
        }
        ClusterId cluster = environment.config().clusterId();
        if (!ResponseErrors.isSuccess(cluster, response, HttpStatus.OK_200)) {
            close(ResponseErrors.ofStream(cluster, peer.id(), url, response, ""));
            return;
        }
        try {
            peer.events().emit(new InternalEvent.VersionAnnounced(checkedVersion(response.getHeaders())));
            granted = true;
        } catch (RaftTransportException e) {
            close(e);
        }
    }

    /** Attaches a receiver to the stream. */
    private void accept() {
        if (!granted || closeCause.get() != null) {
            return;
        }
        try {
            StreamReceiver receiver = peer.streams()
                    .accept(
                            type,
                            attachment,
                            this,
                            environment.config().timers().readTimeout());
            accepted = receiver;
            Throwable closed = closeCause.get();
            if (closed != null) {
                receiver.close(closed);
                return;
            }
            receiver.begin();
            listener.opened();
        } catch (RaftTransportException e) {
            close(e);
        } catch (Throwable e) {
            // Handle the exception here, because Jetty would swallow it and leave the stream open.
            LOG.error("unexpected error on the {} stream from peer {} at {}", type.label(), peer.id(), url, e);
            close(e);
        }
    }

    private ServerVersion checkedVersion(HttpFields headers) {
        String text = headers.get(Protocol.SERVER_VERSION);
        ServerVersion peerVersion;
        try {
            peerVersion = ServerVersion.ofHeader(text);
        } catch (IllegalArgumentException e) {
            throw new PeerException(
                    FailureReason.INCOMPATIBLE,
                    "peer " + peer.id() + " at " + url + " sent an invalid version \"" + text
                            + "\": expected major.minor.patch");
        }
        ServerVersion minimum = ServerVersion.MIN_CLUSTER;
        if (peerVersion.isBefore(minimum)) {
            throw new PeerException(
                    FailureReason.INCOMPATIBLE,
                    "peer " + peer.id() + " at " + url + " has version " + peerVersion
                            + ", below the minimum supported version " + minimum);
        }
        return peerVersion;
    }

    private void read(Response response, Content.Source content) {
        responseBody = content;
        ContentReader contentReader = ContentReader.ofResponse(content, environment.executor(), this);
        reader = contentReader;
        CompletionStage<Void> handover = listener.handover();
        handover.whenComplete((ignored, failure) -> {
            accept();
            contentReader.start();
        });
    }

    @Override
    public boolean bytes(ByteBuffer buffer) {
        StreamReceiver receiver = accepted;
        if (receiver == null) {
            // The peer rejected the stream, or the dial was aborted before the response arrived.
            errorBody.add(request.request(), buffer);
            return true;
        }
        try {
            int before = buffer.remaining();
            boolean proceed = receiver.receive(buffer);
            count(before - buffer.remaining());
            return proceed;
        } catch (Throwable e) {
            closeOnError(e);
            throw e;
        }
    }

    private void count(int bytes) {
        bytesUntilRenewal -= bytes;
        if (bytesUntilRenewal <= 0) {
            bytesUntilRenewal = Long.MAX_VALUE;
            listener.expired();
        }
    }

    @Override
    public void end() {
        responseComplete = true;
        StreamReceiver receiver = accepted;
        try {
            if (receiver != null) {
                receiver.end();
            }
        } catch (Throwable e) {
            closeOnError(e);
            throw e;
        }
    }

    private void closeOnError(Throwable cause) {
        if (!(cause instanceof RaftTransportException)) {
            LOG.error("unexpected error on the {} stream from peer {} at {}", type.label(), peer.id(), url, cause);
        }
        close(cause);
    }

    @Override
    public void failed(Throwable cause) {
        Content.Source content = responseBody;
        if (content != null) {
            content.fail(cause);
        }
    }

    @Override
    public void resume() {
        ContentReader contentReader = reader;
        if (contentReader != null) {
            contentReader.resume();
        }
    }

    private void onComplete(Result result) {
        if (!ended.compareAndSet(false, true)) {
            return;
        }
        Throwable cause = closeCause.get();
        StreamReceiver receiver = accepted;
        if (receiver == null) {
            ClusterId cluster = environment.config().clusterId();
            listener.rejected(Failures.asTransportError(
                    cause, () -> ResponseErrors.ofStream(cluster, peer.id(), url, result, errorBody)));
            return;
        }
        Throwable end = cause == null ? terminationCause(result) : cause;
        try {
            receiver.close(end, cause == null && result.isSucceeded());
        } finally {
            listener.lost();
        }
    }

    private Throwable terminationCause(Result result) {
        if (listener.hasSuccessor()) {
            return PeerException.gracefulClose();
        }
        Throwable failure = result.getFailure();
        return failure == null
                ? PeerException.unreachable("stream closed by the peer")
                : PeerException.unreachable("stream interrupted: " + Failures.brief(failure), failure);
    }

    @Override
    public void close(Throwable cause) {
        if (closeCause.compareAndSet(null, cause)) {
            StreamReceiver receiver = accepted;
            if (receiver != null) {
                receiver.close(cause);
            }
            request.abort(cause);
            closeConnection();
        }
    }

    /** Closes the connection directly, because an abort waits for the current read to finish; see docs/adr/0002. */
    private void closeConnection() {
        Connection connection = request.request().getConnection();
        if (connection != null && !responseComplete) {
            connection.close();
        }
    }
}
