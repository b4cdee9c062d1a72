package dev.rafthttp.cli.options;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.extension.Extension;
import dev.rafthttp.nemesis.FaultTesting;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Safety checking and fault injection options shared by the sidecar and the relay. */
@Section("Testing")
public final class TestingOptions {

    static final String CHECK_SAFETY = "--check-safety";
    static final String ENABLE_FAULTS = "--enable-faults";

    @Option(
            names = CHECK_SAFETY,
            arity = "0..1",
            fallbackValue = "true",
            description = "Check Raft safety properties on all forwarded messages.")
    private boolean checkSafety;

    @Option(
            names = ENABLE_FAULTS,
            arity = "0..1",
            fallbackValue = "true",
            description = "Allow PUT /v1/faults to drop, delay, duplicate and reorder messages.")
    private boolean enableFaults;

    /**
     * Creates the instruments of a sidecar or relay. Without these options, no class of the fault tester is loaded.
     *
     * @param self the local member, or empty if the process serves all members
     */
    public Instruments instruments(Optional<MemberId> self) {
        Instruments instruments = Instruments.of(self);
        Extension enabled = checkSafety || enableFaults
                ? new FaultTesting(instruments, enableFaults, checkSafety, any -> {}).extension()
                : Extension.NONE;
        return instruments.with(
                new Extension(enabled.interceptor(), enabled.sessions(), new DisabledEndpoints(enabled.endpoints())));
    }
}
