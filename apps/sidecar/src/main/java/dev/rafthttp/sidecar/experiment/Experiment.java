package dev.rafthttp.sidecar.experiment;

/**
 * What a sidecar or relay does for experiments, beside its work.
 *
 * @param checksSafety whether it checks Raft's safety properties in the messages that pass
 * @param makesFaults whether its API can let it lose, delay, repeat and reorder messages
 */
public record Experiment(boolean checksSafety, boolean makesFaults) {
    /** None: messages pass, and nothing else. */
    public static final Experiment NONE = new Experiment(false, false);

    /** The same, with faults. */
    public Experiment withFaults() {
        return new Experiment(checksSafety, true);
    }
}
