package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.Refusal;
import java.net.URI;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpMethod;

/** Adds the headers that name this member to every request. Any thread. */
final class RequestHeaders implements Consumer<HttpFields.Mutable> {
    private final PeerEnvironment environment;
    private final String from;
    private final String minVersion;
    private final String cluster;
    private final String instance;
    private final AtomicLong dials = new AtomicLong();
    private final AtomicLong sequence = new AtomicLong();
    private volatile String urls = "";

    /** @param instance distinguishes this process from another process with the same member ID */
    RequestHeaders(PeerEnvironment environment, UUID instance) {
        this.environment = environment;
        TransportConfig config = environment.config();
        from = config.memberId().toString();
        minVersion = ServerVersion.MIN_CLUSTER.toString();
        cluster = config.clusterId().toString();
        this.instance = instance.toString();
    }

    /** Sets the URLs that later requests advertise. */
    void advertise(List<URI> advertised) {
        urls = advertised.stream().map(URI::toString).collect(Collectors.joining(","));
    }

    /** The cluster that requests name, and that responses must name. */
    ClusterId cluster() {
        return environment.config().clusterId();
    }

    /** The number of a new dial. */
    long nextDial() {
        return dials.incrementAndGet();
    }

    /** Adds the usual headers and a sequence number, by which the receiver detects a repeat of the request. */
    void addNumbered(HttpFields.Mutable headers) {
        accept(headers);
        headers.put(Protocol.SEQUENCE, sequence.incrementAndGet());
    }

    /** Prepares a post, which only the peer's last known incarnation may accept. */
    Request preparePost(Request request, Peer peer) {
        return prepare(request, peer)
                .method(HttpMethod.POST)
                .headers(fields ->
                        fields.put(Protocol.INCARNATION, peer.incarnation().get()));
    }

    /** Prepares a numbered request, whose outcome updates the peer's known incarnation. */
    Request prepare(Request request, Peer peer) {
        return request.tag(peer.id())
                .headers(this::addNumbered)
                .onResponseHeaders(response -> learnIncarnation(cluster(), peer, response))
                .onResponseFailure((response, failure) -> peer.incarnation().requestFailed(failure));
    }

    /** Records the peer's incarnation from a response to a numbered request, unless a proxy has responded. */
    static void learnIncarnation(ClusterId cluster, Peer peer, Response response) {
        if (Refusal.isFromMember(cluster, response.getHeaders()::get)) {
            peer.incarnation().set(response.getHeaders().get(Protocol.INCARNATION));
        }
    }

    @Override
    public void accept(HttpFields.Mutable headers) {
        headers.put(Protocol.SERVER_FROM, from);
        headers.put(Protocol.SERVER_VERSION, environment.announcedVersion().toString());
        headers.put(Protocol.MIN_CLUSTER_VERSION, minVersion);
        headers.put(Protocol.CLUSTER_ID, cluster);
        // WIRE: not of etcd's protocol. etcd members ignore headers that they do not know.
        headers.put(Protocol.INSTANCE, instance);
        if (!urls.isEmpty()) {
            headers.put(Protocol.PEER_URLS, urls);
        }
    }
}
