package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.relay.StreamControl;
import java.util.UUID;

/** Exposes the transport components that the relay mounts in its own server. */
public interface TransportInternals extends StreamControl {
    /** Returns the internals of a transport built by {@code JettyRaftTransport.Builder}. */
    static TransportInternals of(RaftTransport transport) {
        return (TransportInternals) transport;
    }

    TransportRuntime runtime();

    RaftServlets servlets();

    /** Returns {@link PeerRegistry#instance}. */
    UUID instance();
}
