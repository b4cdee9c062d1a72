package dev.rafthttp.admin.raft;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.health.OutageKind;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Aggregates link events into one outage per unreachable member. Guarded by the {@link Links} lock. */
final class Outages {

    private static final int MAX_OUTAGES = 32;

    /**
     * Time allowed for all links to change state after a member starts or stops. If only some of a member's links fail,
     * the failure is not reported until it has lasted this long.
     */
    static final long SETTLING = TimeUnit.SECONDS.toNanos(3);

    /** If a member fails again within this time after an outage, the failure is treated as part of that outage. */
    private static final long SAME_OUTAGE = TimeUnit.SECONDS.toNanos(5);

    /** Removing a running member closes its links within this time before it is gone, which is no failure. */
    private static final long REMOVAL = TimeUnit.SECONDS.toNanos(1);

    /** Outages that have ended, newest first. */
    private final Deque<Outage> past = new ArrayDeque<>();

    private final Map<MemberId, Outage> open = new HashMap<>();

    /** Elections can end before a silent leader's outage is detected. They wait here, by that leader. */
    private final Map<MemberId, Replacement> early = new HashMap<>();

    private record Replacement(Succession succession, long at) {}

    /**
     * The failed links to one member.
     *
     * @param from the members whose links have failed, or none if the member is local and has no node
     * @param isTotal whether all links to the member are down
     * @param wasUp whether any of the links has ever been up
     */
    record Loss(List<MemberId> from, boolean isTotal, boolean wasUp, OutageCause.@Nullable Failure failure) {

        boolean isCertain() {
            return isTotal && wasUp;
        }
    }

    private static final class Outage {
        private final MemberId member;
        private final Set<MemberId> from = new TreeSet<>();
        private final Instant started = Instant.now();
        private final long startedAt;
        private @Nullable Instant ended;
        private long endedAt;
        private int interruptions = 1;
        private boolean isCertain;
        private boolean wasUp;
        private boolean isRemoved;
        private OutageCause cause = new OutageCause();
        private Succession succession = new Succession();

        Outage(MemberId member, long now) {
            this.member = member;
            this.startedAt = now;
        }

        boolean isShown(long now) {
            return isCertain || ended != null || now - startedAt >= SETTLING;
        }

        RaftStatus.Outage status(Function<MemberId, String> names, long now) {
            boolean hasEnded = ended != null;
            Optional<Succession> successors = Optional.of(succession).filter(any -> any.elections() > 0);
            String explanation = Stream.of(cause.describe(hasEnded, now), successors.map(each -> each.describe(names)))
                    .flatMap(Optional::stream)
                    .collect(Collectors.joining("; "));
            return new RaftStatus.Outage(
                    member,
                    List.copyOf(from),
                    started,
                    Optional.ofNullable(ended),
                    Optional.of(true).filter(any -> isRemoved),
                    interruptions,
                    cause.first(),
                    cause.later(now),
                    cause.kind(hasEnded, now).map(OutageKind::label),
                    successors.map(Succession::status),
                    Optional.of(explanation).filter(text -> !text.isEmpty()));
        }
    }

    /**
     * Opens, updates and closes outages to match the current link state.
     *
     * @param losses the failed links by target member; outages of all other members are closed
     * @param members the members that have not been removed
     */
    void update(Map<MemberId, Loss> losses, Set<MemberId> members, Set<MemberId> unreachable, long now) {
        for (Outage outage : List.copyOf(open.values())) {
            if (!losses.containsKey(outage.member)) {
                outage.isRemoved = !members.contains(outage.member);
                if (outage.isRemoved && now - outage.startedAt < REMOVAL) {
                    outage.cause = new OutageCause();
                }
                end(outage, unreachable, now);
            }
        }
        early.values().removeIf(replacement -> now - replacement.at >= SAME_OUTAGE);
        losses.forEach((member, loss) -> {
            Outage outage = open.computeIfAbsent(member, any -> new Outage(member, now));
            if (loss.isCertain() && !outage.isCertain) {
                outage = continued(outage, now);
                outage.isCertain = true;
                open.put(member, outage);
            }
            if (loss.isCertain()) {
                outage.from.clear();
            }
            if (loss.isCertain() || (!outage.isCertain && outage.from.size() < ObservedGroup.MAX_MEMBERS)) {
                outage.from.addAll(loss.from());
            }
            outage.wasUp |= loss.wasUp();
            if (loss.failure() != null) {
                outage.cause.update(loss.failure(), now);
            }
            Replacement replacement = early.remove(member);
            if (replacement != null) {
                outage.succession = replacement.succession;
            }
        });
    }

    /** Records that a group has replaced a member as its leader, which belongs to that member's outage if it has one. */
    void replaced(MemberId previous, MemberId next, Optional<Double> seconds, long now) {
        early.values().removeIf(replacement -> now - replacement.at >= SAME_OUTAGE);
        // A leader that restarts at once is back before the election.
        Optional.ofNullable(open.get(previous))
                .or(() -> past.stream()
                        .filter(outage -> outage.member.equals(previous) && now - outage.endedAt < SAME_OUTAGE)
                        .findFirst())
                .map(outage -> outage.succession)
                .orElseGet(
                        () -> early.computeIfAbsent(previous, any -> new Replacement(new Succession(), now)).succession)
                .add(next, seconds);
    }

    /** Discards the open outages and those that have just ended, because the local member's removal caused them. */
    void discardRecent(long now) {
        open.clear();
        past.removeIf(outage -> now - outage.endedAt < SAME_OUTAGE);
    }

    /** Reopens and returns the member's previous outage if it ended recently. Otherwise returns {@code next}. */
    private Outage continued(Outage next, long now) {
        for (Outage last : List.copyOf(past)) {
            if (last.member.equals(next.member) && !last.isRemoved && now - last.endedAt < SAME_OUTAGE) {
                past.remove(last);
                last.ended = null;
                last.interruptions++;
                return last;
            }
        }
        return next;
    }

    private void end(Outage outage, Set<MemberId> unreachable, long now) {
        open.remove(outage.member);
        outage.cause.pause(now);
        // A short outage is a false positive if all the members that observed it have since become unreachable
        // themselves.
        boolean isFalsePositive =
                now - outage.startedAt < SETTLING && !outage.from.isEmpty() && unreachable.containsAll(outage.from);
        // Do not record an outage if the member has never been connected.
        if (outage.wasUp && outage.isShown(now) && !isFalsePositive) {
            outage.ended = Instant.now();
            outage.endedAt = now;
            past.addFirst(outage);
            if (past.size() > MAX_OUTAGES) {
                past.removeLast();
            }
        }
    }

    /**
     * Returns the open and recent outages, newest first.
     *
     * @param includesInitial whether to include members that have never been connected, whose outage leaves no record
     */
    List<RaftStatus.Outage> status(Function<MemberId, String> names, boolean includesInitial, long now) {
        return Stream.concat(open.values().stream(), past.stream())
                .filter(outage -> outage.isShown(now) && (outage.wasUp || includesInitial))
                .sorted(Comparator.comparingLong((Outage outage) -> outage.startedAt)
                        .reversed())
                .map(outage -> outage.status(names, now))
                .toList();
    }
}
