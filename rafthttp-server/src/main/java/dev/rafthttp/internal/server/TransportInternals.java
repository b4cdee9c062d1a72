package dev.rafthttp.internal.server;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.internal.client.PeerControl;
import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.snapshot.StagingDirectory;

/**
 * The internal interface of a transport, for applications that are released together with the library (ADR 1).
 * Thread-safe; no method blocks.
 */
public interface TransportInternals extends RaftTransport {
    /** The internal settings. Every {@code JettyRaftTransport.Builder} can be cast to this type. */
    interface Builder {
        /** Replaces default behaviors of the transport. */
        void hooks(TransportHooks hooks);

        /** Replaces Jetty's HTTP connections with an implementation that has stricter limits. */
        void httpConnections(HttpConnections connections);

        /** Replaces the snapshot receiver with a directory that the application also uses. */
        void snapshotDirectory(StagingDirectory directory);

        /** Returns the message size limit that results from the current settings. */
        int messageLimit();
    }

    /** Returns the internals of a transport built by {@code JettyRaftTransport.Builder}. */
    static TransportInternals of(RaftTransport transport) {
        return (TransportInternals) transport;
    }

    /** Returns the operations on peers that the public API does not offer. */
    PeerControl peers();

    /** Returns the resources that the application's own server and clients may share. */
    TransportRuntime runtime();

    /** Returns the servlets, for a server that enforces the connection limits itself. */
    RaftServlets servlets();
}
