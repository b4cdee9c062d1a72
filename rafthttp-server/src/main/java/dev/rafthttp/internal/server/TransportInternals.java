package dev.rafthttp.internal.server;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.client.PeerControl;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.runtime.TransportRuntime;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The internal interface of a transport, for applications that are released together with the library (ADR 1).
 * Obtain it from {@code Internals.of}. Thread-safe; no method blocks.
 */
public interface TransportInternals extends RaftTransport {
    /** The internal settings of a {@code JettyRaftTransport.Builder}. */
    interface Builder {
        /** Replaces default behaviors of the transport. */
        Builder relayHooks(RelayHooks hooks);

        /** Replaces Jetty's HTTP connections with an implementation that has stricter limits. */
        Builder httpConnections(HttpConnections connections);

        /** Replaces the snapshot receiver with a directory that the application also uses. */
        Builder snapshotDirectory(StagingDirectory directory);

        /**
         * Gives each transport that is built an observer.
         *
         * @throws IllegalStateException if the builder already has one
         */
        Builder observer(Function<TransportConfig, TransportObserver> factory);

        /** Returns the message size limit that results from the current settings. */
        int messageLimit();

        /** Creates a transport that delivers to a node instead of a callback. Use {@code Internals.build}. */
        TransportInternals buildFor(RaftNode node);
    }

    /** See {@code JettyRaftTransport.removePeer}. */
    void removePeer(MemberId id);

    /** See {@code JettyRaftTransport.activeSince}. */
    Optional<Instant> activeSince(MemberId id);

    /** See {@code JettyRaftTransport.status}. */
    TransportStatus status();

    /** See {@code JettyRaftTransport.threads}. */
    Map<String, Executor> threads();

    /** See {@code JettyRaftTransport.rejectedConnections}. */
    SortedMap<String, Long> rejectedConnections();

    /** See {@code JettyRaftTransport.rejectedRequests}. */
    SortedMap<Integer, Long> rejectedRequests();

    /** Runs a task on the transport's timer thread, unless the transport closes first. The task must not block. */
    void schedule(Runnable task, long delayMillis);

    /** Passes the voters of group 0, which messages do not reveal, to the {@link TransportObserver}, if any. */
    void setVoters(Set<MemberId> voters);

    /** Returns the operations on peers that the public API does not offer. */
    PeerControl peers();

    /** Returns the resources that the application's own server and clients may share. */
    TransportRuntime runtime();

    /** Returns the servlets, for a server that enforces the connection limits itself. */
    RaftServlets servlets();

    /** Returns the addresses to which such a server gives priority. */
    MemberAddresses memberAddresses();
}
