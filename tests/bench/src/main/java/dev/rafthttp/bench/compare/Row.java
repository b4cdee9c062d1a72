package dev.rafthttp.bench.compare;

import static dev.rafthttp.bench.measure.Metric.CPU;
import static dev.rafthttp.bench.measure.Metric.CPU_GROWTH;
import static dev.rafthttp.bench.measure.Metric.MAX;
import static dev.rafthttp.bench.measure.Metric.MEGABYTES;
import static dev.rafthttp.bench.measure.Metric.MESSAGES;
import static dev.rafthttp.bench.measure.Metric.P50;
import static dev.rafthttp.bench.measure.Metric.P99;
import static dev.rafthttp.bench.measure.Metric.PEERS_CPU;
import static dev.rafthttp.bench.measure.Metric.PEERS_MESSAGES;
import static dev.rafthttp.bench.measure.Metric.PEER_HEAP;
import static dev.rafthttp.bench.measure.Metric.SIDECARS_CPU;
import static dev.rafthttp.bench.measure.Metric.SIDECARS_SWITCHES;
import static dev.rafthttp.bench.measure.Metric.SWITCHES;
import static dev.rafthttp.bench.measure.Metric.THREAD_GROWTH;
import static dev.rafthttp.bench.measure.Metric.WIRE;

import dev.rafthttp.bench.link.Carrier;
import dev.rafthttp.bench.measure.Metric;
import java.util.List;
import java.util.stream.Stream;

/**
 * A row of the comparison table, showing one metric of a scenario.
 *
 * @param carrier whether rafthttp runs in process or through sidecars
 */
record Row(Scenario scenario, Carrier carrier, Metric metric) {
    static List<Row> of(Scenario scenario) {
        Stream<Carrier> carriers =
                scenario.isForSidecars() ? Stream.of(Carrier.RAFTHTTP, Carrier.SIDECAR) : Stream.of(Carrier.RAFTHTTP);
        return carriers.flatMap(
                        carrier -> metrics(scenario, carrier).stream().map(each -> new Row(scenario, carrier, each)))
                .toList();
    }

    /** Returns the metrics that a scenario must report for the given carrier. */
    static List<Metric> metrics(Scenario scenario, Carrier carrier) {
        return switch (scenario) {
            case THROUGHPUT_128, THROUGHPUT_128X64, REPLAY_100MBIT -> List.of(MESSAGES, CPU);
            case THROUGHPUT_1M -> List.of(MEGABYTES, CPU);
            case RANDOM_4K -> List.of(MEGABYTES, CPU, WIRE);
            case REPLAY -> List.of(MESSAGES, CPU, WIRE);
            case PACED ->
                carrier == Carrier.SIDECAR
                        ? List.of(CPU, SIDECARS_CPU, SWITCHES, SIDECARS_SWITCHES, P50, P99)
                        : List.of(CPU, SWITCHES, P50, P99);
            case MIXED -> List.of(P50, P99, MAX, MEGABYTES);
            case PEERS -> List.of(PEERS_MESSAGES, PEERS_CPU, CPU_GROWTH, THREAD_GROWTH, PEER_HEAP);
        };
    }

    /** Returns the row label. */
    String title() {
        String where = carrier == Carrier.SIDECAR ? " through two sidecars: " : ": ";
        return scenario.title() + where + metric.title();
    }
}
