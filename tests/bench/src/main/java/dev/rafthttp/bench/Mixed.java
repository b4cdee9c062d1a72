package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.load.Arrivals;
import dev.rafthttp.bench.load.MsgApps;
import dev.rafthttp.bench.load.PacedLoad;
import dev.rafthttp.bench.load.WindowedLoad;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.raftpb.MessageType;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures heartbeat latency on the message lane while the msgapp lane is saturated. */
@Command(
        name = "mixed",
        description = "Measure heartbeat latency while large MsgApps saturate the msgapp lane.",
        mixinStandardHelpOptions = true)
final class Mixed implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private LoadOptions load = new LoadOptions();

    @Option(names = "--rate", description = "heartbeats per second (default ${DEFAULT-VALUE})")
    private int rate = 200;

    @Option(names = "--seconds", description = "duration of a run in seconds (default ${DEFAULT-VALUE})")
    private double seconds = 3;

    @Option(names = "--window", description = "maximum MsgApps in flight (default ${DEFAULT-VALUE})")
    private long window = 32;

    @Override
    public Integer call() throws InterruptedException, ExecutionException {
        load.check(spec.commandLine());
        Arguments.atLeast(spec.commandLine(), "--rate", rate, 1);
        Arguments.positive(spec.commandLine(), "--seconds", seconds);
        Arguments.atLeast(spec.commandLine(), "--window", window, 1);
        Arrivals received = new Arrivals();
        PacedLoad heartbeats = new PacedLoad(rate);
        ExecutorService other = Executors.newSingleThreadExecutor();
        try (Link link = load.open(message -> {
            if (message.getType() == MessageType.MsgHeartbeat) {
                heartbeats.arrived(message);
            } else {
                received.add();
            }
        })) {
            MsgApps messages = new MsgApps(Link.RECEIVER, 1, load.size());
            WindowedLoad msgApps = new WindowedLoad(link, messages::next, received, window);
            // Include the heartbeats, or the first run would measure the compilation of their path.
            for (int i = 0; i < load.warmUpSeconds(); i++) {
                measure(link, heartbeats, other.submit(() -> msgApps.run(1)));
            }
            PrintWriter out = spec.commandLine().getOut();
            while (load.runs().next(out)) {
                out.println(measure(link, heartbeats, other.submit(() -> msgApps.run(seconds))));
                out.flush();
            }
        } finally {
            other.shutdown();
            other.awaitTermination(1, TimeUnit.SECONDS);
        }
        return 0;
    }

    /** Sends heartbeats until the concurrent MsgApps have arrived, and returns the result line. */
    private String measure(Link link, PacedLoad heartbeats, Future<WindowedLoad.Run> msgApps)
            throws InterruptedException, ExecutionException {
        Histogram histogram = heartbeats.run(link::send, MsgApps::heartbeat, () -> !msgApps.isDone());
        WindowedLoad.Run run = msgApps.get();
        return Lines.latency(load.carrier() + " mixed", load.size(), rate, histogram) + "  "
                + Lines.rates(run.count(), load.size(), run.seconds());
    }
}
