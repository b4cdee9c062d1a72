package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.load.Capture;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Jvm;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds the benchmark programs and runs scenarios on each in turn.
 *
 * @param javaOptions the JVM options for the Java programs
 * @param capture the stream to replay, or null for the bundled capture
 * @param quick whether to shorten the runs to a smoke test
 * @param progress receives the output of all programs
 */
public record Runner(
        List<String> javaOptions, int rounds, @Nullable Path capture, boolean quick, PrintWriter progress) {
    private static final String MAIN = "dev.rafthttp.bench.Main";
    private static final Path MODULE = Checkout.resolve("tests/bench");

    /** The file that contains the captured stream, converted to the format that the Go programs read. */
    private static final Path MESSAGES = MODULE.resolve("target/replay.bin");

    /** Builds the programs and returns them with rafthttp first. Go programs that cannot be built are skipped. */
    public List<Program> programs(List<Scenario> scenarios, List<String> peers)
            throws IOException, InterruptedException {
        if (scenarios.stream().anyMatch(Scenario::isReplay)) {
            new Capture(capture).write(MESSAGES);
        }
        if (scenarios.stream().anyMatch(Scenario::isForSidecars)) {
            SidecarProcess.build();
        }
        List<Program> programs = new ArrayList<>();
        programs.add(new Program(Carrier.RAFTHTTP.toString(), java()));
        for (String peer : peers) {
            Optional<GoPeer> go = GoPeer.find(peer);
            if (go.isPresent()) {
                addGo(peer, go.get(), programs);
            } else {
                programs.add(new Program(peer, java()));
            }
        }
        return programs;
    }

    /** Runs all rounds. The processes remain alive between rounds, but only one is active at a time. */
    public Comparison run(Scenario scenario, List<Program> programs) throws IOException, InterruptedException {
        List<Contender> contenders = Contender.of(scenario, programs);
        Comparison comparison =
                new Comparison(scenario, programs.stream().map(Program::name).toList());
        List<WarmProgram> warm = new ArrayList<>();
        try {
            for (Contender contender : contenders) {
                List<String> arguments = new ArrayList<>(scenario.arguments(quick));
                arguments.addAll(options(scenario, contender));
                arguments.addAll(List.of("--on-demand", "--runs", String.valueOf(rounds + 1)));
                warm.add(contender.program().warm(arguments, errors(scenario, contender)));
            }
            for (int round = 0; round < rounds; round++) {
                for (int i = 0; i < warm.size(); i++) {
                    Contender contender = contenders.get(i);
                    List<String> lines = warm.get(i)
                            .run(line -> progress.println(contender.program().name() + ": " + line));
                    comparison.add(contender.program().name(), contender.carrier(), lines);
                }
            }
        } finally {
            for (WarmProgram each : warm) {
                each.close();
            }
        }
        return comparison;
    }

    /** Returns a one-line summary of the date, machine and software versions. */
    public String machine(List<Program> programs) throws IOException, InterruptedException {
        StringBuilder peers = new StringBuilder();
        for (GoPeer go : programs.stream()
                .flatMap(each -> GoPeer.find(each.name()).stream())
                .distinct()
                .toList()) {
            peers.append(", ").append(go.description(MODULE));
        }
        return Lines.format(
                "%s, %d cores, %s %s, Java %s with %s%s",
                LocalDate.now(ZoneOffset.UTC),
                Runtime.getRuntime().availableProcessors(),
                System.getProperty("os.name"),
                System.getProperty("os.version"),
                System.getProperty("java.version"),
                String.join(" ", javaOptions),
                peers);
    }

    private List<String> options(Scenario scenario, Contender contender) {
        List<String> options = new ArrayList<>(contender.options());
        if (scenario.isReplay() && contender.program().isGo()) {
            options.add("--messages=" + MESSAGES);
        } else if (scenario.isReplay() && capture != null) {
            options.add("--capture=" + capture);
        }
        return options;
    }

    private static File errors(Scenario scenario, Contender contender) {
        return MODULE.resolve("target/compare-" + scenario + "-" + contender + ".err")
                .toFile();
    }

    private void addGo(String name, GoPeer go, List<Program> programs) throws IOException, InterruptedException {
        Optional<String> unavailableReason = go.unavailableReason(MODULE);
        if (unavailableReason.isPresent()) {
            progress.println(name + " skipped: " + unavailableReason.get());
        } else {
            programs.add(new Program(name, List.of(go.program(MODULE).toString())));
        }
    }

    private List<String> java() {
        List<String> command = new ArrayList<>();
        command.add(Jvm.JAVA.toString());
        command.addAll(javaOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN));
        return command;
    }
}
