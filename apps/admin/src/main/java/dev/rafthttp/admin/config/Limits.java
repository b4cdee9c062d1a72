package dev.rafthttp.admin.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.transport.JettyRaftTransport;
import java.time.Duration;
import java.util.Map;

/**
 * Limits what messages, peers, unauthenticated clients and users of the HTTP API may use in a process.
 *
 * @param heap limits for the memory of messages
 * @param access limits for senders at the ports for peers
 * @param slowDelay how much longer than usual messages to a peer must take to make it slow
 * @param apiConnections how many connections to the API may be in use
 * @param apiReaders how many readers of the tap there may be, and how many of events
 * @param peers how many peers or members the API accepts
 * @param snapshotBytes how many bytes the snapshot data from peers may take in its directory
 * @param snapshotRate the first limit for snapshots that are sent, in bytes per second; 0 for none
 * @param timeouts those that differ from the transport's defaults
 * @param encoding checksums and compression
 */
public record Limits(
        HeapLimits heap,
        AccessLimits access,
        Duration slowDelay,
        int apiConnections,
        int apiReaders,
        int peers,
        long snapshotBytes,
        long snapshotRate,
        Map<PeerTimeout, Duration> timeouts,
        PeerEncoding encoding) {
    /** The defaults in this JVM. */
    public static final Limits OF_JVM = new Limits(
            HeapLimits.OF_JVM,
            AccessLimits.OF_JVM,
            Duration.ofMillis(40),
            AccessLimits.OF_JVM.unauthenticated(),
            8,
            256,
            Long.MAX_VALUE,
            0,
            Map.of(),
            PeerEncoding.DEFAULT);

    /** A copy with other limits for the memory of messages. */
    public Limits withHeap(HeapLimits limits) {
        return new Limits(
                limits,
                access,
                slowDelay,
                apiConnections,
                apiReaders,
                peers,
                snapshotBytes,
                snapshotRate,
                timeouts,
                encoding);
    }

    /** A copy with other limits for senders at the ports for peers. */
    public Limits withAccess(AccessLimits limits) {
        return new Limits(
                heap,
                limits,
                slowDelay,
                apiConnections,
                apiReaders,
                peers,
                snapshotBytes,
                snapshotRate,
                timeouts,
                encoding);
    }

    /** A copy with another limit for received snapshot data. */
    public Limits withSnapshotBytes(long bytes) {
        return new Limits(
                heap,
                access,
                slowDelay,
                apiConnections,
                apiReaders,
                peers,
                bytes,
                snapshotRate,
                timeouts,
                encoding);
    }

    /** A copy with one timeout for dials, silent push streams and unreachable peers. */
    public Limits withPeerTimeout(Duration timeout) {
        return withTimeouts(Map.of(PeerTimeout.UNREACHABLE, timeout));
    }

    /** A copy with these timeouts, and the defaults of all others. */
    public Limits withTimeouts(Map<PeerTimeout, Duration> given) {
        return new Limits(
                heap,
                access,
                slowDelay,
                apiConnections,
                apiReaders,
                peers,
                snapshotBytes,
                snapshotRate,
                Map.copyOf(given),
                encoding);
    }

    /** A copy with other checksums and compression. */
    public Limits withEncoding(PeerEncoding given) {
        return new Limits(
                heap,
                access,
                slowDelay,
                apiConnections,
                apiReaders,
                peers,
                snapshotBytes,
                snapshotRate,
                timeouts,
                given);
    }

    /** Sets those of the limits that a transport enforces. */
    public JettyRaftTransport.Builder applyTo(JettyRaftTransport.Builder config) {
        timeouts.forEach((timeout, value) -> timeout.apply(value, config));
        encoding.compression().ifPresent(config::compression);
        return config.maxMessageBytes(heap.messageBytes())
                .maxPostBytes(heap.postBytes())
                .maxQueueBytes(heap.queueBytes())
                .checksums(encoding.checksums())
                .access(access)
                .slowDelay(slowDelay)
                .snapshotRate(snapshotRate);
    }
}
