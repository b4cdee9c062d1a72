package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.relay.StreamControl;
import java.net.URI;
import java.util.List;
import java.util.UUID;

/** Exposes the transport components that the relay mounts in its own server. */
public interface TransportInternals extends StreamControl {
    /** Returns the internals of a transport built by {@code JettyRaftTransport.Builder}. */
    static TransportInternals of(RaftTransport transport) {
        return (TransportInternals) transport;
    }

    TransportRuntime runtime();

    RaftServlets servlets();

    /** Logs a warning at the next dial of a remote peer if such a peer cannot reach the listen URLs. */
    void checkListener(List<URI> listen, List<URI> advertised);

    /** Returns {@link PeerRegistry#instance}. */
    UUID instance();
}
