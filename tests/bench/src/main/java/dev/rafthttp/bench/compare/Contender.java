package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Carrier;
import java.util.ArrayList;
import java.util.List;

/**
 * A program configured for one scenario.
 *
 * @param carrier the carrier for rafthttp; always {@link Carrier#RAFTHTTP} for other programs
 * @param options the command-line options that select the carrier
 */
public record Contender(Program program, Carrier carrier, List<String> options) {
    public Contender {
        options = List.copyOf(options);
    }

    /**
     * Returns the contenders for a scenario in execution order.
     *
     * @param programs all programs, rafthttp first
     */
    public static List<Contender> of(Scenario scenario, List<Program> programs) {
        List<Contender> contenders = new ArrayList<>();
        for (Program each : programs) {
            Program program = scenario.hasSlowLink() ? new Program(each.name(), SlowLink.around(each.command())) : each;
            if (scenario.isCompressed() && program.name().equals(Carrier.RAFTHTTP.toString())) {
                contenders.add(new Contender(program, Carrier.RAFTHTTP, List.of("--peer-compression=zstd")));
            } else if (program.isOurs() && !scenario.isCompressed()) {
                contenders.add(of(scenario, program, Carrier.RAFTHTTP));
                if (scenario.isForSidecars()) {
                    contenders.add(of(scenario, program, Carrier.SIDECAR));
                }
            } else if (!program.isOurs() && scenario.includes(program.name())) {
                List<String> options = Variant.find(program.name())
                        .map(Variant::options)
                        .orElse(program.isGo() ? List.of() : List.of("--transport", program.name()));
                contenders.add(new Contender(program, Carrier.RAFTHTTP, options));
            }
        }
        return contenders;
    }

    private static Contender of(Scenario scenario, Program build, Carrier carrier) {
        List<String> options = scenario.isRafthttpOnly() ? List.of() : List.of("--transport", carrier.toString());
        return new Contender(build, carrier, options);
    }

    /** Returns the name used in file names and console output. */
    @Override
    public String toString() {
        return carrier == Carrier.RAFTHTTP ? program.name() : program.name() + "-" + carrier;
    }
}
