package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Experiment;
import picocli.CommandLine.Option;

/** Safety checking and fault injection options shared by the sidecar and the relay. */
@Section("Testing")
public final class ExperimentOptions {
    @Option(
            names = Experiment.CHECK_SAFETY,
            arity = "0..1",
            fallbackValue = "true",
            description = "Check Raft safety properties on all forwarded messages.")
    private boolean checkSafety;

    @Option(
            names = Experiment.ENABLE_FAULTS,
            arity = "0..1",
            fallbackValue = "true",
            description = "Allow PUT /v1/faults to drop, delay, duplicate and reorder messages.")
    private boolean enableFaults;

    public Experiment experiment() {
        return new Experiment(checkSafety, enableFaults);
    }
}
