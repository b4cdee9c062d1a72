package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.ClusterId;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.function.Consumer;

/**
 * The settings that a sidecar or relay applies to each of its transports.
 *
 * @param access also enforced by the relay's frontends
 * @param others sets everything that only the transport needs to know
 */
public record TransportSettings(
        PeerEncoding encoding, AccessLimits access, Consumer<JettyRaftTransport.Builder> others) {
    public static final TransportSettings DEFAULT =
            new TransportSettings(PeerEncoding.DEFAULT, AccessLimits.DEFAULT, builder -> {});

    /** A copy that also applies further settings. */
    public TransportSettings with(Consumer<JettyRaftTransport.Builder> more) {
        return new TransportSettings(encoding, access, others.andThen(more));
    }

    public TransportSettings withEncoding(PeerEncoding other) {
        return new TransportSettings(other, access, others);
    }

    public TransportSettings withAccess(AccessLimits other) {
        return new TransportSettings(encoding, other, others);
    }

    /** Returns a new builder with these settings. */
    public JettyRaftTransport.Builder builder(MemberId member, ClusterId cluster) {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(member, cluster)
                .checksums(encoding.checksums())
                .accessLimits(access);
        encoding.compression().ifPresent(builder::compression);
        others.accept(builder);
        return builder;
    }

    /** The memory limits that result from these settings. They are the same for every member. */
    public HeapLimits limits() {
        return builder(new MemberId(1), new ClusterId(1)).limits();
    }
}
