package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.peer.PeerRegistry;
import dev.rafthttp.internal.relay.StreamControl;
import java.util.UUID;

/** The parts of a transport that the relay puts behind its own frontend. */
public interface TransportInternals extends StreamControl {
    /** The parts of a transport that {@code JettyRaftTransport.Builder} has built. */
    static TransportInternals of(RaftTransport transport) {
        return (TransportInternals) transport;
    }

    TransportRuntime runtime();

    RaftServlets servlets();

    /** As {@link PeerRegistry#instance}. */
    UUID instance();
}
