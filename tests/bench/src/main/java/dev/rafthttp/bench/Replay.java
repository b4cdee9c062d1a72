package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.load.Arrivals;
import dev.rafthttp.bench.load.Capture;
import dev.rafthttp.bench.load.WindowedLoad;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.bench.measure.WireBytes;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures throughput and wire bytes while replaying a captured stream. */
@Command(
        name = "replay",
        description = "Measure throughput and wire bytes for a captured stream.",
        mixinStandardHelpOptions = true)
final class Replay implements Callable<Integer> {
    static final String CAPTURE =
            "msgappv2 stream body to replay, without block framing (default: the bundled Kubernetes capture)";

    @Spec
    private CommandSpec spec;

    @Mixin
    private LinkOptions transport = new LinkOptions();

    @Mixin
    private Runs runs = new Runs(3);

    @Option(names = "--capture", paramLabel = "FILE", description = CAPTURE)
    private @Nullable Path file;

    @Option(names = "--seconds", description = "duration of a run in seconds (default ${DEFAULT-VALUE})")
    private double seconds = 3;

    @Option(names = "--window", description = "maximum messages in flight (default ${DEFAULT-VALUE})")
    private long window = 2_048;

    @Option(names = "--warm-up", description = "warm-up time in seconds (default ${DEFAULT-VALUE})")
    private int warmUpSeconds = 8;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        transport.check(spec.commandLine());
        runs.check(spec.commandLine());
        Arguments.positive(spec.commandLine(), "--seconds", seconds);
        Arguments.atLeast(spec.commandLine(), "--window", window, 1);
        Arguments.atLeast(spec.commandLine(), "--warm-up", warmUpSeconds, 0);
        Capture capture = new Capture(file);
        Arrivals received = new Arrivals();
        ProcessCpu cpu = new ProcessCpu();
        try (Link link = transport.open(message -> received.add())) {
            WindowedLoad sender = new WindowedLoad(link, nanos -> capture.next(), received, window);
            sender.warmUp(warmUpSeconds);
            while (runs.next(out)) {
                WireBytes wire = new WireBytes();
                long before = cpu.nanos();
                WindowedLoad.Run run = sender.run(seconds);
                out.println(Lines.format(
                        "%s replay n=%d  %.0f msg/s  cpu %.2f us/msg%s",
                        transport.carrier(),
                        run.count(),
                        run.count() / run.seconds(),
                        (cpu.nanos() - before) / 1e3 / run.count(),
                        wire.perMessage(run.count())));
                out.flush();
            }
        }
        return 0;
    }
}
