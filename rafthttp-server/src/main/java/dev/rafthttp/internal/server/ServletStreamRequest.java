package dev.rafthttp.internal.server;

import dev.rafthttp.Direction;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.node.RelayHooks.StreamRequest;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.internal.server.AdmittedStream.NewStream;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/** An admitted stream request that is waiting to be accepted or rejected. Thread-safe. */
final class ServletStreamRequest implements StreamRequest {

    private final PeerEnvironment environment;
    private final Rejections rejections;
    private final CertificateGuard certificates;

    private final Attachment attachment;
    private final Peer peer;
    private final StreamType type;
    private final Direction direction;

    /** The stream ID if this request is the first batch of a stream; otherwise null. */
    private final @Nullable String batchesId;

    private final ServletContextRequest core;
    private final AsyncContext exchange;
    private final ConnectionMetaData connection;
    private final Handler servlets;
    private final Runnable aborter;
    private final CompletableFuture<Void> completed = new CompletableFuture<>();
    private final AtomicBoolean responded = new AtomicBoolean();

    ServletStreamRequest(
            PeerEnvironment environment,
            Rejections rejections,
            CertificateGuard certificates,
            NewStream stream,
            HttpServletRequest request) {
        this.environment = environment;
        this.rejections = rejections;
        this.certificates = certificates;
        this.attachment = stream.attachment();
        this.peer = stream.peer();
        this.type = stream.type();
        this.direction = stream.direction();
        this.batchesId = stream.batchesId();
        this.core = ServletContextRequest.getServletContextRequest(request);
        this.exchange = Exchanges.open(request);
        this.connection = core.getConnectionMetaData();
        this.servlets = core.getServletContextHandler().getServletHandler();
        this.aborter = Exchanges.aborter(exchange);
        Request.addCompletionListener(core, failure -> completed.complete(null));
    }

    @Override
    public void accept() {
        if (!responded.compareAndSet(false, true)) {
            return;
        }
        try {
            if (batchesId != null) {
                acceptBatches(batchesId);
            } else if (direction == Direction.INBOUND) {
                acceptPush();
            } else {
                acceptPull();
            }
        } catch (Throwable e) {
            // Abort so that the peer does not wait on a dead stream. The caller logs the exception.
            aborter.run();
            Exchanges.complete(exchange);
            throw e;
        }
    }

    /** Accepts a stream whose request body carries the peer's messages. */
    private void acceptPush() {
        StreamConnection stream = new StreamConnection(aborter);
        Extensions extensions = extensions();
        StreamReceiver receiver;
        try {
            receiver = peer.streams()
                    .accept(
                            type,
                            attachment,
                            stream,
                            environment.config().timers().streamTimeout(),
                            RequestId.of(core.getHeaders()::get),
                            extensions);
        } catch (PeerException removed) {
            rejections.rejectClosedPeer(exchange, removed);
            return;
        }
        try {
            response().setContentType(Protocol.OCTETS);
            Negotiation.announce(peer, extensions, response());
            Proxies.omitContinueForHaproxy(core, Exchanges.response(exchange));
            if (Proxies.isProxied(core.getHeaders())) {
                response().setHeader(Protocol.PROXIED, "true");
            }
            supervise(receiver::close);
            new InboundPushStream(exchange, core, stream, receiver, environment).open();
        } catch (Error e) {
            // The previous stream is already closed. Close the new stream through its receiver, so that the failure is
            // counted and logged.
            receiver.close(e);
            Exchanges.complete(exchange);
        }
    }

    /**
     * Accepts a stream whose messages arrive as batches in later POST requests. Each of those requests is validated
     * separately.
     */
    private void acceptBatches(String id) {
        try {
            Extensions extensions = extensions();
            BatchReceiver stream = peer.streams()
                    .acceptBatches(type, attachment, id, RequestId.of(core.getHeaders()::get), extensions);
            Negotiation.announce(peer, extensions, response());
            stream.receive(
                    new Batch(0, Batch.Position.FIRST, ByteBuffer.allocate(0)),
                    BatchPost.responder(rejections, exchange));
        } catch (PeerException removed) {
            rejections.rejectClosedPeer(exchange, removed);
        }
    }

    /** Selects the extensions again, because the compression contexts may have run out while the request waited. */
    private Extensions extensions() {
        return Negotiation.select(environment.config(), core);
    }

    /** Accepts a stream whose response body carries the local member's messages. */
    private void acceptPull() {
        // Set the version header again, because the version may have changed since the request arrived.
        response()
                .setHeader(
                        Protocol.SERVER_VERSION, environment.announcedVersion().toString());
        peer.streams().limitsAnnounced(StreamLimits.parse(core.getHeaders()::get));
        OutboundPullStream sink = new OutboundPullStream(
                exchange, Exchanges.response(exchange), aborter, Incarnation.of(core.getHeaders()::get));
        // WIRE: the peer waits for the response headers, so flush them before the first frame. If the flush fails, the
        // first write also fails and closes the stream.
        Exchanges.commit(exchange, () -> supervise(peer.streams().attach(type, sink, false)::close));
    }

    /** Closes the accepted stream when it may no longer stay open. */
    private void supervise(Consumer<Throwable> close) {
        certificates.closeWhenUntrusted(peer, connection, completed, close);
        HostServer.supervise(connection, servlets, environment.scheduler(), completed, close);
    }

    @Override
    public void reject(Rejection rejection) {
        if (responded.compareAndSet(false, true)) {
            rejections.reject(exchange, rejection);
        }
    }

    private HttpServletResponse response() {
        return (HttpServletResponse) exchange.getResponse();
    }
}
