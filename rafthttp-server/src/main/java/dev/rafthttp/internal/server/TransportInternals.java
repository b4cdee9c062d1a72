package dev.rafthttp.internal.server;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.client.PeerManager;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.http.MemberAddresses;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The way into a transport for applications that are released together with the library (ADR 1). The public types
 * cannot declare these methods, because that would make them API, so their only implementations do. Thread-safe; no
 * method blocks.
 */
public interface TransportInternals extends RaftTransport {
    /** Returns the internals of a {@code JettyRaftTransport}. */
    static TransportInternals of(RaftTransport transport) {
        return (TransportInternals) transport;
    }

    /** The internal methods of a transport's builder. */
    interface Builder {
        /** Returns the internals of a {@code JettyRaftTransport.Builder}, whose package depends on this one. */
        static Builder of(Object builder) {
            return (Builder) builder;
        }

        /**
         * Gives each transport that is built an observer.
         *
         * @throws IllegalStateException if the builder already has one
         */
        void observer(Function<TransportConfig, TransportObserver> factory);

        /** Returns the message size limit that results from the current settings. */
        int messageLimit();

        /** Returns the size of the memory budget that results from the current settings. */
        long memoryLimit();

        /**
         * Creates a {@code JettyRaftTransport} without a callback. It rejects its peers until {@link
         * PeerManager#replaceNode} attaches a node.
         *
         * @param snapshots stores inbound snapshots, and is shared with the application
         * @param hooks replace default behaviors of the transport
         * @param connections Jetty's HTTP connections, or an implementation that has stricter limits
         */
        RaftTransport buildFor(
                ReportHandler reports, StagingDirectory snapshots, RelayHooks hooks, HttpConnections connections);
    }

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

    /** Returns the owner of the peers, which has more operations than the public API. */
    PeerManager peers();

    /** Returns the resources that the application's own server and clients may share. */
    TransportRuntime runtime();

    /** Returns the servlets, for a server that enforces the connection limits itself. */
    RaftServlets servlets();

    /** Returns the addresses to which such a server gives priority. */
    MemberAddresses memberAddresses();
}
