package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.internal.config.TransportConfig;
import java.time.Duration;
import java.util.Optional;

/**
 * Limits what messages, peers, unauthenticated clients and users of the HTTP API may use in a process.
 *
 * @param heap limits for the memory of messages
 * @param access limits for senders at the ports for peers
 * @param slowDelay how much longer than usual messages to a peer must take to make it slow
 * @param apiConnections how many connections to the API may be in use
 * @param apiReaders how many readers of the tap there may be, and how many of events
 * @param peers how many peers or members the API accepts
 * @param snapshotBytes how many bytes the snapshot data from peers may take in its folder
 * @param peerTimeout how long a dial may take, and a push stream may be silent; empty: the transport's defaults
 */
public record Limits(
        HeapLimits heap,
        AccessLimits access,
        Duration slowDelay,
        int apiConnections,
        int apiReaders,
        int peers,
        long snapshotBytes,
        Optional<Duration> peerTimeout) {
    /** The defaults in this JVM. */
    public static final Limits OF_JVM = new Limits(
            HeapLimits.OF_JVM,
            AccessLimits.OF_JVM,
            Duration.ofMillis(40),
            AccessLimits.OF_JVM.unauthenticated(),
            8,
            256,
            Long.MAX_VALUE,
            Optional.empty());

    /** A copy with other limits for the memory of messages. */
    public Limits withHeap(HeapLimits limits) {
        return new Limits(limits, access, slowDelay, apiConnections, apiReaders, peers, snapshotBytes, peerTimeout);
    }

    /** A copy with other limits for senders at the ports for peers. */
    public Limits withAccess(AccessLimits limits) {
        return new Limits(heap, limits, slowDelay, apiConnections, apiReaders, peers, snapshotBytes, peerTimeout);
    }

    /** A copy with another limit for received snapshot data. */
    public Limits withSnapshotBytes(long bytes) {
        return new Limits(heap, access, slowDelay, apiConnections, apiReaders, peers, bytes, peerTimeout);
    }

    /** A copy with another timeout for peers. */
    public Limits withPeerTimeout(Duration timeout) {
        return new Limits(
                heap, access, slowDelay, apiConnections, apiReaders, peers, snapshotBytes, Optional.of(timeout));
    }

    /** Sets those of the limits that a transport enforces. */
    public TransportConfig.Builder applyTo(TransportConfig.Builder config) {
        peerTimeout.ifPresent(timeout -> config.dialTimeout(timeout).streamTimeout(timeout));
        return config.limits(heap).access(access).slowDelay(slowDelay);
    }
}
