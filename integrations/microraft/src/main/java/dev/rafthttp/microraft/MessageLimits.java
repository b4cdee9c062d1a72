package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.microraft.internal.node.NodeHost;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The size limit for the messages to each peer. An embedded transport knows the limits of its peers, whereas a sidecar
 * states only its own. Thread-safe.
 */
final class MessageLimits {
    /** Reading a transport's status costs more than sending a message, so it is not done for each one. */
    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final @Nullable RaftTransport transport;
    private volatile @Nullable Known known;

    private record Known(long local, Map<MemberId, Long> peers, long nanos) {}

    /** @param transport null for a custom sender, which has no limit */
    MessageLimits(@Nullable RaftTransport transport) {
        this.transport = transport;
    }

    /** Returns false until the first session with a sidecar. Later, the limit of the last session applies. */
    boolean isKnown() {
        return current() != null;
    }

    /** Returns the limit for a peer or the local member, or the lowest possible one while it is unknown. */
    long of(MemberId member) {
        Known limits = current();
        return limits == null
                ? NodeHost.MIN_MESSAGE_BYTES
                : Math.min(limits.local, limits.peers.getOrDefault(member, Long.MAX_VALUE));
    }

    private @Nullable Known current() {
        Known last = known;
        long now = System.nanoTime();
        if (last == null || now - last.nanos > MAX_AGE_NANOS) {
            refresh(now);
        }
        return known;
    }

    private void refresh(long now) {
        if (transport instanceof JettyRaftTransport embedded) {
            TransportStatus status = embedded.status();
            Map<MemberId, Long> peers = new HashMap<>();
            status.peers()
                    .forEach(peer ->
                            peer.maxMessageBytes().ifPresent(limits -> peers.put(peer.id(), (long) limits.peer())));
            known = new Known(status.memory().maxMessageBytes(), peers, now);
        } else if (transport instanceof SidecarClient client) {
            client.maxMessageBytes().ifPresent(limit -> known = new Known(limit, Map.of(), now));
        } else {
            known = new Known(Integer.MAX_VALUE, Map.of(), now);
        }
    }
}
