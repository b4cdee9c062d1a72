package dev.rafthttp.admin.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.admin.raft.ObservedSnapshot.SnapshotId;
import dev.rafthttp.internal.events.InternalEvent;
import dev.rafthttp.internal.events.InternalListener;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Assigns the transfers of the local transports to their {@linkplain ObservedSnapshot snapshots}. Events supply the
 * results, and the transports' status supplies the transfers in progress.
 *
 * <p>Thread-safe. Only a snapshot's lock is acquired while holding this object's lock.
 */
final class Snapshots {
    /** The number of snapshots to track. A member that recovers may need one for each group. */
    private static final int MAX_TRACKED = 1024;

    /**
     * The number of ended snapshots in the status, with and without failures each. The dashboard polls it every second.
     */
    private static final int MAX_ENDED = 32;

    private final LongSupplier clock;
    private final Predicate<MemberId> isDown;
    private final Consumer<ObservedSnapshot> onActivity;
    private final Map<Object, Source> sources = new ConcurrentHashMap<>();

    /** The least recently active first. */
    @GuardedBy("this") private final Set<ObservedSnapshot> all = new LinkedHashSet<>();

    @GuardedBy("this") private final Map<SnapshotId, ObservedSnapshot> latest = new HashMap<>();

    /** The transfers in progress between a local transport and its peer. */
    private record Source(MemberId member, MemberId peer, Supplier<List<SnapshotProgress>> transfers) {}

    /** @param onActivity told of a snapshot whenever it may have moved data */
    Snapshots(LongSupplier clock, Predicate<MemberId> isDown, Consumer<ObservedSnapshot> onActivity) {
        this.isDown = isDown;
        this.clock = clock;
        this.onActivity = onActivity;
    }

    private synchronized ObservedSnapshot track(SnapshotId key) {
        long now = clock.getAsLong();
        ObservedSnapshot snapshot = latest.compute(
                key, (any, known) -> known == null || known.isOver(now) ? new ObservedSnapshot(key, now) : known);
        all.remove(snapshot);
        all.add(snapshot);
        if (all.size() > MAX_TRACKED) {
            ObservedSnapshot oldest = all.iterator().next();
            all.remove(oldest);
            latest.remove(oldest.key(), oldest);
        }
        return snapshot;
    }

    private ObservedSnapshot active(SnapshotId key) {
        ObservedSnapshot snapshot = track(key);
        onActivity.accept(snapshot);
        return snapshot;
    }

    /** Lists a transfer that has yet to reach the transport, until the returned action is run. */
    Runnable prepare(MemberId from, MemberId to, SnapshotProgress transfer) {
        Object handle = new Object();
        sources.put(handle, new Source(from, to, () -> List.of(transfer)));
        return () -> sources.remove(handle);
    }

    void failed(MemberId from, Envelope snapshot, String error) {
        boolean isOutage = Chunks.partOf(snapshot.message()) == Chunks.OFFER || isDown.test(snapshot.peer());
        track(SnapshotId.of(snapshot.peer(), snapshot)).failed(from, true, error, isOutage, clock.getAsLong());
    }

    /**
     * Returns the listener for the link from a member's transport to a peer.
     *
     * @param next also receives the public events
     */
    InternalListener listener(MemberId member, MemberId peer, PeerListener next) {
        return new Transfers(member, peer, next);
    }

    /** Returns the snapshots in progress, and then those that have ended. Each part is ordered newest first. */
    List<RaftStatus.Snapshot> status() {
        Map<SnapshotId, Map<MemberId, List<SnapshotProgress>>> inFlight = new HashMap<>();
        for (Source source : sources.values()) {
            for (SnapshotProgress transfer : source.transfers.get()) {
                inFlight.computeIfAbsent(
                                SnapshotId.of(transfer.outbound() ? source.peer : source.member, transfer),
                                any -> new HashMap<>())
                        .computeIfAbsent(transfer.outbound() ? source.member : source.peer, any -> new ArrayList<>())
                        .add(transfer);
            }
        }
        Map<ObservedSnapshot, Map<MemberId, List<SnapshotProgress>>> listed = new LinkedHashMap<>();
        synchronized (this) {
            forgetSupersededOffers();
            all.forEach(snapshot -> listed.put(snapshot, Map.of()));
        }
        inFlight.forEach((key, transfers) -> listed.put(track(key), transfers));
        long now = clock.getAsLong();
        Map<Boolean, List<RaftStatus.Snapshot>> byEnded = listed.entrySet().stream()
                .map(each -> each.getKey().status(each.getValue(), now))
                .sorted(Comparator.comparing(
                                (RaftStatus.Snapshot each) -> each.ended().orElse(each.started()))
                        .reversed())
                .collect(Collectors.partitioningBy(each -> each.ended().isPresent()));
        // Successes must not displace the failures.
        Stream<RaftStatus.Snapshot> ended = Stream.of(true, false)
                .flatMap(hasFailed -> byEnded.getOrDefault(true, List.of()).stream()
                        .filter(each -> (each.failures() > 0) == hasFailed)
                        .limit(MAX_ENDED))
                .sorted(Comparator.comparing(
                                (RaftStatus.Snapshot each) -> each.ended().orElseThrow())
                        .reversed());
        return Stream.concat(byEnded.getOrDefault(false, List.of()).stream(), ended)
                .toList();
    }

    /** Forgets the snapshots that a leader offered during an outage, once the member has received a newer one. */
    @GuardedBy("this") private void forgetSupersededOffers() {
        Map<List<?>, Long> newest = new HashMap<>();
        all.stream()
                .filter(ObservedSnapshot::hasMovedData)
                .map(ObservedSnapshot::key)
                .forEach(key -> newest.merge(List.of(key.to(), key.group()), key.index(), Math::max));
        for (ObservedSnapshot snapshot : List.copyOf(all)) {
            SnapshotId key = snapshot.key();
            if (snapshot.hasOnlyOutageFailures()
                    && newest.getOrDefault(List.of(key.to(), key.group()), 0L) > key.index()) {
                all.remove(snapshot);
                latest.remove(key, snapshot);
            }
        }
    }

    private final class Transfers implements InternalListener {
        private final MemberId member;
        private final MemberId peer;
        private final PeerListener next;

        Transfers(MemberId member, MemberId peer, PeerListener next) {
            this.member = member;
            this.peer = peer;
            this.next = next;
        }

        private MemberId sender(SnapshotProgress transfer) {
            return transfer.outbound() ? member : peer;
        }

        private ObservedSnapshot of(SnapshotProgress transfer) {
            return active(SnapshotId.of(transfer.outbound() ? peer : member, transfer));
        }

        @Override
        public void onEvent(PeerEvent event) {
            next.onEvent(event);
            if (event instanceof PeerEvent.Started started) {
                sources.put(
                        this,
                        new Source(member, peer, () -> started.status().get().snapshots()));
            } else if (event instanceof PeerEvent.Closed) {
                sources.remove(this);
            } else if (event instanceof PeerEvent.SnapshotRetried retry) {
                of(retry.progress()).retried(sender(retry.progress()), retry.progress(), retry.reason());
            }
        }

        @Override
        public void onEvent(InternalEvent event) {
            if (event instanceof InternalEvent.SnapshotProgressed progressed) {
                progressed(progressed.progress());
            } else if (event instanceof InternalEvent.Posted post && post.dataBytes() > 0) {
                active(SnapshotId.of(peer, post.envelope()))
                        .uploaded(
                                member, Chunks.partOf(post.envelope().message()), post.dataBytes(), clock.getAsLong());
            } else if (event instanceof InternalEvent.SnapshotReported result) {
                result.failure()
                        .ifPresentOrElse(
                                error -> failed(member, result.snapshot(), error),
                                () -> delivered(member, peer, result.snapshot()));
            } else if (event instanceof InternalEvent.SnapshotArrived arrived) {
                delivered(peer, member, arrived.snapshot());
            } else if (event instanceof InternalEvent.SnapshotReceived result) {
                ObservedSnapshot snapshot = progressed(result.last());
                long now = clock.getAsLong();
                result.failure()
                        .ifPresentOrElse(
                                error -> snapshot.failed(peer, false, error, false, now),
                                () -> snapshot.delivered(
                                        peer,
                                        false,
                                        Chunks.partOf(result.message()),
                                        result.last().bytes(),
                                        true,
                                        now));
            }
        }

        private ObservedSnapshot progressed(SnapshotProgress transfer) {
            ObservedSnapshot snapshot = of(transfer);
            snapshot.progressed(sender(transfer), transfer.outbound(), transfer.bytes(), clock.getAsLong());
            return snapshot;
        }

        private void delivered(MemberId from, MemberId to, Envelope snapshot) {
            Message message = snapshot.message();
            boolean carriesData = !message.getSnapshot().getData().isEmpty();
            active(SnapshotId.of(to, snapshot))
                    .delivered(
                            from,
                            from.equals(member),
                            Chunks.partOf(message),
                            message.getSerializedSize(),
                            carriesData,
                            clock.getAsLong());
        }
    }
}
