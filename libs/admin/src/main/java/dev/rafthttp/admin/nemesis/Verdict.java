package dev.rafthttp.admin.nemesis;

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
        /** The cluster had no working leader within the timeout, although the network was healed. */
        @SerializedName("no-recovery")
        NO_RECOVERY,
        /** The run caused no election, or no message could be checked. */
        @SerializedName("inconclusive")
        INCONCLUSIVE
    }
}
