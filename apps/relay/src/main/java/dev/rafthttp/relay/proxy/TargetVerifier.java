package dev.rafthttp.relay.proxy;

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
 * Verifies that the process at a member's target is that member. Members move and URLs are reused, and etcd checks the
 * addressee of a stream, but not of a post or snapshot. So an open stream proves a target, and otherwise the relay asks
 * the target before it posts. Thread-safe.
 */
public final class TargetVerifier {
    /** How long a verdict holds. etcd needs longer to stop and start, and it logs each question. */
    private static final long VERDICT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a mismatch is shown without being confirmed. Members ask for streams ten times a second. */
    private static final long MISMATCH_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The result of asking a target who it is. */
    public enum Verdict {
        /** It is the member. */
        MATCH,
        /** It responds without this cluster's member list, which any other etcd member of the cluster would serve. */
        UNLISTED,
        /** It is another member of this cluster. */
        MISMATCH,
        /** It did not respond. */
        NO_RESPONSE
    }

    private record Check(URI target, long startNanos, CompletableFuture<Verdict> verdict) {}

    private final Function<RelayMember, CompletableFuture<Verdict>> ask;
    private final boolean asksFirst;
    private final LongSupplier clock;
    private final Map<MemberId, Check> latest = new HashMap<>();
    private final Map<MemberId, Check> mismatches = new ConcurrentHashMap<>();

    /**
     * @param ask asks a member's target who it is, without blocking. Never completes exceptionally
     * @param asksFirst if false, a target is trusted until it rejects a stream as meant for another member
     */
    public TargetVerifier(
            Function<RelayMember, CompletableFuture<Verdict>> ask, boolean asksFirst, LongSupplier clock) {
        this.ask = ask;
        this.asksFirst = asksFirst;
        this.clock = clock;
    }

    /** Returns the verdict for a post to a member that has no open stream. */
    CompletionStage<Verdict> verify(RelayMember member) {
        return asksFirst || isMisrouted(member) ? check(member) : CompletableFuture.completedStage(Verdict.MATCH);
    }

    /** Asks a target, unless a question is in flight or a verdict is recent. */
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
        var unused = ask.apply(member).thenAccept(verdict -> {
            mismatches.compute(member.id(), (id, earlier) -> verdict == Verdict.MISMATCH ? check : null);
            check.verdict.complete(verdict);
        });
        return check.verdict;
    }

    /** Discards the verdicts about a member, because it has opened a stream or has been removed. */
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
