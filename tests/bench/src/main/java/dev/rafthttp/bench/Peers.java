package dev.rafthttp.bench;

import dev.rafthttp.bench.link.Link;
import dev.rafthttp.bench.link.RafthttpLink;
import dev.rafthttp.bench.load.RoundRobinLoad;
import dev.rafthttp.bench.measure.Heap;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures the cost per message and per peer as the number of peers grows. One sender and all receivers run in this
 * process.
 *
 * <p>Each connection creates two peers, one at each end, so the heap usage per peer is half the usage per connection.
 * This figure includes the streams in both directions but excludes the receiver's server. The thread count includes
 * only the sender's threads.
 */
@Command(
        name = "peers",
        description = "Measure CPU time, threads and heap as the number of peers grows.",
        mixinStandardHelpOptions = true)
final class Peers implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(names = "--from", description = "initial number of peers (default ${DEFAULT-VALUE})")
    private int from = 1;

    @Option(names = "--to", description = "maximum number of peers (default ${DEFAULT-VALUE})")
    private int to = 256;

    @Option(names = "--factor", description = "peer count multiplier between steps (default ${DEFAULT-VALUE})")
    private int factor = 2;

    @Option(names = "--size", description = "entry payload size in bytes, at least 8 (default ${DEFAULT-VALUE})")
    private int size = 128;

    @Option(names = "--count", description = "total messages, sent round-robin (default ${DEFAULT-VALUE})")
    private long count = 1_000_000;

    @Option(names = "--window", description = "maximum messages in flight per peer (default ${DEFAULT-VALUE})")
    private long window = 2_048;

    @Option(names = "--warm-up", description = "warm-up time per step in seconds (default ${DEFAULT-VALUE})")
    private int warmUpSeconds = 8;

    @Mixin
    private Runs runs = new Runs(1);

    @Override
    public Integer call() {
        Arguments.atLeast(spec.commandLine(), "--from", from, 1);
        Arguments.atLeast(spec.commandLine(), "--to", to, from);
        Arguments.atLeast(spec.commandLine(), "--factor", factor, 2);
        Arguments.atLeast(spec.commandLine(), "--size", size, Long.BYTES);
        Arguments.atLeast(spec.commandLine(), "--count", count, 1);
        Arguments.atLeast(spec.commandLine(), "--window", window, 1);
        runs.check(spec.commandLine());
        PrintWriter out = spec.commandLine().getOut();
        if (runs.isOnDemand()) {
            // The first pass mostly measures JIT compilation, so it does not count as a run.
            print(out, steps());
        }
        while (runs.next(out)) {
            print(out, steps());
        }
        return 0;
    }

    private List<Cost> steps() {
        List<Cost> costs = new ArrayList<>();
        for (long peers = from; peers <= to; peers *= factor) {
            costs.add(run((int) peers));
        }
        return costs;
    }

    private static void print(PrintWriter out, List<Cost> costs) {
        Cost first = costs.get(0);
        Cost last = costs.get(costs.size() - 1);
        out.println(Lines.format(
                "rafthttp with %d peers: %.0f messages per second in total, %.3f us of CPU per message,"
                        + " %d KiB of heap per peer. Compared with the %d-peer run: %.2f x the CPU per message,"
                        + " %d additional threads.",
                last.peers(),
                last.messagesPerSecond(),
                last.cpuMicros(),
                last.heapKiB(),
                first.peers(),
                last.cpuMicros() / first.cpuMicros(),
                last.threads() - first.threads()));
        out.flush();
    }

    private Cost run(int peers) {
        PrintWriter out = spec.commandLine().getOut();
        RoundRobinLoad load = new RoundRobinLoad(peers, size, window);
        ProcessCpu cpu = new ProcessCpu();
        try (RafthttpLink link = new RafthttpLink(peers, load::arrived)) {
            long unconnected = Heap.liveBytes();
            link.connect();
            long heapPerPeer = Math.max(0, Heap.liveBytes() - unconnected) / (2L * peers);
            load.warmUp(link, count, warmUpSeconds);
            long before = cpu.nanos();
            double seconds = load.run(link, count);
            double cpuMicros = (cpu.nanos() - before) / 1e3 / count;
            Cost cost = new Cost(peers, cpuMicros, senderThreads(), heapPerPeer >> 10, count / seconds);
            out.println(Lines.format(
                    "rafthttp peers=%d size=%d window=%d n=%d  %s  cpu %.2f us/msg  threads %d  heap %d KiB/peer",
                    peers,
                    size,
                    window,
                    count,
                    Lines.rates(count, size, seconds),
                    cost.cpuMicros(),
                    cost.threads(),
                    cost.heapKiB()));
            out.flush();
            return cost;
        }
    }

    private static long senderThreads() {
        String prefix = "rafthttp-" + Link.SENDER + "-";
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith(prefix))
                .count();
    }

    /** The result of one step: CPU time per message, sender threads, heap per idle peer, and total throughput. */
    private record Cost(int peers, double cpuMicros, long threads, long heapKiB, double messagesPerSecond) {}
}
