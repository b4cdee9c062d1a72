package dev.rafthttp.spi.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.spi.StreamType;
import dev.rafthttp.spi.relay.StreamCoupler.Direction;
import dev.rafthttp.spi.relay.StreamCoupler.StreamRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Catches and logs everything that a relay's coupler throws. If the coupler throws while it decides about a stream, the
 * stream is refused. Only what {@link #dialsByItself} and {@link #announcedVersion} throw is passed on: then the peer
 * is not added, or the stream is not opened. Any thread.
 */
public final class GuardedCoupler implements StreamCoupler {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedCoupler.class);

    private final StreamCoupler coupler;

    private GuardedCoupler(StreamCoupler coupler) {
        this.coupler = coupler;
    }

    public static StreamCoupler of(StreamCoupler coupler) {
        return coupler instanceof GuardedCoupler ? coupler : new GuardedCoupler(coupler);
    }

    private void run(MemberId peer, StreamType type, Runnable event) {
        try {
            event.run();
        } catch (RuntimeException | Error e) {
            failed(peer, type, e);
        }
    }

    private static void failed(MemberId peer, StreamType type, Throwable e) {
        LOG.error(
                "the coupler failed to follow the {} stream of peer {}, which may stay closed", type.label(), peer, e);
    }

    @Override
    public boolean dialsByItself(MemberId peer, StreamType type) {
        return coupler.dialsByItself(peer, type);
    }

    @Override
    public Optional<ServerVersion> announcedVersion() {
        return coupler.announcedVersion();
    }

    @Override
    public void versionAnnounced(MemberId peer, ServerVersion version) {
        try {
            coupler.versionAnnounced(peer, version);
        } catch (RuntimeException | Error e) {
            LOG.error("the coupler failed to take the version {} of peer {}", version, peer, e);
        }
    }

    @Override
    public void requested(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
        try {
            coupler.requested(peer, type, direction, request);
        } catch (RuntimeException | Error e) {
            LOG.error("the {} stream of peer {} is refused, because the coupler failed", type.label(), peer, e);
            request.refuse(new PeerUnreachableException("the stream could not be coupled: " + e, e));
        }
    }

    @Override
    public void opened(MemberId peer, StreamType type, Direction direction) {
        run(peer, type, () -> coupler.opened(peer, type, direction));
    }

    @Override
    public CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
        CompletableFuture<Void> readable = new CompletableFuture<>();
        try {
            coupler.whenReadable(peer, type).thenAccept(readable::complete);
        } catch (RuntimeException | Error e) {
            failed(peer, type, e);
            readable.complete(null);
        }
        return readable;
    }

    @Override
    public void closed(MemberId peer, StreamType type, Direction direction, Throwable cause) {
        run(peer, type, () -> coupler.closed(peer, type, direction, cause));
    }

    @Override
    public void refused(MemberId peer, StreamType type, RaftTransportException cause) {
        run(peer, type, () -> coupler.refused(peer, type, cause));
    }

    @Override
    public String toString() {
        return "guarded " + coupler;
    }
}
