package dev.rafthttp.kvstore.demo;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.kvstore.command.StopSignal;
import dev.rafthttp.kvstore.command.StopSignal.StoppedException;
import dev.rafthttp.kvstore.kv.KvCluster;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.KvServer;
import dev.rafthttp.kvstore.kv.KvStore;
import dev.rafthttp.kvstore.kv.Replica;
import dev.rafthttp.kvstore.load.WriteStats;
import dev.rafthttp.kvstore.load.WriterPool;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Runs the demo: starts a cluster, applies a write load, kills and restarts the leader, and then checks that the
 * replicas are equal and contain every acknowledged write.
 */
final class Demo {
    /**
     * The fraction of the run that elapses before the leader is killed. The delay ensures that many writes are
     * acknowledged before the failover.
     */
    private static final double KILL_AFTER = 0.3;

    /** The time between two writes after the summary. */
    private static final long LIGHT_LOAD_MILLIS = 50;

    private final DemoOptions options;
    private final PrintStream out;
    private final StopSignal stop;
    private final Duration timeout;
    private final WriteStats stats = new WriteStats();
    private final Links links = new Links();

    /**
     * @param out receives the progress and the summary
     * @param stop aborts the run
     * @param timeout the maximum wait for an election, a snapshot, or replica convergence
     */
    Demo(DemoOptions options, PrintStream out, StopSignal stop, Duration timeout) {
        this.options = options;
        this.out = out;
        this.stop = stop;
        this.timeout = timeout;
    }

    /**
     * Runs the demo.
     *
     * @return the exit status: 0 on success or if the user stopped the run; 1 if the replicas differ, an acknowledged
     *     write was lost, a member failed, or the cluster stalled
     */
    int run() {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "demo-timer");
            thread.setDaemon(true);
            return thread;
        });
        try (KvCluster cluster = new KvCluster(
                options.members(), options.seed(), options.keep(), options.dashboard(), links::listenerOf)) {
            var unused = cluster.failure().thenRun(stop::raise);
            try {
                return run(cluster, timer);
            } finally {
                failIfMemberHasStopped(cluster);
            }
        } catch (StoppedException stopped) {
            out.println("stopped before the replicas were compared");
            return 0;
        } catch (StalledException stalled) {
            out.println("PROBLEM: " + stalled.getMessage());
            return 1;
        } finally {
            timer.shutdownNow();
            out.flush();
        }
    }

    private static void failIfMemberHasStopped(KvCluster cluster) throws StalledException {
        if (cluster.failure().isDone()) {
            throw new StalledException(String.valueOf(cluster.failure().join().getMessage()));
        }
    }

    private int run(KvCluster cluster, ScheduledExecutorService timer) throws StoppedException, StalledException {
        cluster.start();
        printSettings(cluster);
        await(
                "not every member found the leader",
                () -> cluster.running().stream().allMatch(node -> node.leader().isPresent()));

        WriterPool load = new WriterPool(
                options.writers(), () -> cluster.leader().map(KvStore.class::cast), stats, timer, options.seed());
        long start = System.nanoTime();
        Progress progress = new Progress(cluster, stats, out, start);
        progress.start(timer);
        load.start();
        stop.awaitTime(start + (long) (options.duration().toNanos() * KILL_AFTER));
        Duration failoverPause = failOver(cluster, progress, timer);
        stop.awaitTime(start + options.duration().toNanos());
        load.stop();
        stop.await(load::isDone, timeout);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
        progress.stop();

        Summary summary = summarize(cluster, load, elapsed, failoverPause);
        summary.print(out);
        if (options.dashboard()) {
            startLightLoad(cluster, timer);
            printDashboards(cluster);
        }
        if (options.keep()) {
            out.println("the cluster is still running; press Ctrl-C to stop it");
            out.flush();
            stop.await();
        }
        return summary.exitStatus();
    }

    /** Gives the dashboards something to show. Nothing depends on these writes, so one that fails is not retried. */
    private static void startLightLoad(KvCluster cluster, ScheduledExecutorService timer) {
        Runnable write = () -> cluster.leader()
                .ifPresent(leader ->
                        leader.put("time", ByteString.copyFromUtf8(Instant.now().toString())));
        timer.scheduleWithFixedDelay(write, 0, LIGHT_LOAD_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void printDashboards(KvCluster cluster) {
        cluster.dashboardUrls()
                .forEach((id, url) -> out.println("member " + id + " has its dashboard at " + url + "/"));
    }

    private void printSettings(KvCluster cluster) {
        String ports = cluster.peerUrls().values().stream()
                .map(url -> Integer.toString(url.getPort()))
                .collect(Collectors.joining(", "));
        out.println(options.members() + " members on the loopback ports " + ports);
        cluster.kvUrls()
                .forEach((id, url) ->
                        out.println("member " + id + " serves keys at " + url + KvServer.KEYS_PATH + "{key}"));
        printDashboards(cluster);
        out.println(options.writers() + (options.writers() == 1 ? " writer, " : " writers, ")
                + options.duration().toSeconds() + " s, seed " + options.seed());
    }

    /**
     * Kills the leader and restarts it after the other members have compacted their logs, which forces a snapshot
     * transfer. Returns the time from the kill to the next acknowledged write.
     */
    private Duration failOver(KvCluster cluster, Progress progress, Executor printer)
            throws StoppedException, StalledException {
        KvNode victim = leader(cluster);
        MemberId id = victim.id();
        long killed = System.nanoTime();
        progress.note("killed member " + id + " (the leader)");
        links.watchOutageOf(id, event -> printer.execute(() -> progress.note(event)));
        cluster.kill(id);
        stats.leaderKilled();
        await("no write was acknowledged after the leader was killed", stats.firstAfterFailover()::isDone);
        Duration pause = Duration.ofNanos(stats.firstAfterFailover().join() - killed);
        progress.note("member " + leader(cluster).id() + " is the new leader");

        // MicroRaft keeps the last SNAPSHOT_EVERY / 10 entries after a snapshot. Wait for a snapshot well beyond that
        // margin, so that the killed member cannot catch up from the log.
        long compactedIndex = victim.appliedIndex() + KvNode.SNAPSHOT_EVERY / 5;
        await(
                "no snapshot was taken",
                () -> cluster.leader()
                        .filter(leader -> leader.snapshotIndex() > compactedIndex)
                        .isPresent());
        progress.note("restarting member " + id);
        KvNode restarted = cluster.restart(id);
        await("the streams to member " + id + " did not reopen", links::isOutageOver);
        await("member " + id + " did not receive a snapshot", () -> restarted.snapshotInstalls() > 0);
        progress.note("member " + id + " installed a snapshot");
        return pause;
    }

    private Summary summarize(KvCluster cluster, WriterPool load, Duration elapsed, Duration failoverPause)
            throws StoppedException {
        List<String> problems = new ArrayList<>(load.failures());
        stop.await(() -> isCaughtUp(cluster), timeout);
        List<Replica> replicas = cluster.running().stream().map(KvNode::replica).toList();
        problems.addAll(Replica.differences(replicas));
        problems.addAll(stats.violations());
        if (load.isDone()) {
            problems.addAll(load.missingFrom(replicas.get(0).entries()));
        }
        return new Summary(
                stats.acknowledgedCount(),
                elapsed,
                stats.latencies(),
                stats.retryCount(),
                failoverPause,
                replicas,
                links.counts(),
                problems);
    }

    /** Returns whether every member has reached the leader's applied index. */
    private static boolean isCaughtUp(KvCluster cluster) {
        Optional<KvNode> leader = cluster.leader();
        return leader.isPresent()
                && cluster.running().stream()
                        .allMatch(node -> node.appliedIndex() == leader.get().appliedIndex());
    }

    private KvNode leader(KvCluster cluster) throws StoppedException, StalledException {
        Optional<KvNode> leader = cluster.leader();
        while (leader.isEmpty()) {
            await("no leader was elected", () -> cluster.leader().isPresent());
            leader = cluster.leader();
        }
        return leader.get();
    }

    private void await(String failureMessage, BooleanSupplier condition) throws StoppedException, StalledException {
        if (!stop.await(condition, timeout)) {
            throw new StalledException(failureMessage + " within " + timeout.toSeconds() + " s");
        }
    }

    /** Thrown when the cluster makes no progress within the timeout, or has lost a member. */
    private static final class StalledException extends Exception {
        StalledException(String message) {
            super(message);
        }
    }
}
