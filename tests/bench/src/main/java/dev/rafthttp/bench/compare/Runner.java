package dev.rafthttp.bench.compare;

import dev.rafthttp.bench.link.Certificates;
import dev.rafthttp.bench.link.SidecarProcess;
import dev.rafthttp.bench.load.Capture;
import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Metric;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.GeneratedData;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds the contenders' programs, and runs a scenario on each in turn.
 *
 * @param javaOptions the JVM options for the Java programs
 * @param capture the stream to replay, or null for the bundled capture
 * @param quick whether to shorten the runs to a smoke test
 * @param progress receives the output of all programs
 */
public record Runner(
        List<String> javaOptions, int rounds, @Nullable Path capture, boolean quick, Host host, PrintWriter progress) {
    /** One heap for speed and for memory: that of our Compose files, with the launcher's collector. */
    public static final List<String> JAVA_OPTIONS = List.of("-Xmx256m", "-XX:+UseSerialGC");

    private static final String MAIN = "dev.rafthttp.bench.Main";
    private static final Path MODULE = Checkout.resolve("tests/bench");

    /** The file that contains the captured stream, converted to the format that the Go programs read. */
    private static final Path MESSAGES = MODULE.resolve("target/replay.bin");

    private static final Path SNAPSHOT = MODULE.resolve("target/snapshot.bin");

    /** Creates the programs and the input of a scenario. Fails if one of the contenders cannot run on this machine. */
    public void prepare(Scenario scenario, List<Contender> contenders) throws IOException, InterruptedException {
        for (Contender contender : contenders) {
            program(contender);
        }
        if (contenders.contains(Contender.GRPC)) {
            Certificates.requireGrpcProvider();
        }
        if (contenders.contains(Contender.SIDECARS)) {
            SidecarProcess.build();
        }
        if (scenario.hasSlowLink()) {
            SlowLink.check();
        }
        if (scenario.isReplay()) {
            new Capture(capture).write(MESSAGES);
        }
        if (scenario.isSnapshot()) {
            writeSnapshot((quick ? 8 : 512) << 20);
        }
    }

    private static void writeSnapshot(int bytes) throws IOException {
        if (Files.exists(SNAPSHOT) && Files.size(SNAPSHOT) == bytes) {
            return;
        }
        Files.copy(new GeneratedData(1, bytes), SNAPSHOT, StandardCopyOption.REPLACE_EXISTING);
        // Otherwise the kernel would write the file during a measurement.
        try (FileChannel file = FileChannel.open(SNAPSHOT, StandardOpenOption.WRITE)) {
            file.force(true);
        }
    }

    /** Runs all rounds of a prepared scenario. Warm processes remain alive, but only one is active at a time. */
    public Table run(Scenario scenario, List<Contender> contenders) throws IOException, InterruptedException {
        Table table = new Table();
        Map<Contender, WarmProgram> warm = new EnumMap<>(Contender.class);
        try {
            if (scenario != Scenario.FIRST_SNAPSHOT) {
                for (Contender contender : contenders) {
                    warm.put(contender, start(scenario, contender));
                }
            }
            for (int round = 0; round < rounds; round++) {
                for (Contender contender : contenders) {
                    WarmProgram program = warm.get(contender);
                    List<String> lines = host.measure(
                            table,
                            contender.title(),
                            () -> program != null ? program.run() : runInNewProcess(scenario, contender));
                    progress.println(contender.title() + ": " + String.join("; ", lines));
                    for (Metric metric : scenario.metrics()) {
                        table.add(metric.title(), contender.title(), valueOf(metric, contender, lines));
                    }
                }
            }
        } finally {
            for (WarmProgram each : warm.values()) {
                each.close();
            }
        }
        return table;
    }

    private List<String> runInNewProcess(Scenario scenario, Contender contender)
            throws IOException, InterruptedException {
        try (WarmProgram program = start(scenario, contender)) {
            return program.run();
        }
    }

    private static double valueOf(Metric metric, Contender contender, List<String> lines) {
        // With sidecars, the program itself contains only the nodes.
        boolean isSidecarMemory = contender == Contender.SIDECARS && metric == Metric.RESIDENT;
        return (isSidecarMemory ? Metric.SIDECAR_RESIDENT : metric).in(lines);
    }

    /** Starts a contender, and waits for it to warm up. */
    public WarmProgram start(Scenario scenario, Contender contender) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(program(contender));
        command.addAll(scenario.arguments(quick));
        command.addAll(contender.options());
        command.addAll(inputOptions(scenario, contender.goPeer().isPresent()));
        command.add("--warm-up=" + (quick ? 0 : scenario.warmUpSeconds(contender)));
        command.addAll(List.of("--on-demand", "--runs=" + Integer.MAX_VALUE));
        Path errors = MODULE.resolve("target/compare-" + scenario + "-" + contender + ".err");
        return new WarmProgram(
                contender.title(), scenario.hasSlowLink() ? SlowLink.around(command) : command, errors.toFile());
    }

    private List<String> inputOptions(Scenario scenario, boolean isGo) {
        List<String> options = new ArrayList<>();
        if (isGo) {
            options.add("--certificates=" + Certificates.directory());
        }
        if (scenario.isSnapshot()) {
            options.add("--file=" + SNAPSHOT);
        } else if (scenario.isReplay() && isGo) {
            options.add("--messages=" + MESSAGES);
        } else if (scenario.isReplay() && capture != null) {
            options.add("--capture=" + capture);
        }
        return options;
    }

    /** Returns the command line without arguments, and builds the program if necessary. */
    private List<String> program(Contender contender) throws IOException, InterruptedException {
        Optional<GoPeer> go = contender.goPeer();
        if (go.isPresent()) {
            return List.of(go.get().program(MODULE).toString());
        }
        List<String> command = new ArrayList<>();
        command.add(Jvm.JAVA.toString());
        command.addAll(javaOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN));
        return command;
    }

    /** Describes the machine. */
    public static String machine() throws IOException {
        return Lines.format(
                "%d cores of %s, %s %s",
                Runtime.getRuntime().availableProcessors(),
                processor(),
                System.getProperty("os.name"),
                System.getProperty("os.version"));
    }

    /** Returns the processor's model, or its architecture where the system names no model. */
    private static String processor() throws IOException {
        Path cpuInfo = Path.of("/proc/cpuinfo");
        List<String> lines = Files.exists(cpuInfo) ? Files.readAllLines(cpuInfo) : List.of();
        return lines.stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
    }

    /** Describes the JVM of the Java programs, in Markdown. */
    public String java() {
        return "Java " + System.getProperty("java.version") + " with `" + String.join(" ", javaOptions) + "`";
    }

    /** Describes the versions of {@link Contender#ETCD}. */
    public static String etcd() throws IOException, InterruptedException {
        return GoPeer.NEWEST.description(MODULE);
    }
}
