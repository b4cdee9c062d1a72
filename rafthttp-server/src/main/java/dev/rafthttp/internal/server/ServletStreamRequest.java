package dev.rafthttp.internal.server;

import dev.rafthttp.Direction;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.error.PeerUnreachableException;
import dev.rafthttp.internal.peer.Batch;
import dev.rafthttp.internal.peer.BatchReceiver;
import dev.rafthttp.internal.peer.DialNumber;
import dev.rafthttp.internal.peer.Extensions;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.StreamLimits;
import dev.rafthttp.internal.peer.StreamReceiver;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal.Asked;
import dev.rafthttp.internal.relay.StreamCoupler.StreamRequest;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/** A request for a stream, from a peer that has passed all checks, until it is accepted or refused. Any thread. */
final class ServletStreamRequest implements StreamRequest {

    private final PeerEnvironment environment;
    private final ClusterGuard guard;

    private final Peer peer;
    private final StreamType type;
    private final Direction direction;

    /** Null unless the stream comes as a series of finite posts, of which this request is the first. */
    private final @Nullable String batchesId;

    private final ServletContextRequest core;
    private final AsyncContext exchange;
    private final ConnectionMetaData connection;
    private final Runnable cutter;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final AtomicBoolean responded = new AtomicBoolean();

    ServletStreamRequest(
            PeerEnvironment environment,
            ClusterGuard guard,
            Peer peer,
            StreamType type,
            Direction direction,
            @Nullable String batchesId,
            HttpServletRequest request) {
        this.batchesId = batchesId;
        this.environment = environment;
        this.guard = guard;

        this.peer = peer;
        this.type = type;
        this.direction = direction;
        this.core = ServletContextRequest.getServletContextRequest(request);
        this.exchange = Exchanges.open(request);
        this.connection = core.getConnectionMetaData();
        this.cutter = Exchanges.cutter(exchange);
        Request.addCompletionListener(core, failure -> over.complete(null));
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
        } catch (RuntimeException | Error e) {
            // The caller logs it. The peer must not wait for a stream that nobody writes.
            cutter.run();
            Exchanges.complete(exchange);
            throw e;
        }
    }

    /** The request's body carries the peer's messages. */
    private void acceptPush() {
        StreamConnection stream = new StreamConnection(cutter, connection.getRemoteSocketAddress(), type, peer);
        Extensions extensions = extensions();
        StreamReceiver receiver;
        try {
            receiver = peer.inbound(type)
                    .accept(
                            stream,
                            environment.config().timers().streamTimeout(),
                            DialNumber.of(core.getHeaders()::get),
                            extensions);
        } catch (PeerUnreachableException removedMeanwhile) {
            refuse(guard.peerIsGone(removedMeanwhile));
            return;
        }
        try {
            response().setContentType(Protocol.OCTETS);
            announce(peer, extensions, response());
            Proxies.omitContinueForHaproxy(core, Exchanges.response(exchange));
            if (Proxies.hasPassedOne(core.getHeaders())) {
                response().setHeader(Protocol.PROXIED, "true");
            }
            guard.closeWhenUntrusted(peer, connection, over, receiver::close);
            new InboundPushStream(exchange, core, stream, receiver, environment).open();
        } catch (Error e) {
            // The peer's stream before this one was closed already. This one is counted and logged as any that ends.
            receiver.close(e);
            Exchanges.complete(exchange);
        }
    }

    /** Later posts carry the peer's messages. Each is checked as this one was. */
    private void acceptBatches(String id) {
        try {
            Extensions extensions = extensions();
            BatchReceiver stream =
                    peer.inbound(type).acceptBatches(id, DialNumber.of(core.getHeaders()::get), extensions);
            announce(peer, extensions, response());
            stream.receive(
                    new Batch(0, Batch.Position.FIRST, ByteBuffer.allocate(0)), BatchPost.responder(guard, exchange));
        } catch (PeerUnreachableException removedMeanwhile) {
            refuse(guard.peerIsGone(removedMeanwhile));
        }
    }

    private Extensions extensions() {
        return extensions(environment.config(), core);
    }

    /** The extensions that this member selects from those that a request offers. */
    static Extensions extensions(TransportConfig config, Request request) {
        return Extensions.pick(
                config,
                request.getConnectionMetaData().isSecure(),
                token -> request.getHeaders().contains(Protocol.EXTENSIONS, token));
    }

    /** Adds the negotiated extensions and this member's limits to the response that opens a stream. */
    static void announce(Peer peer, Extensions extensions, HttpServletResponse response) {
        extensions.header().ifPresent(tokens -> response.setHeader(Protocol.EXTENSIONS, tokens));
        peer.ownLimits().writeTo(response::setHeader, extensions);
    }

    /** The response's body carries this member's messages. */
    private void acceptPull() {
        // A relay may have learned the version since the peer asked.
        response()
                .setHeader(
                        Protocol.SERVER_VERSION, environment.announcedVersion().toString());
        peer.limitsAnnounced(StreamLimits.parse(core.getHeaders()::get));
        OutboundPullStream sink = new OutboundPullStream(exchange, Exchanges.response(exchange), cutter);
        // WIRE: the peer waits for the headers, which must not wait for the first frame. If they cannot be written, the
        // stream's first write fails too, and closes it in the usual way.
        Exchanges.commit(exchange, () -> {
            guard.closeWhenUntrusted(peer, connection, over, peer.attach(type, sink, false)::close);
        });
    }

    @Override
    public void refuse(RaftTransportException cause) {
        if (responded.compareAndSet(false, true)) {
            refuse(RefusedException.ofNextHop(Asked.STREAM, cause));
        }
    }

    private void refuse(RefusedException refused) {
        guard.refuse(exchange, refused);
    }

    private HttpServletResponse response() {
        return (HttpServletResponse) exchange.getResponse();
    }
}
