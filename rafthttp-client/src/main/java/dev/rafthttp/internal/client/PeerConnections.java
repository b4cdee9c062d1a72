package dev.rafthttp.internal.client;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.spi.StreamType;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.eclipse.jetty.client.HttpClient;

/** A peer, together with everything that dials it: its streams, posts, snapshots and prober. */
final class PeerConnections {
    private final Peer peer;
    private final Map<StreamType, StreamDialer> dialers;
    private final List<ServedStreamRenewal> served;
    private final Prober prober;
    private final SnapshotSender snapshots;

    PeerConnections(
            PeerEnvironment environment,
            Executor redials,
            HttpClient http,
            RequestHeaders headers,
            MemberId id,
            List<URI> urls,
            Dialect dialect,
            boolean remote) {
        peer = new Peer(environment, id, urls, dialect, remote, new HttpPoster(http, headers, id));
        dialers = remote
                ? Map.of()
                : Map.of(
                        StreamType.MSGAPP,
                                new StreamDialer(environment, redials, http, headers, peer, StreamType.MSGAPP),
                        StreamType.MESSAGE,
                                new StreamDialer(environment, redials, http, headers, peer, StreamType.MESSAGE));
        served = dialers.entrySet().stream()
                .map(lane -> new ServedStreamRenewal(peer, lane.getKey(), lane.getValue()))
                .toList();
        prober = new Prober(
                environment, http, peer, () -> dialers.values().stream().anyMatch(StreamDialer::isMisdirected));
        snapshots = new SnapshotSender(environment, http, headers, peer);
    }

    Peer peer() {
        return peer;
    }

    SnapshotSender snapshots() {
        return snapshots;
    }

    /** Begins to dial. */
    void start() {
        peer.start();
        if (!peer.isRemote()) {
            dialers.values().forEach(StreamDialer::start);
            prober.start();
        }
    }

    /** The dialer of a lane; empty for a remote. */
    Optional<StreamDialer> dialer(StreamType type) {
        return Optional.ofNullable(dialers.get(type));
    }

    /**
     * Opens a stream again that began with other certificates than new connections do. Only one at a time, so that the
     * peer always has the other one. To be called again and again.
     *
     * @param within after a random part of this time, so that the streams of many peers are not opened together
     */
    void renewStream(Duration within) {
        served.forEach(ServedStreamRenewal::finishIfOutdated);
        if (dialers.values().stream().noneMatch(StreamDialer::isRenewing)) {
            for (StreamDialer dialer : dialers.values()) {
                if (dialer.renewIfOutdated(within)) {
                    return;
                }
            }
        }
    }

    /** Closes the streams and snapshots whose other end is no longer the peer: by its URLs, its name or the files of TLS. */
    void closeUntrusted() {
        peer.closeUntrusted();
        dialers.values().forEach(StreamDialer::closeIfMoved);
        snapshots.endUnlisted();
    }

    void close() {
        peer.close();
        prober.close();
        dialers.values().forEach(StreamDialer::close);
        snapshots.close();
    }

    @Override
    public String toString() {
        return peer + ", " + dialers.values() + ", " + snapshots;
    }
}
