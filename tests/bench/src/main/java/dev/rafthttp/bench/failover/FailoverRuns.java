package dev.rafthttp.bench.failover;

import dev.rafthttp.bench.library.GroupsMember;
import dev.rafthttp.bench.library.LibraryJvm;
import dev.rafthttp.bench.library.SingleGroupMember;
import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Measures the failover of one cluster after another, with a row for each and a column for each fault. A further
 * column counts the requests that failed in planned restarts.
 *
 * @param groupCounts the numbers of groups for the kinds that have groups. The others run once
 * @param settle the least time from a member's return to the next fault
 * @param launcher the sidecar launcher, or null if no cluster uses sidecars
 */
public record FailoverRuns(
        List<ClusterKind> kinds,
        List<Fault> faults,
        List<Integer> groupCounts,
        int members,
        Duration roundTrip,
        Duration settle,
        int rounds,
        @Nullable Path launcher) {

    public static final int ROUNDS = 20;
    public static final int MEMBERS = 3;
    public static final int SETTLE_MILLIS = 500;
    public static final String TITLE = "Until the next write";

    private static final String FAILED = "failed requests in all restarts";

    /** Fails if etcd is not on the PATH. */
    public static void checkEtcd() {
        Command.find("etcd");
    }

    /** Runs all rounds, and prints a line for each to {@code progress}. */
    public Table measure(Host host, PrintWriter progress) throws IOException, InterruptedException {
        Table table = new Table();
        SplittableRandom random = new SplittableRandom(1);
        for (ClusterKind kind : kinds) {
            List<Fault> supported = faults.stream().filter(kind::supports).toList();
            if (supported.isEmpty()) {
                progress.println(kind.title() + ": skipped, because its followers accept no writes");
                progress.flush();
                continue;
            }
            for (int groups : kind.hasGroups() ? groupCounts : List.of(1)) {
                String row = kind.title() + (groups == 1 ? "" : Lines.format(", %,d groups", groups));
                try (Cluster cluster = start(kind, groups)) {
                    for (Fault fault : supported) {
                        long failed = 0;
                        for (int round = 0; round < rounds; round++) {
                            // Vary the time, so that the fault does not always meet the same phase of a timer.
                            Duration wait = settle.plusNanos(random.nextLong(settle.toNanos() + 1));
                            Disruption result = host.measure(table, fault.title(), () -> inject(cluster, fault, wait));
                            double millis = result.pause().toNanos() / 1e6;
                            failed += result.failed();
                            table.add(row, fault.title(), millis);
                            progress.println(row + "; " + fault.title() + ": " + Lines.number(millis)
                                    + (fault == Fault.RESTART ? "; failed requests: " + result.failed() : ""));
                            progress.flush();
                        }
                        if (fault == Fault.RESTART) {
                            table.add(row, FAILED, (double) failed);
                        }
                    }
                }
            }
        }
        return table;
    }

    /** Only a planned restart counts failed requests, because no system can avoid them in a crash. */
    private static Disruption inject(Cluster cluster, Fault fault, Duration settle)
            throws IOException, InterruptedException {
        return fault == Fault.RESTART
                ? cluster.restartLeader(settle)
                : new Disruption(cluster.failOver(fault, settle), 0);
    }

    private Cluster start(ClusterKind kind, int groups) throws IOException {
        return switch (kind) {
            case MICRORAFT -> start(LibraryJvm.of(groups == 1 ? SingleGroupMember.class : GroupsMember.class), groups);
            case SOFAJRAFT -> start(LibraryJvm.sofaJRaft(), groups);
            case RATIS -> start(LibraryJvm.ratis(), groups);
            case GO_NODE, GO_POD -> new SidecarCluster(Objects.requireNonNull(launcher), kind == ClusterKind.GO_POD);
            case ETCD -> new EtcdCluster();
        };
    }

    private Cluster start(LibraryJvm library, int groups) throws IOException {
        return new LibraryCluster(library, groups, members, roundTrip);
    }
}
