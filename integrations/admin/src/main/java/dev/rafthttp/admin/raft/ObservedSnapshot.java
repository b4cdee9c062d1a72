package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.SnapshotProgress.State;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.time.Instant;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One snapshot for one member. It may consist of many <em>transfers</em>, which are uploads or plain messages, from
 * several senders. A relay or test cluster sees each transfer twice, so the two ends are counted separately. Timestamps
 * are in nanoseconds since the observer started.
 *
 * <p>Thread-safe. No other lock is acquired while holding this object's lock.
 */
final class ObservedSnapshot {
    /**
     * How long a snapshot may go without data before it has ended. A transfer reports its progress once per second, and
     * a receiver repeats a request for a chunk after a few seconds.
     */
    private static final long DATA_TIMEOUT = TimeUnit.SECONDS.toNanos(5);

    private static final Set<String> RESULTS = Set.of("finished", "delivered", "sent", "failed");

    private final SnapshotId key;
    private final Instant started;
    private final long startedAt;

    @GuardedBy("this") private final Set<MemberId> from = new TreeSet<>();

    @GuardedBy("this") private final Tally sent = new Tally();

    @GuardedBy("this") private final Tally received = new Tally();

    /** When data last moved, or a transfer last failed. */
    @GuardedBy("this") private long changedAt;

    /** When data first moved, or -1. A leader may offer a snapshot for as long as its member is down. */
    @GuardedBy("this") private long firstDataAt = -1;

    @GuardedBy("this") private long dataAt;

    /** Whether data has moved since the last failure. */
    @GuardedBy("this") private boolean hasData;

    @GuardedBy("this") private boolean isAcknowledged;

    /** The member to which the receiver sends its acknowledgements, if known. */
    @GuardedBy("this") private @Nullable MemberId leader;

    /** What identifies a snapshot. */
    record SnapshotId(MemberId to, long group, long term, long index) {
        static SnapshotId of(MemberId to, Envelope snapshot) {
            SnapshotMetadata metadata = snapshot.message().getSnapshot().getMetadata();
            return new SnapshotId(to, snapshot.group(), metadata.getTerm(), metadata.getIndex());
        }

        static SnapshotId of(MemberId to, SnapshotProgress transfer) {
            return new SnapshotId(to, transfer.group(), transfer.term(), transfer.index());
        }
    }

    /** The transfers at one end. */
    private static final class Tally {
        private final Map<String, Integer> retries = new TreeMap<>();

        /** The bytes of each sender's current transfer, as last reported. */
        private final Map<MemberId, Long> partial = new HashMap<>();

        /** The {@linkplain Chunks parts} that {@link #bytes} includes. */
        private final BitSet parts = new BitSet(0);

        private long bytes;
        private long delivered;
        private long failures;

        /** The failures that only show that the member was down. They are forgotten once data moves. */
        private long outageFailures;

        /** The cause of the last other failure. */
        private @Nullable String lastingError;

        /** Whether the last transfer has failed. */
        private boolean isFailed;

        private long failedBytes;
        private @Nullable String error;
        private @Nullable String lastRetry;

        boolean isEmpty() {
            return delivered + failures == 0;
        }

        void addUnlessRepeated(int part, long more) {
            if (part == Chunks.UNKNOWN || !parts.get(part)) {
                bytes += more;
            }
        }
    }

    ObservedSnapshot(SnapshotId key, long now) {
        this.key = key;
        this.started = Instant.now();
        this.startedAt = now;
        this.changedAt = now;
    }

    SnapshotId key() {
        return key;
    }

    @GuardedBy("this") private Tally tally(MemberId sender, boolean isOutbound) {
        if (from.size() < ObservedGroup.MAX_MEMBERS) {
            from.add(sender);
        }
        return isOutbound ? sent : received;
    }

    /** Records the bytes that a transfer in progress has moved so far. */
    synchronized void progressed(MemberId sender, boolean isOutbound, long bytes, long now) {
        Tally tally = tally(sender, isOutbound);
        Long before = tally.partial.put(sender, bytes);
        if (bytes > 0 && !Objects.equals(before, bytes)) {
            dataMoved(tally, now);
        }
    }

    synchronized void retried(MemberId sender, SnapshotProgress transfer, SnapshotProgress.RetryReason reason) {
        Tally tally = tally(sender, transfer.outbound());
        tally.retries.merge(reason.label(), 1, Integer::sum);
        tally.lastRetry = transfer.lastError().orElse(null);
    }

    /** Adds the data that was sent beside a message. {@link #delivered} follows for that message. */
    synchronized void uploaded(MemberId sender, int part, long bytes, long now) {
        Tally tally = tally(sender, true);
        tally.addUnlessRepeated(part, bytes);
        dataMoved(tally, now);
    }

    /** @param carriesData false if the message only announces the snapshot, which a leader may repeat indefinitely */
    synchronized void delivered(
            MemberId sender, boolean isOutbound, int part, long bytes, boolean carriesData, long now) {
        Tally tally = tally(sender, isOutbound);
        if (carriesData) {
            dataMoved(tally, now);
        }
        tally.partial.remove(sender);
        tally.addUnlessRepeated(part, bytes);
        if (part != Chunks.UNKNOWN) {
            tally.parts.set(part);
        }
        tally.delivered++;
        tally.isFailed = false;
    }

    /** @param isOutage whether the failure only shows that the member is down */
    synchronized void failed(MemberId sender, boolean isOutbound, String error, boolean isOutage, long now) {
        Tally tally = tally(sender, isOutbound);
        tally.failedBytes = Objects.requireNonNullElse(tally.partial.remove(sender), 0L);
        tally.failures++;
        tally.isFailed = true;
        tally.error = error;
        if (isOutage) {
            tally.outageFailures++;
        } else {
            tally.lastingError = error;
        }
        hasData = false;
        if (!isAcknowledged) {
            changedAt = now;
        }
    }

    @GuardedBy("this") private void dataMoved(Tally tally, long now) {
        tally.failures -= tally.outageFailures;
        tally.outageFailures = 0;
        tally.error = tally.lastingError;
        tally.isFailed &= tally.failures > 0;
        if (firstDataAt < 0) {
            firstDataAt = now;
        }
        hasData = true;
        dataAt = now;
        if (!isAcknowledged) {
            changedAt = now;
        }
    }

    /**
     * Records the receiver's acknowledgement of the log up to an index, and returns whether that ends the snapshot.
     * WIRE: the snapshot's own index proves nothing, because MicroRaft requests each chunk with it.
     */
    synchronized boolean acknowledge(long index) {
        if (Long.compareUnsigned(index, key.index) <= 0) {
            return false;
        }
        // If nothing was delivered, the member has caught up by other means.
        isAcknowledged = sent.delivered + received.delivered > 0 || !(sent.isFailed || received.isFailed);
        return true;
    }

    synchronized void setLeader(@Nullable MemberId current) {
        leader = current;
    }

    /** Returns whether data is arriving, and the receiver is still waiting for it. */
    synchronized boolean isCatchingUp(long now) {
        return hasData && !isAcknowledged && now - dataAt < DATA_TIMEOUT;
    }

    /** Returns whether the snapshot was only offered to a member that was down. */
    synchronized boolean hasOnlyOutageFailures() {
        return firstDataAt < 0 && sent.failures > 0 && sent.failures == sent.outageFailures;
    }

    synchronized boolean hasMovedData() {
        return firstDataAt >= 0;
    }

    /** Returns whether a further transfer would begin the snapshot anew, rather than repeat one of its chunks. */
    synchronized boolean isOver(long now) {
        return isAcknowledged && now - Math.max(changedAt, dataAt) >= DATA_TIMEOUT;
    }

    /** @param inFlight the transfers in progress, with their senders */
    synchronized RaftStatus.Snapshot status(Map<MemberId, List<SnapshotProgress>> inFlight, long now) {
        inFlight.keySet().forEach(sender -> tally(sender, true));
        List<SnapshotProgress> all =
                inFlight.values().stream().flatMap(List::stream).toList();
        // A relay forwards what it has received, so the sending end is ahead once it has begun.
        boolean isSending = all.isEmpty()
                ? !sent.isEmpty() && (sent.isFailed || !received.isFailed)
                : all.stream().anyMatch(SnapshotProgress::outbound);
        List<SnapshotProgress> current =
                all.stream().filter(each -> each.outbound() == isSending).toList();
        Tally tally = isSending ? sent : received;

        String state = state(tally, current, now);
        boolean hasEnded = RESULTS.contains(state);
        long bytes = tally.bytes
                + (state.equals("failed")
                        ? tally.failedBytes
                        : current.stream().mapToLong(SnapshotProgress::bytes).sum());
        // The size of a snapshot in chunks is unknown.
        Optional<SnapshotProgress> whole =
                current.stream().findFirst().filter(any -> !hasEnded && current.size() == 1 && tally.delivered == 0);
        long average =
                (long) (1e9 * bytes / Math.max(TimeUnit.SECONDS.toNanos(1), now - Math.max(startedAt, firstDataAt)));
        return new RaftStatus.Snapshot(
                key.to,
                List.copyOf(from),
                Documents.group(key.group),
                Long.toUnsignedString(key.term),
                Long.toUnsignedString(key.index),
                isSending ? "sending" : "receiving",
                state,
                isCatchingUp(now),
                started,
                Optional.of(started.plusNanos(changedAt - startedAt)).filter(any -> hasEnded),
                bytes,
                whole.flatMap(transfer -> transfer.totalBytes().stream().boxed().findAny()),
                hasEnded ? 0 : whole.map(SnapshotProgress::bytesPerSecond).orElse(average),
                whole.flatMap(SnapshotProgress::remaining).map(left -> RaftStatus.seconds(left.toNanos())),
                tally.delivered,
                Math.max(sent.failures, received.failures),
                Optional.ofNullable(tally.error == null ? received.error : tally.error),
                Map.copyOf(tally.retries),
                Optional.ofNullable(tally.lastRetry));
    }

    @GuardedBy("this") private String state(Tally tally, List<SnapshotProgress> current, long now) {
        if (isAcknowledged) {
            return "finished";
        }
        if (current.isEmpty()) {
            if (tally.isFailed) {
                return "failed";
            }
            if (now - changedAt < DATA_TIMEOUT) {
                return State.TRANSFERRING.label();
            }
            // An acknowledgement passes only the receiver and the leader, so another sender does not miss one.
            return received.isEmpty() && leader != null && !from.contains(leader) ? "sent" : "delivered";
        }
        // Every upload begins by negotiating its offset, but only an interrupted one resumes.
        if (current.stream()
                .allMatch(each ->
                        each.state() == State.RESUMING && !each.retries().isEmpty())) {
            return State.RESUMING.label();
        }
        // The phases of a chunk are not those of its snapshot.
        State phase = current.stream()
                .map(SnapshotProgress::state)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        return (phase == State.RESUMING || tally.delivered > 0 ? State.TRANSFERRING : phase).label();
    }
}
