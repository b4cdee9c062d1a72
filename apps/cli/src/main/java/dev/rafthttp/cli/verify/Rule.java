package dev.rafthttp.cli.verify;

import dev.rafthttp.cli.verify.Checks.Inconclusive;
import dev.rafthttp.cli.verify.Checks.Violation;
import dev.rafthttp.cli.verify.Verdict.Kind;
import java.util.Locale;

/**
 * The externally observable rules of the client contract. They are checked in declaration order; {@link #REMOVAL} must
 * be last because it stops the node.
 */
enum Rule {
    ORDER("Messages reach Raft in order.", Checks::order),
    UNKNOWN("The node ignores unknown frames.", Checks::unknown),
    PING("The node pings every second.", Checks::ping),
    TIMEOUT("The node ends a session that is silent for four seconds.", Checks::timeout),
    RECONNECT("When a session ends, the node opens another with its current membership.", Checks::reconnect),
    FETCH("The node fetches an offered snapshot in the background, and sends a result.", Checks::fetch),
    LOSS("A loss frame is reported to Raft.", Checks::loss),
    UNREACHABLE("When a session ends, its recipients are reported to Raft as unreachable.", Checks::unreachable),
    SNAPSHOT("The result of each snapshot is reported to Raft, also if the session ends.", Checks::snapshot),
    STALE("When a session ends, pending proposals are discarded.", Checks::stale),
    PROPOSALS("A proposal waiting for a leader does not delay other messages.", Checks::proposals),
    REMOVAL("The node stops when it is removed from the cluster.", Checks::removal);

    private final String text;

    @SuppressWarnings("ImmutableEnumChecker") // Always a stateless method reference, so the enum remains immutable.
    private final Check check;

    @FunctionalInterface
    private interface Check {
        String run(Checks checks) throws Violation, Inconclusive, InterruptedException;
    }

    Rule(String text, Check check) {
        this.text = text;
        this.check = check;
    }

    /** Returns a one-sentence description of the rule. */
    String text() {
        return text;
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
