package dev.rafthttp.kvstore.demo;

import dev.rafthttp.kvstore.kv.KvCluster;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.load.WriteStats;
import java.io.PrintStream;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Prints a progress line at intervals, and a line for each event. Only {@link #note} is thread-safe. */
final class Progress {
    private static final int INTERVAL_SECONDS = 2;
    private final KvCluster cluster;
    private final WriteStats stats;
    private final PrintStream out;
    private final long startNanos;
    private @Nullable ScheduledFuture<?> ticker;
    /** The number of committed writes when the last progress line was printed. Accessed only by the timer thread. */
    private long lastCommitted;

    Progress(KvCluster cluster, WriteStats stats, PrintStream out, long startNanos) {
        this.cluster = cluster;
        this.stats = stats;
        this.out = out;
        this.startNanos = startNanos;
    }

    void start(ScheduledExecutorService timer) {
        out.printf(Locale.ROOT, "%8s  %8s  %6s  %12s  %10s%n", "time", "leader", "term", "committed", "writes/s");
        out.flush();
        ticker = timer.scheduleAtFixedRate(this::printProgress, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    void stop() {
        if (ticker != null) {
            ticker.cancel(false);
        }
    }

    void note(String event) {
        out.printf(Locale.ROOT, "%6.1f s  * %s%n", elapsedSeconds(), event);
        out.flush();
    }

    private void printProgress() {
        Optional<KvNode> leader = cluster.leader();
        long committed = stats.acknowledgedCount();
        out.printf(
                Locale.ROOT,
                "%6.1f s  %8s  %6s  %,12d  %,10d%n",
                elapsedSeconds(),
                leader.map(node -> node.id().toString()).orElse("-"),
                leader.map(node -> Integer.toString(node.term())).orElse("-"),
                committed,
                (committed - lastCommitted) / INTERVAL_SECONDS);
        out.flush();
        lastCommitted = committed;
    }

    private double elapsedSeconds() {
        return (System.nanoTime() - startNanos) / (double) TimeUnit.SECONDS.toNanos(1);
    }
}
