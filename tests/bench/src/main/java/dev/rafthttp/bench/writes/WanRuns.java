package dev.rafthttp.bench.writes;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.rafthttp.bench.measure.Host;
import dev.rafthttp.bench.measure.Table;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.WanLink;
import dev.rafthttp.testkit.WriteLoad;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * Measures the Go store across a {@link WanLink}, on etcd's transport and behind sidecars with compression.
 *
 * @param warmUpSeconds the duration of the sidecars' JIT warm-up
 * @param seconds the duration of the write measurement
 * @param snapshotMib the total size of the values in the snapshot
 * @param launcher the sidecar launcher
 */
public record WanRuns(int warmUpSeconds, int seconds, int snapshotMib, int rounds, Path launcher) {
    private static final List<StoreKind> KINDS = List.of(StoreKind.GO_ETCD, StoreKind.GO_SIDECAR);
    public static final WanLink.Profile LINK = new WanLink.Profile(40, 0.1, 10, 100);
    private static final int WRITERS = 64;
    private static final int LEADER = 0;
    private static final int FOLLOWER = 2;

    /** The store compacts its log every 1,000 entries, so a follower that misses this many needs a snapshot. */
    private static final int MISSED_WRITES = 1_100;

    /** Two of the store's election timeouts, after which Raft sends no snapshot to a silent follower. */
    private static final Duration INACTIVE_AFTER = Duration.ofSeconds(2);

    /** The number of resets is limited, so that a transport that restarts its transfers also finishes. */
    private static final int RESETS = 3;

    private static final Duration RESET_INTERVAL = Duration.ofSeconds(4);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** Fails if this process cannot create the link, which requires root. */
    public static void checkLink() throws IOException {
        openLink().close();
    }

    private static WanLink openLink() throws IOException {
        return new WanLink(LINK, 0, Checkout.resolve("tests/bench/target"));
    }

    /**
     * Runs all rounds on one transport, then on the other. They need not take turns, because the link limits them.
     *
     * @param progress receives one line per measurement
     */
    public Table measure(Host host, PrintWriter progress) throws IOException, InterruptedException {
        WriteTable table = new WriteTable(host, progress);
        for (StoreKind kind : KINDS) {
            try (WanLink link = openLink();
                    GoStore store = new GoStore(kind, LogLocation.MEMORY, Values.BYTES, launcher, link)) {
                measureWrites(kind, store, table);
                measureSnapshots(kind, store, link, table);
            }
        }
        return table.finish();
    }

    private void measureWrites(StoreKind kind, GoStore store, WriteTable table)
            throws IOException, InterruptedException {
        store.transferLeadership(LEADER);
        AtomicLong seeds = new AtomicLong();
        try (HttpWriters clients = store.connect(WRITERS)) {
            List<Writer> writers = clients.map(client -> () -> {
                long seed = seeds.getAndIncrement();
                client.write("record-" + seed % WRITERS, Values.records(seed));
            });
            TimedWrites.run(writers, kind.hasJvm() ? warmUpSeconds : 1);
            for (int round = 0; round < rounds; round++) {
                Sample sample = table.measure(kind, () -> store.measure(writers, seconds));
                table.add(kind, Load.writers(WRITERS).title(), sample, Figure.WRITES, Figure.P50, Figure.P99);
            }
        }
    }

    private void measureSnapshots(StoreKind kind, GoStore store, WanLink link, WriteTable table)
            throws IOException, InterruptedException {
        String phase =
                snapshotMib + " MiB snapshot, up to " + RESETS + " resets " + RESET_INTERVAL.toSeconds() + " s apart";
        stopFollower(store);
        write(store, "data-", snapshotMib * ((1 << 20) / Values.BYTES), Values::random);
        for (int round = 0; round < rounds; round++) {
            Sample sample = table.measure(kind, () -> {
                Sample catchUp = measureCatchUp(store, link);
                stopFollower(store);
                return catchUp;
            });
            table.add(kind, phase, sample, Figure.CATCH_UP);
        }
    }

    private static void stopFollower(GoStore store) throws InterruptedException {
        store.transferLeadership(LEADER);
        store.killNode(FOLLOWER);
        // Otherwise the transfer of the snapshot could begin before the measurement does.
        NANOSECONDS.sleep(INACTIVE_AFTER.toNanos());
    }

    private static void write(GoStore store, String keyPrefix, int count, LongFunction<String> values)
            throws IOException {
        try (HttpWriters clients = store.connect(WRITERS)) {
            List<WriteLoad.Client> writers =
                    clients.map(client -> number -> client.write(keyPrefix + number, values.apply(number)));
            WriteLoad.complete(writers, count);
        }
    }

    /** Measures the time from the restart of the follower until it has applied all entries. */
    private static Sample measureCatchUp(GoStore store, WanLink link) throws IOException, InterruptedException {
        write(store, "missed-", MISSED_WRITES, Long::toString);
        long target = store.appliedIndex(LEADER).orElseThrow();
        long start = System.nanoTime();
        store.restartNode(FOLLOWER);
        int resets = 0;
        while (store.appliedIndex(FOLLOWER).orElse(0) < target) {
            long elapsed = System.nanoTime() - start;
            if (elapsed > CATCH_UP_TIMEOUT.toNanos()) {
                throw new IllegalStateException("the follower did not reach index " + target + " within "
                        + CATCH_UP_TIMEOUT.toSeconds() + " s\n" + store.logs());
            }
            if (resets < Math.min(RESETS, elapsed / RESET_INTERVAL.toNanos())) {
                link.resetConnections();
                resets++;
            }
            NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
        }
        return Sample.EMPTY.with(Figure.CATCH_UP, (System.nanoTime() - start) / 1e9);
    }
}
