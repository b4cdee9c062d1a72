package dev.rafthttp.system.contract;

import dev.rafthttp.system.contract.Checks.Inconclusive;
import dev.rafthttp.system.contract.Checks.Violation;
import dev.rafthttp.system.contract.Verdict.Kind;
import java.util.Locale;

/**
 * The externally observable rules of the client contract. They are checked in declaration order; {@link #REMOVAL} must
 * be last because it stops the node.
 */
public enum Rule {
    /** Messages reach Raft in order. */
    ORDER(Checks::order),
    /** The node ignores unknown frames. */
    UNKNOWN(Checks::unknown),
    /** The node pings every second. */
    PING(Checks::ping),
    /** The node ends a session that is silent for four seconds. */
    TIMEOUT(Checks::timeout),
    /** When a session ends, the node opens another with its current membership. */
    RECONNECT(Checks::reconnect),
    /** The node fetches an offered snapshot in the background, and sends a result. */
    FETCH(Checks::fetch),
    /** A loss frame is reported to Raft. */
    LOSS(Checks::loss),
    /** When a session ends, its recipients are reported to Raft as unreachable. */
    UNREACHABLE(Checks::unreachable),
    /** The result of each snapshot is reported to Raft, also if the session ends. */
    SNAPSHOT(Checks::snapshot),
    /** When a session ends, pending proposals are discarded. */
    STALE(Checks::stale),
    /** A proposal waiting for a leader does not delay other messages. */
    PROPOSALS(Checks::proposals),
    /** The node stops when it is removed from the cluster. */
    REMOVAL(Checks::removal);

    @SuppressWarnings("ImmutableEnumChecker") // Always a stateless method reference, so the enum remains immutable.
    private final Check check;

    @FunctionalInterface
    private interface Check {
        String run(Checks checks) throws Violation, Inconclusive, InterruptedException;
    }

    Rule(Check check) {
        this.check = check;
    }

    Verdict check(Checks checks) throws InterruptedException {
        try {
            return new Verdict(Kind.PASSED, check.run(checks));
        } catch (Violation e) {
            return new Verdict(Kind.FAILED, String.valueOf(e.getMessage()));
        } catch (Inconclusive e) {
            return new Verdict(Kind.SKIPPED, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
