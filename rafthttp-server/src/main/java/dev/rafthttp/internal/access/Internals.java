package dev.rafthttp.internal.access;

import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.transport.JettyRaftTransport;

/**
 * The entry point to a transport's internals, for applications that are released together with the library (ADR 1).
 *
 * <p>The public types cannot declare these methods, because that would make the internals part of the API. The casts
 * cannot fail: both parameter types are sealed, and each has one implementation.
 */
public final class Internals {
    private Internals() {}

    /** Returns the internal settings of a builder. */
    public static TransportInternals.Builder of(JettyRaftTransport.Builder builder) {
        return (TransportInternals.Builder) builder;
    }

    /** Creates a transport that delivers to a node instead of a callback. */
    public static JettyRaftTransport build(JettyRaftTransport.Builder builder, RaftNode node) {
        return (JettyRaftTransport) of(builder).buildFor(node);
    }

    /** Returns the internal interface of a transport. */
    public static TransportInternals of(JettyRaftTransport transport) {
        return (TransportInternals) transport;
    }
}
