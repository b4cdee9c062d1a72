package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.load.Arrivals;
import dev.rafthttp.bench.load.MsgApps;
import dev.rafthttp.bench.load.PacedLoad;
import dev.rafthttp.bench.load.WindowedLoad;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Meter;
import dev.rafthttp.raftpb.Message;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures the latency, CPU time and context switches per MsgApp at a typical message rate. At this rate, messages are
 * not coalesced. The results include every process that the messages pass through.
 */
@Command(
        name = "paced",
        description = "Measure latency, CPU time and context switches per message at a low rate.",
        mixinStandardHelpOptions = true)
final class Paced implements Callable<Integer> {
    /** How long to send at the target rate after the warm-up before measurement starts. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    @Spec
    private CommandSpec spec;

    @Mixin
    private LoadOptions load = new LoadOptions();

    @Option(names = "--rate", description = "messages per second (default ${DEFAULT-VALUE})")
    private int rate = 2_000;

    @Option(names = "--seconds", description = "duration of a run in seconds (default ${DEFAULT-VALUE})")
    private int seconds = 30;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        load.check(spec.commandLine());
        Arguments.atLeast(spec.commandLine(), "--rate", rate, 1);
        Arguments.atLeast(spec.commandLine(), "--seconds", seconds, 1);
        PacedLoad sender = new PacedLoad(rate);
        Arrivals received = new Arrivals();
        try (Link link = load.open(message -> {
            sender.arrived(message);
            received.add();
        })) {
            MsgApps messages = new MsgApps(Link.RECEIVER, 1, load.size());
            // Warm up at full speed with one message in flight, so that the JIT quickly compiles the path of a single
            // message.
            new WindowedLoad(link, messages::next, received, 1).warmUp(load.warmUpSeconds());
            Consumer<Message> sendAndFlush = message -> {
                link.send(message);
                link.flush();
            };
            if (load.warmUpSeconds() > 0) {
                sender.run(sendAndFlush, messages::next, PacedLoad.until(SETTLE_NANOS));
            }
            while (load.runs().next(out)) {
                out.println(run(link, sender, sendAndFlush, messages));
                out.flush();
            }
        }
        return 0;
    }

    private String run(Link link, PacedLoad sender, Consumer<Message> sendAndFlush, MsgApps messages) {
        long count = (long) rate * seconds;
        Meter meter = new Meter(link.processes());
        Histogram histogram = sender.run(sendAndFlush, messages::next, PacedLoad.times(count));
        meter.stop();
        String line = Lines.latency(load.carrier() + " paced", load.size(), rate, histogram) + "  "
                + Lines.usage(meter.all(), count);
        return link.processes().isEmpty() ? line : line + "  sidecars " + Lines.usage(meter.others(), count);
    }
}
