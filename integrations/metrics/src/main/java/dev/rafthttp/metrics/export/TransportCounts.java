package dev.rafthttp.metrics.export;

import dev.rafthttp.DropReason;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts all events of one transport, and knows its present peers. Any thread. Guarded by its own lock, which is taken
 * when a peer comes or goes, and when the counts are read.
 */
final class TransportCounts implements TransportListener {
    private final MemberId local;
    private final @Nullable Listener listener;
    private final LongAdder toUnknown = new LongAdder();
    private final PeerListener unknown = new PeerListener() {
        @Override
        public void dropped(Lane lane, MessageType type, DropReason reason) {
            toUnknown.increment();
        }
    };

    // Guarded by this. By the counts themselves, because a remote that becomes a peer is present twice for a moment.
    private final Map<PeerCounts, Supplier<PeerStatus>> peers = new HashMap<>();

    /** Is told when there may be new series, for libraries that have to know them before they ask for values. */
    interface Listener {
        /**
         * A peer has been added, or something was counted for the first time.
         *
         * @param counted reads, at any time, what was counted for this peer alone
         */
        void appeared(MemberId peer, Supplier<Counted> counted);

        /** A peer has been removed. */
        void removed(MemberId peer);
    }

    /**
     * What was counted.
     *
     * @param toUnknown messages to members that are not peers
     */
    record Counted(MemberId local, long toUnknown, List<Peer> peers) {
        /** The counts and the status of one peer. */
        record Peer(PeerCounts counts, PeerStatus status) {}
    }

    /** @param listener null if no one has to know of new series */
    TransportCounts(MemberId local, @Nullable Listener listener) {
        this.local = local;
        this.listener = listener;
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return new PeerCounts(id, this);
    }

    /** One for all unknown members, so that their number does not matter. */
    @Override
    public PeerListener forUnknown(MemberId id) {
        return unknown;
    }

    void started(PeerCounts peer, Supplier<PeerStatus> status) {
        synchronized (this) {
            peers.put(peer, status);
        }
        appeared(peer);
    }

    void closed(PeerCounts peer) {
        boolean isLast;
        synchronized (this) {
            isLast = peers.remove(peer) != null
                    && peers.keySet().stream().noneMatch(each -> each.id().equals(peer.id()));
        }
        if (isLast && listener != null) {
            listener.removed(peer.id());
        }
    }

    void appeared(PeerCounts peer) {
        if (listener == null) {
            return;
        }
        Supplier<PeerStatus> status;
        synchronized (this) {
            status = peers.get(peer);
        }
        if (status != null) {
            listener.appeared(
                    peer.id(),
                    () -> new Counted(local, toUnknown.sum(), List.of(new Counted.Peer(peer, status.get()))));
        }
    }

    /** Everything that was counted for the present peers; empty if there is no peer. */
    Optional<Counted> counted() {
        Map<PeerCounts, Supplier<PeerStatus>> present;
        synchronized (this) {
            present = Map.copyOf(peers);
        }
        if (present.isEmpty()) {
            return Optional.empty();
        }
        List<Counted.Peer> all = present.entrySet().stream()
                .map(peer -> new Counted.Peer(peer.getKey(), peer.getValue().get()))
                .toList();
        return Optional.of(new Counted(local, toUnknown.sum(), all));
    }

    @Override
    public synchronized String toString() {
        return "counts of the transport of member " + local + ": " + peers.keySet();
    }
}
