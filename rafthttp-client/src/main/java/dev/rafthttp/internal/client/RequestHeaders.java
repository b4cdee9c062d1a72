package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import java.net.ConnectException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpMethod;

/** Adds the headers that identify this member to each request. Thread-safe. */
final class RequestHeaders implements Consumer<HttpFields.Mutable> {
    private final PeerEnvironment environment;
    private final String from;
    private final String minVersion;
    private final String cluster;
    private final AtomicLong sequence = new AtomicLong();
    private volatile String urls = "";

    RequestHeaders(PeerEnvironment environment) {
        this.environment = environment;
        TransportConfig config = environment.config();
        from = config.memberId().toString();
        minVersion = ServerVersion.MIN_CLUSTER.toString();
        cluster = config.clusterId().toString();
    }

    /** Sets the URLs advertised in subsequent requests. */
    void advertise(List<URI> advertised) {
        urls = advertised.stream().map(URI::toString).collect(Collectors.joining(","));
    }

    /** Returns the cluster ID that is sent in requests and required in responses. */
    ClusterId cluster() {
        return environment.config().clusterId();
    }

    /** Adds a sequence number, which the receiver uses to detect repeated requests and late dials. */
    void addSequence(HttpFields.Mutable headers) {
        headers.put(Protocol.SEQUENCE, sequence.incrementAndGet());
    }

    /**
     * Prepares a numbered POST request that is addressed to the peer's last known incarnation. If the peer has since
     * restarted, it rejects the request.
     */
    Request preparePost(Request request, Peer peer) {
        return prepare(request, peer)
                .method(HttpMethod.POST)
                .headers(this::addSequence)
                .headers(fields -> fields.put(
                        Protocol.TO_INCARNATION,
                        Objects.toString(peer.identity().incarnation(), null)));
    }

    /** Prepares a request whose result updates the peer's last known incarnation. */
    Request prepare(Request request, Peer peer) {
        return request.tag(peer.id())
                .headers(this)
                .onResponseHeaders(response -> {
                    if (RejectionReason.isFromMember(cluster(), response.getHeaders()::get)
                            && !ResponseErrors.isFromSomebodyElse(cluster(), peer.id(), response)) {
                        peer.identity().incarnationAnnounced(Incarnation.of(response.getHeaders()::get));
                    }
                })
                .onResponseFailure((response, failure) -> {
                    // The peer may be restarting, and would then reject posts to its old incarnation.
                    if (failure instanceof ConnectException || failure.getCause() instanceof ConnectException) {
                        peer.identity().incarnationAnnounced(null);
                    }
                });
    }

    @Override
    public void accept(HttpFields.Mutable headers) {
        headers.put(Protocol.SERVER_FROM, from);
        headers.put(Protocol.SERVER_VERSION, environment.announcedVersion().toString());
        headers.put(Protocol.MIN_CLUSTER_VERSION, minVersion);
        headers.put(Protocol.CLUSTER_ID, cluster);
        // WIRE: an extension to etcd's protocol. etcd ignores unknown headers.
        headers.put(Protocol.INCARNATION, environment.node().incarnation().toString());
        if (!urls.isEmpty()) {
            headers.put(Protocol.PEER_URLS, urls);
        }
    }
}
