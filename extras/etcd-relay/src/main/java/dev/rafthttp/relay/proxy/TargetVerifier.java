package dev.rafthttp.relay.proxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Verifies that the expected member is listening at a target URL. Members can move and URLs can be reused, but etcd
 * checks the recipient only for streams, not for posts or snapshots. The relay therefore probes the target before
 * posting, unless a stream is open. Thread-safe.
 */
public final class TargetVerifier {
    /**
     * How long a verdict is cached. Caching avoids flooding etcd's log with probes. The cache is safe because replacing
     * the member at a target URL requires a restart, which takes longer than this.
     */
    private static final long VERDICT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * How long a detected mismatch remains in effect. A mismatch that persists is detected again well within this time,
     * because members request streams ten times per second.
     */
    private static final long MISMATCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The result of an identity probe. */
    public enum Verdict {
        /** The target is the expected member. */
        MATCH,
        /**
         * The target responded but did not return this cluster's member list. Its identity is unknown, but it cannot be
         * another member of this cluster.
         */
        UNLISTED,
        /** The target is a different member of this cluster. */
        MISMATCH,
        /** The target did not respond. */
        NO_RESPONSE
    }

    private record Check(URI target, long startNanos, CompletableFuture<Verdict> verdict) {}

    private final Function<RelayMember, CompletableFuture<Verdict>> probe;
    private final boolean probesFirst;
    private final LongSupplier clock;

    @GuardedBy("this") private final Map<MemberId, Check> latest = new HashMap<>();

    private final Map<MemberId, Check> mismatches = new ConcurrentHashMap<>();

    /**
     * @param probe identifies a member's target asynchronously, and never completes exceptionally
     * @param probesFirst if false, a target is trusted until it rejects a stream as misaddressed
     */
    public TargetVerifier(
            Function<RelayMember, CompletableFuture<Verdict>> probe, boolean probesFirst, LongSupplier clock) {
        this.probe = probe;
        this.probesFirst = probesFirst;
        this.clock = clock;
    }

    /** Returns the verdict for a post to a member that has no open stream. */
    CompletionStage<Verdict> verify(RelayMember member) {
        return probesFirst || isMisrouted(member) ? check(member) : CompletableFuture.completedStage(Verdict.MATCH);
    }

    /** Probes the target, unless a probe is in flight or a verdict is cached. */
    synchronized CompletionStage<Verdict> check(RelayMember member) {
        long now = clock.getAsLong();
        Check last = latest.get(member.id());
        if (last != null
                && last.target.equals(member.nextHop())
                && (!last.verdict.isDone() || now - last.startNanos < VERDICT_NANOS)) {
            return last.verdict;
        }
        Check check = new Check(member.nextHop(), now, new CompletableFuture<>());
        latest.put(member.id(), check);
        probe.apply(member).thenAccept(verdict -> {
            mismatches.compute(member.id(), (id, earlier) -> verdict == Verdict.MISMATCH ? check : null);
            check.verdict.complete(verdict);
        });
        return check.verdict;
    }

    /** Discards the cached verdicts for a member. Called when the member opens a stream or is removed. */
    synchronized void forget(MemberId member) {
        latest.remove(member);
        mismatches.remove(member);
    }

    /** Returns whether another member was recently found at this member's target. */
    public boolean isMisrouted(RelayMember member) {
        Check check = mismatches.get(member.id());
        return check != null
                && check.target.equals(member.nextHop())
                && clock.getAsLong() - check.startNanos < MISMATCH_NANOS;
    }
}
