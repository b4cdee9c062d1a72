package dev.rafthttp.chaos;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs each outage scenario against several stores in parallel, with one thread per store. A cluster is reused until a
 * scenario fails or changes its membership or data size.
 */
final class Differential {
    static final List<Kind> KINDS = List.of(
            Kind.CONTROL,
            Kind.KV_GO,
            Kind.KV_SHARDED,
            Kind.KV_RUST,
            Kind.KV_OPENRAFT,
            Kind.KV,
            Kind.CONTROL_HASHICORP,
            Kind.KV_HASHICORP);

    /**
     * The maximum number of attempts for a scenario whose result is inconclusive. Retries run while the other clusters
     * are idle.
     */
    private static final int ATTEMPTS = 3;

    /** The request timeout, which is long enough to write a large value on a busy machine. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

    /**
     * JVM options for the sidecars. The C2 compiler is disabled because, with so many sidecars running, it would
     * saturate two cores for several minutes.
     */
    private static final String SIDECAR_OPTIONS =
            "SIDECAR_JAVA_OPTS=-ea:dev.rafthttp... -XX:TieredStopAtLevel=1 -Xmx" + OutageRun.SIDECAR_HEAP_MIB + "m";

    /** The MicroRaft node needs a large heap because it keeps its store, log and snapshot in memory. */
    private static final String NODE_OPTIONS = "NODE_JAVA_OPTS=-ea:dev.rafthttp... -Xmx1g";

    /** Detects thread crashes, which do not necessarily terminate a Java or Rust process. */
    private static final Pattern THREAD_CRASH =
            Pattern.compile("OutOfMemoryError|Exception in thread|panicked at|panic serving");

    private final Path checkout;
    private final PrintStream out;
    private final Lock cpuLock = new ReentrantLock(true);
    private final Map<Kind, Cluster> clusters = new ConcurrentHashMap<>();

    Differential(Path checkout, PrintStream out) {
        this.checkout = checkout;
        this.out = out;
    }

    Matrix run(List<Outage> outages, List<Kind> kinds) throws InterruptedException {
        Matrix matrix = new Matrix(kinds);
        try {
            for (Outage outage : outages) {
                out.println(outage.label());
                List<Kind> capable = kinds.stream()
                        .filter(kind -> kind.hasMembershipChanges() || !outage.changesMembers())
                        .toList();
                if (outage.activity() == Outage.Activity.LARGE_STORE) {
                    // Test one cluster at a time because each needs several GiB of memory.
                    for (Kind kind : capable) {
                        runSideBySide(outage, List.of(kind), matrix);
                    }
                } else {
                    runSideBySide(outage, capable, matrix);
                }
                matrix.addRow(outage);
            }
        } finally {
            kinds.forEach(this::discard);
        }
        return matrix;
    }

    private void runSideBySide(Outage outage, List<Kind> kinds, Matrix matrix) throws InterruptedException {
        List.copyOf(clusters.keySet()).stream()
                .filter(kind -> !kinds.contains(kind))
                .forEach(this::discard);
        // Start all clusters first, so that JVM startup cannot starve a running scenario.
        forEach(kinds, this::start);
        forEach(kinds, kind -> attempt(outage, kind, matrix));
        for (Kind kind : kinds) {
            while (matrix.isInconclusive(outage, kind) && matrix.attempts(outage, kind) < ATTEMPTS) {
                start(kind);
                attempt(outage, kind, matrix);
            }
        }
    }

    private interface Task {
        void run(Kind kind) throws InterruptedException;
    }

    private static void forEach(List<Kind> kinds, Task task) throws InterruptedException {
        List<Callable<Kind>> calls = new ArrayList<>();
        for (Kind kind : kinds) {
            calls.add(() -> {
                task.run(kind);
                return kind;
            });
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Kind> call : threads.invokeAll(calls)) {
                call.get();
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("cluster setup or teardown failed", e);
        } finally {
            threads.shutdownNow();
        }
    }

    private void start(Kind kind) throws InterruptedException {
        if (clusters.containsKey(kind)) {
            return;
        }
        Cluster cluster = new Cluster(
                kind,
                checkout,
                Optional.empty(),
                /* tls= */ false,
                REQUEST_TIMEOUT,
                out,
                SIDECAR_OPTIONS,
                NODE_OPTIONS);
        cluster.removeOnInterrupt();
        clusters.put(kind, cluster);
        try {
            cluster.start();
        } catch (RuntimeException failure) {
            Path log = log(kind.label() + "-start");
            cluster.saveLogs(log);
            throw new IllegalStateException("cannot start " + kind.label() + "; see " + log, failure);
        }
    }

    private void attempt(Outage outage, Kind kind, Matrix matrix) throws InterruptedException {
        Cluster cluster = clusters.get(kind);
        if (cluster == null) {
            throw new IllegalStateException(kind.label() + " is not running");
        }
        Verdict observed = new OutageRun(outage, cluster, cpuLock).run();
        Path log = log(kind.label() + "-" + outage.label() + "-" + (matrix.attempts(outage, kind) + 1));
        cluster.saveLogs(log);
        List<String> violations = new ArrayList<>(observed.violations());
        violations.addAll(violationsIn(log, kind));
        Verdict verdict = new Verdict(
                violations,
                observed.toleratedLateWrites(),
                observed.suspicions(),
                observed.healthyAfter(),
                observed.fences());
        matrix.add(outage, kind, verdict);
        String evidence = kind.hasSidecars() ? "; so far, " + cluster.evidence() : "";
        out.println("  " + kind.label() + ": " + verdict + (verdict.passed() ? evidence : "; see " + log));
        if (!verdict.passed() || !outage.leavesClusterReusable()) {
            discard(kind);
        }
    }

    private static List<String> violationsIn(Path log, Kind kind) {
        List<String> violations = new ArrayList<>(SafetyLog.violations(log, kind));
        try (Stream<String> lines = Files.lines(log)) {
            lines.filter(THREAD_CRASH.asPredicate()).findFirst().ifPresent(violations::add);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
        return violations;
    }

    private Path log(String name) {
        return checkout.resolve(Cluster.LOG_DIRECTORY).resolve("differential/" + name + ".log");
    }

    private void discard(Kind kind) {
        Cluster cluster = clusters.remove(kind);
        if (cluster != null) {
            cluster.close();
        }
    }
}
