package dev.rafthttp.internal.client;

import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.raftpb.Message;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpMethod;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots with their data to one peer; etcd's {@code snapshotSender}. {@link #close} ends those under way.
 * Any thread.
 */
final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    private final PeerEnvironment environment;
    private final HttpClient http;
    private final RequestHeaders headers;
    private final Peer peer;
    private final Set<OutboundSnapshot> underWay = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    SnapshotSender(PeerEnvironment environment, HttpClient http, RequestHeaders headers, Peer peer) {
        this.environment = environment;
        this.http = http;
        this.headers = headers;
        this.peer = peer;
    }

    /** Does what {@code RaftTransport.sendSnapshot} says. */
    CompletionStage<Void> send(Message message, InputStream data, long size) {
        SnapshotDelivery delivery;
        try {
            delivery = peer.sendingSnapshot(message, underWay.size());
        } catch (RaftTransportException e) {
            return unsent(data, e);
        }
        if (!http.isRunning()) {
            PeerUnreachableException cause = new PeerUnreachableException("no snapshot is sent to peer " + peer.id()
                    + " before the transport is started, or after it is closed");
            delivery.failed(cause);
            return unsent(data, cause);
        }
        OutboundSnapshot snapshot;
        try {
            snapshot = new OutboundSnapshot(
                    headers.cluster(),
                    peer.id(),
                    message,
                    data,
                    size,
                    delivery,
                    environment.executor(),
                    request(delivery),
                    underWay::remove);
        } catch (RuntimeException | Error e) {
            // Raft sends the peer nothing else until it is told how the snapshot ended.
            PeerUnreachableException cause =
                    new PeerUnreachableException("the snapshot to peer " + peer.id() + " cannot be sent: " + e, e);
            delivery.failed(cause);
            return unsent(data, cause);
        }
        underWay.add(snapshot);
        CompletionStage<Void> outcome = snapshot.send();
        if (closed) {
            end(snapshot);
        }
        return outcome;
    }

    private Request request(SnapshotDelivery delivery) {
        return http.newRequest(delivery.url())
                .tag(peer.id())
                .method(HttpMethod.POST)
                .path(Protocol.SNAPSHOT_PATH)
                .headers(headers)
                // WIRE: no "Expect: 100-continue". If a request has it, and Go's server refuses the request after it
                // has begun to read the body, the server does not read the rest, and the reset of the connection
                // loses the refusal.
                .idleTimeout(environment.config().snapshotTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Closes the snapshot data of a snapshot that is not sent. */
    static CompletionStage<Void> unsent(InputStream data, RaftTransportException cause) {
        try {
            data.close();
        } catch (IOException e) {
            LOG.debug("the data of a snapshot that is not sent was not closed cleanly", e);
        }
        return CompletableFuture.failedStage(cause);
    }

    /** Ends the snapshots to URLs that are no longer the peer's. */
    void endUnlisted() {
        for (OutboundSnapshot snapshot : underWay) {
            if (!peer.urls().urls().contains(snapshot.url())) {
                snapshot.end(new PeerUnreachableException("peer " + peer.id() + " is no longer at " + snapshot.url()));
            }
        }
    }

    /** Ends the snapshots that are under way. Call after the peer was closed, so that no more begin. */
    void close() {
        closed = true;
        underWay.forEach(this::end);
    }

    private void end(OutboundSnapshot snapshot) {
        snapshot.end(new PeerUnreachableException("peer " + peer.id() + " was removed, or the transport was closed"));
    }

    @Override
    public String toString() {
        return "snapshots to peer " + peer.id() + ", " + underWay.size() + " under way" + (closed ? ", closed" : "");
    }
}
