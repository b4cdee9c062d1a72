package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.function.Consumer;

/**
 * The settings that a sidecar or relay applies to each of its transports.
 *
 * @param access the connection limits, which the relay's frontends also enforce
 * @param others applies the remaining builder options
 */
public record TransportSettings(
        PeerEncoding encoding, AccessLimits access, Consumer<JettyRaftTransport.Builder> others) {
    public static final TransportSettings DEFAULT =
            new TransportSettings(PeerEncoding.DEFAULT, AccessLimits.DEFAULT, builder -> {});

    /** Returns a copy that also applies the given builder options. */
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

    /** Returns the maximum message size, in bytes, of a transport built with these settings. */
    public int maxMessageBytes() {
        return TransportInternals.Builder.of(builder(new MemberId(1), new ClusterId(1)))
                .messageLimit();
    }
}
