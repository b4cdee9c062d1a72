package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.ValidationErrors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for experiments with a cluster, which sidecar and relay share. */
public class ExperimentOptions {
    @Option(
            names = Experiment.CHECK_SAFETY,
            paramLabel = "true|false",
            arity = "0..1",
            fallbackValue = "true",
            description = "check Raft's safety properties in the messages that pass (default false)")
    public @Nullable String checkSafety;

    @Option(
            names = Experiment.ENABLE_FAULTS,
            paramLabel = "true|false",
            arity = "0..1",
            fallbackValue = "true",
            description = "let PUT /v1/faults lose, delay, repeat and reorder messages on purpose (default false)")
    public @Nullable String enableFaults;

    /** Reads the options. Wrong ones are added to the errors. */
    public Experiment check(ValidationErrors errors) {
        return new Experiment(
                Values.bool(Experiment.CHECK_SAFETY, checkSafety, errors).orElse(false),
                Values.bool(Experiment.ENABLE_FAULTS, enableFaults, errors).orElse(false));
    }
}
