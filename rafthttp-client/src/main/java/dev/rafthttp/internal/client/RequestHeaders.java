package dev.rafthttp.internal.client;

import dev.rafthttp.ClusterId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.protocol.Protocol;
import java.net.URI;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.eclipse.jetty.http.HttpFields;

/** Adds the headers that name this member to every request. Any thread. */
final class RequestHeaders implements Consumer<HttpFields.Mutable> {
    private final PeerEnvironment environment;
    private final String from;
    private final String minVersion;
    private final String cluster;
    private final String urls;
    private final String instance;
    private final AtomicLong dials = new AtomicLong();

    /** @param instance distinguishes this process from another process with the same member ID */
    RequestHeaders(PeerEnvironment environment, UUID instance) {
        this.environment = environment;
        TransportConfig config = environment.config();
        from = config.memberId().toString();
        minVersion = ServerVersion.MIN_CLUSTER.toString();
        cluster = config.clusterId().toString();
        urls = config.peerUrls().stream().map(URI::toString).collect(Collectors.joining(","));
        this.instance = instance.toString();
    }

    /** The cluster that requests name, and that responses must name. */
    ClusterId cluster() {
        return environment.config().clusterId();
    }

    /** The number of a new dial. */
    long nextDial() {
        return dials.incrementAndGet();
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
