package dev.rafthttp.sidecar.session;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Records the message size limit that each peer stated when its last stream opened. Thread-safe. */
public final class PeerLimits implements TransportListener {
    private final Map<Long, Limit> limits = new ConcurrentHashMap<>();

    /**
     * Returns a member's limit in bytes: 0 until a stream has opened, and {@link Integer#MAX_VALUE} if it states none.
     */
    int of(long member) {
        Limit limit = limits.get(member);
        return limit == null ? 0 : limit.bytes;
    }

    @Override
    public PeerListener forPeer(MemberId id) {
        return new Limit(id.value());
    }

    private final class Limit implements PeerListener {
        private final long member;
        private volatile @Nullable Supplier<PeerStatus> status;
        private volatile int bytes;

        Limit(long member) {
            this.member = member;
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.Started started) {
                status = started.status();
                limits.put(member, this);
                // A peer may dial its streams in etcd's dialect before this event.
                if (started.status().get().lanes().values().stream().anyMatch(PeerStatus.LaneStatus::attached)) {
                    update();
                }
            } else if (event instanceof PeerEvent.StreamOpened opened && opened.direction() == Direction.OUTBOUND) {
                update();
            } else if (event instanceof PeerEvent.Closed) {
                limits.remove(member, this);
            }
        }

        private void update() {
            Supplier<PeerStatus> current = status;
            if (current != null) {
                bytes = current.get()
                        .maxMessageBytes()
                        .map(PeerStatus.MessageLimits::peer)
                        .orElse(Integer.MAX_VALUE);
            }
        }
    }
}
