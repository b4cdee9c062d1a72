package dev.rafthttp.admin.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.diagnosis.Diagnosis;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Tracks recurring send failures for each peer, so that they can be listed as problems in the status. Thread-safe. */
public final class SendFailures implements TransportListener {
    /** Raft retries within seconds, so a failure that has not recurred for this long is considered resolved. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Drops within this interval are counted as a single send queue overflow. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int MIN_OVERFLOWS = 3;
    private static final int MIN_SNAPSHOT_FAILURES = 2;

    /** The maximum number of snapshot failures to track across all peers. One entry is allowed per 16 KiB of heap. */
    static final int MAX_SNAPSHOT_FAILURES = (int) Math.min(1 << 16, MemoryBudget.HEAP_BYTES >> 14);

    private final LongSupplier clock;

    /** The failure history of each current peer. */
    private final Map<MemberId, History> peers = new ConcurrentHashMap<>();

    private final LongAdder dropped = new LongAdder();

    /** Consecutive failures of one kind. */
    private record Streak(int count, long lastNanos, String cause) {}

    /** @param clock a nanosecond time source such as {@link System#nanoTime} */
    public SendFailures(LongSupplier clock) {
        this.clock = clock;
    }

    @Override
    public PeerListener forPeer(MemberId peer) {
        return new History(peer);
    }

    /**
     * Returns a listener that passes the transport's snapshot results to {@link #snapshotEnded}. A sidecar knows more.
     */
    public TransportListener snapshotResults() {
        return peer -> new InternalListener() {
            @Override
            public void onEvent(PeerEvent event) {}

            @Override
            public void onEvent(InternalEvent event) {
                if (event instanceof InternalEvent.SnapshotReported result) {
                    snapshotEnded(
                            peer, result.snapshot().group(), result.failure().orElse(""));
                }
            }
        };
    }

    /** Records a snapshot's result. {@code error} is the cause of the failure, or the empty string. */
    public void snapshotEnded(MemberId peer, long group, String error) {
        History history = peers.get(peer);
        if (history != null) {
            history.record(group, error);
        }
    }

    /** Returns the number of dropped outbound messages, including those to peers that have since been removed. */
    public long droppedMessages() {
        return dropped.sum();
    }

    /** Adds recurring failures to the diagnosis. */
    public void addTo(Diagnosis diagnosis) {
        peers.values().forEach(history -> history.addTo(diagnosis));
    }

    private final class History implements PeerListener {
        private final MemberId peer;

        // Snapshot failures are keyed by group, oldest first.
        @GuardedBy("this") private final Map<Long, Streak> snapshots = new LinkedHashMap<>();

        @GuardedBy("this") private @Nullable Streak overflows;

        History(MemberId peer) {
            this.peer = peer;
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.Started) {
                peers.put(peer, this);
            } else if (event instanceof PeerEvent.Closed) {
                peers.remove(peer, this);
            } else if (event instanceof PeerEvent.ActiveChanged change && change.active()) {
                returned();
            } else if (event instanceof PeerEvent.Dropped drop && drop.direction() == Direction.OUTBOUND) {
                dropped.increment();
                if (drop.type() == MessageType.MsgApp
                        && (drop.reason() == DropReason.QUEUE_FULL || drop.reason() == DropReason.MEMORY_LIMIT)) {
                    overflowed();
                }
            }
        }

        /** Forgets the snapshots that failed during an outage, which say nothing about the next one. */
        private synchronized void returned() {
            snapshots.clear();
        }

        private synchronized void overflowed() {
            if (overflows == null || clock.getAsLong() - overflows.lastNanos >= BURST_NANOS) {
                overflows = extend(overflows, "");
            }
        }

        synchronized void record(long group, String error) {
            Streak before = snapshots.remove(group);
            if (!error.isEmpty()) {
                snapshots.put(group, extend(before, error));
            }
            prune();
        }

        private Streak extend(@Nullable Streak before, String cause) {
            return new Streak(before == null || isExpired(before) ? 1 : before.count + 1, clock.getAsLong(), cause);
        }

        private boolean isExpired(Streak streak) {
            return clock.getAsLong() - streak.lastNanos > EXPIRY_NANOS;
        }

        /**
         * Removes expired snapshot failures. If this peer has more than its share of {@code MAX_SNAPSHOT_FAILURES},
         * also removes its oldest failures.
         */
        @GuardedBy("this") private void prune() {
            int limit = MAX_SNAPSHOT_FAILURES / Math.max(1, peers.size());
            for (Iterator<Streak> oldest = snapshots.values().iterator();
                    oldest.hasNext() && (isExpired(oldest.next()) || snapshots.size() > limit); ) {
                oldest.remove();
            }
        }

        synchronized void addTo(Diagnosis diagnosis) {
            prune();
            snapshots.entrySet().stream()
                    .filter(each -> each.getValue().count >= MIN_SNAPSHOT_FAILURES)
                    .max(Comparator.comparingInt(each -> each.getValue().count))
                    .ifPresent(worst -> diagnosis.snapshotFailing(
                            peer, worst.getKey(), worst.getValue().count, worst.getValue().cause));
            if (overflows != null && overflows.count >= MIN_OVERFLOWS && !isExpired(overflows)) {
                diagnosis.queueOverflowing(peer);
            }
        }
    }
}
