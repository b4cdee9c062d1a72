package dev.rafthttp.interop;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * What a relay costs an etcd cluster: {@code bin/rafthttp-bench etcd [ROUNDS [SECONDS [WARM_UP [TOPOLOGY]...]]]}. There is a
 * cluster for each topology. All of them run from the first round to the last, and are written to in turn, so that they meet the
 * same machine. Medians are compared with those of the first topology.
 */
final class EtcdCost {
    private static final int DEFAULT_ROUNDS = 3;
    private static final int DEFAULT_SECONDS = 10;

    /** On cores that etcd keeps busy, the relay's compiler needs most of a minute. */
    private static final int DEFAULT_WARM_UP_SECONDS = 60;

    private static final List<Topology.Form> FORMS =
            List.of(Topology.Form.DIRECT, Topology.Form.PLAIN_RELAY, Topology.Form.ONE_RELAY, Topology.Form.RELAY_EACH);

    private final EtcdRelease release = EtcdRelease.forTests();
    private final int seconds;
    private final PrintStream out;
    private final Map<Topology.Form, EtcdCluster> clusters = new LinkedHashMap<>();
    private final Map<Topology.Form, List<PutRate>> measured = new EnumMap<>(Topology.Form.class);

    private EtcdCost(int seconds, PrintStream out) {
        this.seconds = seconds;
        this.out = out;
    }

    public static void main(String[] args) throws IOException {
        int rounds = args.length > 0 ? Integer.parseInt(args[0]) : DEFAULT_ROUNDS;
        int seconds = args.length > 1 ? Integer.parseInt(args[1]) : DEFAULT_SECONDS;
        int warmUpSeconds = args.length > 2 ? Integer.parseInt(args[2]) : DEFAULT_WARM_UP_SECONDS;
        List<Topology.Form> forms = args.length > 3
                ? Stream.of(args).skip(3).map(Topology.Form::valueOf).toList()
                : FORMS;
        Path folder = Files.createTempDirectory("rafthttp-bench-etcd");
        EtcdCost cost = new EtcdCost(seconds, System.out);
        try {
            for (Topology.Form form : forms) {
                cost.start(form, folder, warmUpSeconds);
            }
            for (int round = 0; round < rounds; round++) {
                cost.measureAll();
            }
            cost.summarize();
        } finally {
            cost.clusters.values().forEach(EtcdCluster::close);
            Folders.delete(folder);
        }
        System.exit(0);
    }

    private void start(Topology.Form form, Path folder, int warmUpSeconds) throws IOException {
        String unavailable = form == Topology.Form.RELAY_EACH ? Namespaces.unavailable() : "";
        if (!unavailable.isEmpty()) {
            out.printf("%-11s  skipped: %s%n", form, unavailable);
            return;
        }
        EtcdCluster cluster = EtcdCluster.start(release, form, Files.createDirectory(folder.resolve(form.name())));
        clusters.put(form, cluster);
        PutRate.measure(cluster, warmUpSeconds);
        if (form == Topology.Form.ONE_RELAY) {
            out.printf("%-11s  %s%n", form, checkPerformance(cluster));
        }
    }

    private void measureAll() {
        clusters.forEach((form, cluster) -> {
            PutRate rate = PutRate.measure(cluster, seconds);
            measured.computeIfAbsent(form, any -> new ArrayList<>()).add(rate);
            out.printf("%-11s  %s%n", form, rate);
        });
    }

    /** etcd's own verdict. */
    private String checkPerformance(EtcdCluster cluster) {
        String said = new Etcdctl(release, List.of(cluster.leader().urls().client())).run("check", "perf", "--load=s");
        return "check perf --load=s: "
                + said.lines()
                        .filter(line -> line.matches("PASS|FAIL"))
                        .findFirst()
                        .orElse("no verdict: " + said);
    }

    private void summarize() {
        Topology.Form first = clusters.keySet().iterator().next();
        out.printf("%nmedians: puts/s, p50 and p99 in ms, and how they compare with %s%n", first);
        measured.forEach((form, rates) -> out.printf(
                "%-11s  %,9.0f  %7.2f  %7.2f   %5.1f %%  %5.2f x  %5.2f x%n",
                form,
                median(form, PutRate::perSecond),
                median(form, PutRate::p50Millis),
                median(form, PutRate::p99Millis),
                100 * ratio(form, first, PutRate::perSecond),
                ratio(form, first, PutRate::p50Millis),
                ratio(form, first, PutRate::p99Millis)));
    }

    private double ratio(Topology.Form form, Topology.Form first, ToDoubleFunction<PutRate> value) {
        return median(form, value) / median(first, value);
    }

    private double median(Topology.Form form, ToDoubleFunction<PutRate> value) {
        double[] sorted =
                measured.get(form).stream().mapToDouble(value).sorted().toArray();
        return sorted[sorted.length / 2];
    }
}
