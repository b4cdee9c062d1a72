package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.load.Arrivals;
import dev.rafthttp.bench.load.MsgApps;
import dev.rafthttp.bench.load.WindowedLoad;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.bench.measure.WireBytes;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures throughput and CPU time per message between two members. */
@Command(
        name = "throughput",
        description = "Measure throughput and CPU time per message.",
        mixinStandardHelpOptions = true)
final class Throughput implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private LoadOptions load = new LoadOptions();

    @Option(names = "--entries", description = "entries per message (default ${DEFAULT-VALUE})")
    private int entries = 1;

    @Option(names = "--seconds", description = "duration of a run in seconds (default ${DEFAULT-VALUE})")
    private double seconds = 3;

    @Option(names = "--window", description = "maximum messages in flight (default ${DEFAULT-VALUE})")
    private long window = 2_048;

    @Option(names = "--random", description = "fill the entries with random bytes instead of zeros")
    private boolean random;

    @Option(names = "--proposals", description = "send MsgProp instead of MsgApp, as a follower does")
    private boolean proposals;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        load.check(spec.commandLine());
        Arguments.atLeast(spec.commandLine(), "--entries", entries, 1);
        Arguments.positive(spec.commandLine(), "--seconds", seconds);
        Arguments.atLeast(spec.commandLine(), "--window", window, 1);
        Arrivals received = new Arrivals();
        ProcessCpu cpu = new ProcessCpu();
        try (Link link = load.open(message -> received.add())) {
            MsgApps messages = new MsgApps(Link.RECEIVER, entries, load.size(), random);
            WindowedLoad sender =
                    new WindowedLoad(link, proposals ? messages::nextProposal : messages::next, received, window);
            sender.warmUp(load.warmUpSeconds());
            while (load.runs().next(out)) {
                WireBytes wire = new WireBytes();
                long before = cpu.nanos();
                WindowedLoad.Run run = sender.run(seconds);
                double cpuMicros = (cpu.nanos() - before) / 1e3 / run.count();
                out.println(
                        Lines.throughput(load.carrier(), load.size(), entries, run.count(), run.seconds(), cpuMicros)
                                + wire.perMessage(run.count()));
                out.flush();
            }
        }
        return 0;
    }
}
