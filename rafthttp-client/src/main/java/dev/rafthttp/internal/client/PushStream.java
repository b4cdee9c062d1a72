package dev.rafthttp.internal.client;

import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.context.StreamSink;
import dev.rafthttp.internal.peer.context.StreamSink.WriteCompletion;
import dev.rafthttp.internal.peer.dial.DialedStream;
import dev.rafthttp.internal.peer.send.AcknowledgementReader;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.StreamLimits;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.client.AsyncRequestContent;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.jspecify.annotations.Nullable;

/**
 * An outbound stream in the push dialect. The request body carries this member's frames, and the response body carries
 * the peer's acknowledgements.
 *
 * <p>Jetty invokes the response callbacks serially. The lane's writer uses this object as its sink. The stream
 * terminates exactly once.
 */
final class PushStream implements DialedStream, StreamSink {
    /**
     * Jetty's connection keeps its last buffer after the write has ended or failed, outside the memory budget. Pieces
     * of an array above this size are therefore copied. The size exceeds etcd's default request limit of 1.5 MiB.
     */
    private static final int MAX_RETAINED_BYTES = 2 << 20;

    private final ClusterId cluster;
    private final Peer peer;
    private final StreamType type;
    private final URI url;
    private final Extensions offer;
    private final Checksums checksums;
    private final Listener listener;
    private final ResponseText errorBody = new ResponseText();
    private final AsyncRequestContent body = new AsyncRequestContent(Protocol.OCTETS);
    private final AtomicBoolean ended = new AtomicBoolean();
    private final AtomicReference<@Nullable Throwable> closeCause = new AtomicReference<>();
    private final AbortableRequest request;
    private volatile @Nullable OutboundStream attached;
    private volatile @Nullable Incarnation reader;

    // Whether the request has been sent. Tracked here because the response may arrive before Jetty reports the request
    // as sent.
    private volatile boolean isSent;
    private volatile boolean hasMemberResponded;

    private volatile boolean isProxied;

    /**
     * The acknowledgement reader, or null until the peer accepts the stream. Accessed only by the thread that reads the
     * response.
     */
    private @Nullable AcknowledgementReader acknowledgements;

    /** Reused for consecutive pieces of a large array. Accessed only by writes, which never overlap. */
    private @Nullable ByteBuffer copy;

    PushStream(
            PeerEnvironment environment,
            HttpClient http,
            RequestHeaders headers,
            Peer peer,
            StreamType type,
            URI url,
            Extensions offer,
            Listener listener) {
        this.offer = offer;
        this.checksums = environment.config().checksums();
        this.cluster = headers.cluster();
        this.peer = peer;
        this.type = type;
        this.url = url;
        this.listener = listener;

        // A renewal may reach another member at an outdated URL, so it must not change the peer's known incarnation.
        Request prepared = offer.isStandby()
                ? http.newRequest(url).tag(peer.id()).headers(headers)
                : headers.prepare(http.newRequest(url), peer);
        request = new AbortableRequest(prepared.method(HttpMethod.POST)
                .path(Protocol.pushPath(type))
                .headers(headers::addSequence)
                .headers(fields -> fields.put(Protocol.RAFT_TO, peer.id().toString())
                        .put(Protocol.EXTENSIONS, offer.header().orElse(""))
                        .put(HttpHeader.EXPECT, HttpHeaderValue.CONTINUE.asString()))
                // WIRE: the body is not sent until the peer responds with 200; a 100 response is not enough. The Expect
                // header is still required, because without it Go's server drains the body before responding.
                // The idle timeout is disabled, because the acknowledgement timeout already detects a silent stream.
                .idleTimeout(0, TimeUnit.MILLISECONDS)
                .body(body)
                .onRequestCommit(committed -> isSent = true)
                .onResponseHeaders(this::onHeaders)
                .onResponseContent((response, content) -> {
                    if (acknowledgements != null) {
                        read(acknowledgements, content);
                    } else {
                        errorBody.add(response.getRequest(), content);
                    }
                })
                .onResponseSuccess(this::responseEnded));
    }

    private void read(AcknowledgementReader acks, ByteBuffer content) {
        try {
            if (closeCause.get() == null) {
                acks.read(content);
            }
        } catch (PeerException e) {
            close(e);
        }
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
        if (attached == null && !ended.get()) {
            close(PeerException.unreachable(
                    "peer " + peer.id() + " at " + url + " did not accept the stream within " + timeoutMillis + " ms"));
        }
    }

    @Override
    public boolean isProxied() {
        return isProxied;
    }

    @Override
    public boolean mayBeBlockedByProxy() {
        return isSent && !hasMemberResponded;
    }

    private void onHeaders(Response response) {
        if (HttpStatus.isInterim(response.getStatus())) {
            return;
        }
        // Set the flag here too, because a fast response can arrive before Jetty fires the commit event.
        isSent = true;
        if (response.getHeaders().contains(Protocol.CLUSTER_ID)) {
            hasMemberResponded = true;
        }
        reader = Incarnation.of(response.getHeaders()::get);
        ResponseErrors.closeUnlessSuccess(cluster, response, HttpStatus.OK_200);
        if (response.getStatus() != HttpStatus.OK_200 || closeCause.get() != null) {
            return;
        }

        if (!ResponseErrors.isSuccess(cluster, response, HttpStatus.OK_200)) {
            close(ResponseErrors.ofStream(cluster, peer.id(), url, response, ""));
            return;
        }
        ResponseErrors.announcedVersion(response)
                .map(InternalEvent.VersionAnnounced::new)
                .ifPresent(peer.events()::emit);

        isProxied = response.getHeaders().contains(Protocol.PROXIED, "true");
        InterimResponses.proceed(response.getRequest());
        Extensions agreed = offer.retain(token -> response.getHeaders().contains(Protocol.EXTENSIONS, token));
        Optional<RaftTransportException> checksumError = ResponseErrors.ofExtensions(checksums, peer.id(), url, agreed);
        if (checksumError.isPresent()) {
            close(checksumError.get());
            return;
        }
        peer.streams().limitsAnnounced(StreamLimits.parse(response.getHeaders()::get));
        OutboundStream stream = peer.streams().attach(type, this, agreed, listener);
        attached = stream;
        acknowledgements = new AcknowledgementReader(agreed, stream::acknowledged);
        Throwable cause = closeCause.get();
        if (cause == null) {
            listener.opened();
        } else {
            close(cause);
        }
    }

    /**
     * Called when the response is complete. Either the peer has rejected the stream, or it has closed an accepted
     * stream, possibly because {@link #finish} was called.
     */
    private void responseEnded(Response response) {
        if (response.getStatus() == HttpStatus.OK_200) {
            OutboundStream stream = attached;
            Throwable unexpected = PeerException.unreachable("stream closed by peer " + peer.id());
            if (stream == null) {
                close(unexpected);
            } else {
                stream.responseEnded(unexpected);
            }
            return;
        }
        // Abort explicitly. After a 100 Continue, the exchange would otherwise wait forever for the request body.
        close(ResponseErrors.ofStream(cluster, peer.id(), url, response, errorBody.toString()));
    }

    private void onComplete(Result result) {
        if (!ended.compareAndSet(false, true)) {
            return;
        }
        OutboundStream stream = attached;
        if (stream != null) {
            Throwable failure = result.getFailure();
            try {
                stream.close(PeerException.unreachable("stream interrupted: " + Failures.brief(failure), failure));
            } finally {
                listener.lost();
            }
            return;
        }
        listener.rejected(Failures.asTransportError(
                closeCause.get(), () -> ResponseErrors.ofStream(cluster, peer.id(), url, result, errorBody)));
    }

    @Override
    public @Nullable Incarnation reader() {
        return reader;
    }

    @Override
    public void write(ByteBuffer buffer, WriteCompletion completion) {
        ByteBuffer piece = retainable(buffer);
        body.write(false, piece, Callback.from(InvocationType.NON_BLOCKING, completion::succeeded, completion::failed));
    }

    private ByteBuffer retainable(ByteBuffer piece) {
        if (piece.capacity() <= MAX_RETAINED_BYTES) {
            copy = null;
            return piece;
        }
        if (copy == null || copy.capacity() < piece.remaining()) {
            copy = ByteBuffer.allocate(piece.remaining());
        }
        return copy.clear().put(piece).flip();
    }

    @Override
    public void end() {
        body.close();
    }

    @Override
    public void finish() {
        OutboundStream stream = attached;
        if (stream != null) {
            stream.finish();
        }
    }

    @Override
    public void close(Throwable cause) {
        closeCause.compareAndSet(null, cause);
        OutboundStream stream = attached;
        if (stream != null) {
            stream.close(cause);
        }
        body.fail(cause);
        request.abort(cause);
    }
}
