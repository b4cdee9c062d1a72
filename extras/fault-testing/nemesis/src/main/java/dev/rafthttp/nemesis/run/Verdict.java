package dev.rafthttp.nemesis.run;

import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Optional;

/**
 * The result of a run of the nemesis, or of a whole test.
 *
 * @param report everything else as text, for a test's failure message
 * @param seed the seed of the last run, if there was one
 * @param steps the steps that this run has begun
 * @param trace the file with the messages that led to a failure
 */
public record Verdict(Outcome outcome, String report, Optional<Long> seed, List<String> steps, Optional<String> trace) {
    public enum Outcome {
        @SerializedName("passed")
        PASSED,
        /** The safety checker has found a violation. */
        @SerializedName("violation")
        VIOLATION,
        /** A node stopped, and the test had not announced that. */
        @SerializedName("node-stopped")
        NODE_STOPPED,
        /** A connected majority did not elect a leader and commit, or a member did not catch up, within the timeout. */
        @SerializedName("no-recovery")
        NO_RECOVERY,
        /** The run proves nothing, for example because no entry was appended or the entries cannot be read. */
        @SerializedName("inconclusive")
        INCONCLUSIVE
    }
}
