package dev.rafthttp.sidecar.experiment;

import dev.rafthttp.options.Mistakes;
import dev.rafthttp.options.Values;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for experiments with a cluster, which sidecar and relay share. */
public final class ExperimentOptions {
    public static final String CHECK_SAFETY = "--check-safety";
    public static final String ENABLE_FAULTS = "--enable-faults";

    @Option(
            names = CHECK_SAFETY,
            paramLabel = "true|false",
            arity = "0..1",
            fallbackValue = "true",
            description = "check Raft's safety properties in the messages that pass (default false)")
    public @Nullable String checkSafety;

    @Option(
            names = ENABLE_FAULTS,
            paramLabel = "true|false",
            arity = "0..1",
            fallbackValue = "true",
            description = "let PUT /v1/faults lose, delay, repeat and reorder messages on purpose (default false)")
    public @Nullable String enableFaults;

    /** Reads the options. Wrong ones are added to the mistakes. */
    public Experiment check(Mistakes mistakes) {
        return new Experiment(
                Values.truth(CHECK_SAFETY, checkSafety, mistakes).orElse(false),
                Values.truth(ENABLE_FAULTS, enableFaults, mistakes).orElse(false));
    }
}
