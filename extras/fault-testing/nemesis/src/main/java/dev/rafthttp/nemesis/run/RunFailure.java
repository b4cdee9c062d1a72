package dev.rafthttp.nemesis.run;

import dev.rafthttp.nemesis.run.Verdict.Outcome;

/** Ends a run that cannot pass. The message is the first line of the report. */
final class RunFailure extends Exception {
    private final Outcome outcome;

    RunFailure(Outcome outcome, String summary) {
        super(summary, null, false, false);
        this.outcome = outcome;
    }

    static RunFailure inconclusive(String reason) {
        return new RunFailure(Outcome.INCONCLUSIVE, "inconclusive: " + reason);
    }

    Outcome outcome() {
        return outcome;
    }
}
