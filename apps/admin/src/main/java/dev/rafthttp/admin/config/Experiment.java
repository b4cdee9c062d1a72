package dev.rafthttp.admin.config;

/**
 * What a sidecar or relay does for experiments, beside its work.
 *
 * @param checksSafety whether it checks Raft's safety properties in the messages that pass
 * @param makesFaults whether its API can let it lose, delay, repeat and reorder messages
 */
public record Experiment(boolean checksSafety, boolean makesFaults) {
    /** The option that sets {@link #checksSafety}. Errors quote it. */
    public static final String CHECK_SAFETY = "--check-safety";

    /** The option that sets {@link #makesFaults}. Errors quote it. */
    public static final String ENABLE_FAULTS = "--enable-faults";

    /** None: messages pass, and nothing else. */
    public static final Experiment NONE = new Experiment(false, false);

    /** The same, with faults. */
    public Experiment withFaults() {
        return new Experiment(checksSafety, true);
    }
}
