package dev.rafthttp.bench;

import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.link.RafthttpLink;
import dev.rafthttp.bench.load.MsgApps;
import dev.rafthttp.bench.load.WindowedLoad;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.metrics.PeerMetrics;
import dev.rafthttp.metrics.TransportMetrics;
import dev.rafthttp.metrics.export.PrometheusMetrics;
import dev.rafthttp.raftpb.MessageType;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures what metrics cost. One member sends to another without a pause, and their metrics for Prometheus are switched
 * on and off many times per second. So everything else is the same with and without them: the connection, the threads,
 * the compiled code, and the place of every object. Two pairs of members, one with metrics and one without, differ by
 * more than metrics cost. The metrics are read once in each run.
 */
@Command(
        name = "metrics",
        description = "throughput with and without metrics, which are switched many times in each run",
        mixinStandardHelpOptions = true)
final class MetricsCost implements Callable<Integer> {
    /** How exactly Linux tells the CPU time of a process. A short run may seem to take none. */
    private static final long CPU_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** How often the metrics are switched in a run. Even, so that both have the same number of messages. */
    private static final int SWITCHES = 40;

    @Spec
    private CommandSpec spec;

    @Option(names = "--size", description = "bytes of data per entry, 8 or more (default ${DEFAULT-VALUE})")
    private int size = 128;

    @Option(
            names = "--count",
            description = "messages per run, half of them with metrics; 40 or more (default ${DEFAULT-VALUE})")
    private long count = 2_000_000;

    @Option(names = "--window", description = "messages that may be on the way (default ${DEFAULT-VALUE})")
    private long window = 2_048;

    @Option(names = "--warm-up", description = "seconds before the first run (default ${DEFAULT-VALUE})")
    private int warmUpSeconds = 16;

    @Mixin
    private Runs runs = new Runs(80);

    private final ProcessCpu cpu = new ProcessCpu();
    private final PrometheusMetrics metrics = new PrometheusMetrics();
    private final AtomicBoolean isOn = new AtomicBoolean();

    /** What half of a run took with metrics, divided by what the other half took without. */
    private record Ratio(double rate, double cpu) {}

    /** What was spent on one half of a run. */
    private static final class Spent {
        private long nanos;
        private long cpuNanos;
    }

    /** Counts the events that belong to messages while the metrics are on. Nothing else happens during a measurement. */
    private record Switched(PeerMetrics counts, AtomicBoolean isOn) implements PeerMetrics {
        @Override
        public void started(Supplier<PeerStatus> status) {
            counts.started(status);
        }

        @Override
        public void closed() {
            counts.closed();
        }

        @Override
        public void sent(Lane lane, MessageType type, int messages, long bytes) {
            if (isOn.get()) {
                counts.sent(lane, type, messages, bytes);
            }
        }

        @Override
        public void received(Lane lane, MessageType type, int messages, long bytes) {
            if (isOn.get()) {
                counts.received(lane, type, messages, bytes);
            }
        }

        @Override
        public void roundTrip(Lane lane, long nanos) {
            if (isOn.get()) {
                counts.roundTrip(lane, nanos);
            }
        }
    }

    @Override
    public Integer call() {
        Arguments.atLeast(spec.commandLine(), "--size", size, Long.BYTES);
        Arguments.atLeast(spec.commandLine(), "--count", count, SWITCHES);
        Arguments.atLeast(spec.commandLine(), "--window", window, 1);
        Arguments.atLeast(spec.commandLine(), "--warm-up", warmUpSeconds, 0);
        runs.check(spec.commandLine());
        AtomicLong received = new AtomicLong();
        ExecutorService reader = Executors.newSingleThreadExecutor();
        try (RafthttpLink link = RafthttpLink.pair(message -> received.incrementAndGet(), member -> {
            TransportMetrics counts = metrics.of(member);
            return peer -> new Switched(counts.forPeer(peer), isOn);
        })) {
            WindowedLoad load = new WindowedLoad(link, new MsgApps(Link.RECEIVER, 1, size)::next, received, window);
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
            do {
                run(load, Math.min(count, window * SWITCHES), reader);
            } while (System.nanoTime() < end);
            print(measure(load, reader));
        } finally {
            reader.shutdown();
        }
        return 0;
    }

    private List<Ratio> measure(WindowedLoad load, ExecutorService reader) {
        PrintWriter out = spec.commandLine().getOut();
        List<Ratio> ratios = new ArrayList<>();
        while (runs.next(out)) {
            long start = System.nanoTime();
            Ratio ratio = run(load, count, reader);
            ratios.add(ratio);
            out.println(Lines.format(
                    "rafthttp size=%d n=%d  %.0f msg/s, with metrics %.3f x the rate, %.3f x the CPU",
                    size, count, count * 1e9 / (System.nanoTime() - start), ratio.rate(), ratio.cpu()));
            out.flush();
        }
        return ratios;
    }

    /** Sends the messages, and switches the metrics meanwhile. */
    private Ratio run(WindowedLoad load, long messages, ExecutorService reader) {
        Spent without = new Spent();
        Spent with = new Spent();
        for (int i = 0; i < SWITCHES; i++) {
            isOn.set(i % 2 == 1);
            if (i == 1) {
                reader.execute(metrics::collect);
            }
            send(load, messages / SWITCHES, isOn.get() ? with : without);
        }
        load.run(0);
        return new Ratio(
                (double) without.nanos / with.nanos,
                (double) Math.max(CPU_TICK_NANOS, with.cpuNanos) / Math.max(CPU_TICK_NANOS, without.cpuNanos));
    }

    /** Does not wait for the last messages, because a pause would cost more than the metrics. */
    private void send(WindowedLoad load, long messages, Spent spent) {
        long cpuBefore = cpu.nanos();
        long before = System.nanoTime();
        load.send(messages);
        spent.nanos += System.nanoTime() - before;
        spent.cpuNanos += cpu.nanos() - cpuBefore;
    }

    private void print(List<Ratio> ratios) {
        if (!ratios.isEmpty()) {
            PrintWriter out = spec.commandLine().getOut();
            out.println("with metrics, median and middle half of " + ratios.size() + " runs: "
                    + Lines.middle(ratios, Ratio::rate) + " x the rate, " + Lines.middle(ratios, Ratio::cpu)
                    + " x the CPU");
            out.flush();
        }
    }
}
