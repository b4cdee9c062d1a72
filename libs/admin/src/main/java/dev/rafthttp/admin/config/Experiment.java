package dev.rafthttp.admin.config;

/**
 * Optional testing features of a sidecar or relay.
 *
 * @param checksSafety whether to check messages for violations of Raft's safety properties
 * @param injectsFaults whether the API allows fault injection: dropping, delaying, duplicating and reordering messages
 */
public record Experiment(boolean checksSafety, boolean injectsFaults) {
    /** The command-line option for {@link #checksSafety}. */
    public static final String CHECK_SAFETY = "--check-safety";

    /** The command-line option for {@link #injectsFaults}. */
    public static final String ENABLE_FAULTS = "--enable-faults";

    /** Disables all testing features. */
    public static final Experiment NONE = new Experiment(false, false);

    /** Returns a copy with fault injection enabled. */
    public Experiment withFaults() {
        return new Experiment(checksSafety, true);
    }
}
