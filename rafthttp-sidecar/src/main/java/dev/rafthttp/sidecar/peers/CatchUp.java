package dev.rafthttp.sidecar.peers;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Keeps the leader connected while the node catches up.
 *
 * <p>A node that replays the log states each past membership in turn, which may omit the leader or list it at a former
 * address. Following that would cut the node off from the entry that corrects it. A leader therefore also keeps the
 * URLs at which it was accepted, until the node has the entries that were committed when it stated the change.
 *
 * <p>{@link #received} and {@link #sent} are lock-free. The other methods require the lock of {@link Peers}.
 */
final class CatchUp {
    private final TransportInternals transport;

    /** The leaders that were ahead of the node since the last {@link #expire}, with their commit indexes. */
    private final Map<MemberId, Long> leaders = new ConcurrentHashMap<>();

    private final Map<MemberId, Retained> retained = new HashMap<>();

    /** The index up to which the node is known to have the leader's log. */
    private volatile long matched;

    private record Retained(List<URI> urls, Dialect dialect, long untilIndex) {}

    CatchUp(TransportInternals transport) {
        this.transport = transport;
    }

    /** Observes a message of group 0 that the transport has accepted from a member. */
    void received(MemberId from, Message message) {
        if (message.getType() == MessageType.MsgApp && message.getCommit() > matched) {
            leaders.put(from, message.getCommit());
        }
    }

    /** Observes a message of group 0 from the node. */
    void sent(Message message) {
        // An adapter's own responses have no term, and say nothing about the log.
        if (message.getType() == MessageType.MsgAppResp && message.getTerm() > 0) {
            matched = message.getReject() ? 0 : message.getIndex();
        } else if (message.getType() == MessageType.MsgApp && message.getCommit() > matched) {
            matched = message.getCommit();
        }
    }

    /** Retains the current URLs of the leaders that are ahead of the node. Call before the membership changes. */
    void retainLeaders() {
        if (leaders.isEmpty()) {
            return;
        }
        for (PeerStatus peer : transport.status().peers()) {
            Long commit = leaders.get(peer.id());
            if (commit != null) {
                retained.compute(
                        peer.id(),
                        (id, known) -> new Retained(known == null ? peer.urls() : known.urls, peer.dialect(), commit));
            }
        }
    }

    /** Forgets the leaders that the node has caught up with. Returns whether the peers may need an update. */
    boolean expire(LongPredicate isKnown) {
        boolean hadRetained = !retained.isEmpty();
        leaders.values().removeIf(commit -> commit <= matched);
        leaders.keySet().removeIf(id -> !isKnown.test(id.value()));
        retained.values().removeIf(leader -> leader.untilIndex <= matched);
        return hadRetained;
    }

    /**
     * Returns the stated peers with the retained URLs.
     *
     * @param current the transport's peers. A leader that is not stated remains one only while it is active, because
     *     the cluster may have been recovered without it
     */
    Map<MemberId, NodePeer> amend(Map<MemberId, NodePeer> stated, Set<MemberId> removed, Set<MemberId> current) {
        Map<MemberId, NodePeer> peers = new HashMap<>(stated);
        retained.forEach((id, leader) -> {
            NodePeer peer = stated.get(id);
            if (peer != null && !peer.urls().containsAll(leader.urls)) {
                List<URI> urls = Stream.concat(leader.urls.stream(), peer.urls().stream())
                        .distinct()
                        .toList();
                peers.put(id, new NodePeer(id, urls, peer.dialect()));
            } else if (peer == null
                    && current.contains(id)
                    && !removed.contains(id)
                    && transport.peers().activeSince(id).isPresent()) {
                peers.put(id, new NodePeer(id, leader.urls, leader.dialect));
            }
        });
        return peers;
    }
}
