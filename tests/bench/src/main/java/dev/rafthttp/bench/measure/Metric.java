package dev.rafthttp.bench.measure;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A benchmark metric. Each constant defines a table label and a regular expression that extracts the metric's value
 * from a line of benchmark output.
 */
public enum Metric {
    MESSAGES("messages/s", "([\\d.]+) msg/s"),
    MEGABYTES("MB/s", "([\\d.]+) MB/s"),
    CPU("CPU µs per message", "cpu ([\\d.]+) us/msg"),
    CPU_PER_MEGABYTE("CPU ms per MB", "cpu ([\\d.]+) ms/MB"),
    WIRE("wire bytes per message", "wire ([\\d.]+) B/msg"),
    RESIDENT("peak resident memory, MiB", "^resident ([\\d.]+) MiB"),
    SIDECAR_RESIDENT("peak resident memory per sidecar, MiB", "^sidecar resident ([\\d.]+) MiB"),
    P50("p50 µs", "p50=([\\d.]+)us"),
    P99("p99 µs", "p99=([\\d.]+)us"),
    MAX("max µs", "max=([\\d.]+)us"),
    SWITCHES("context switches per message", "us/msg  ([\\d.]+) switches/msg"),
    PEERS_MESSAGES("messages/s", "(\\d+) messages per second in total"),
    PEERS_CPU("CPU µs per message", "([\\d.]+) us of CPU per message"),
    CPU_GROWTH("CPU per message relative to one peer", "([\\d.]+) x the CPU"),
    THREAD_GROWTH("additional threads", "(-?\\d+) additional threads"),
    PEER_HEAP("idle heap per peer, KiB", "(\\d+) KiB of heap per peer");

    private final String title;
    private final Pattern pattern;

    Metric(String title, String pattern) {
        this.title = title;
        this.pattern = Pattern.compile(pattern);
    }

    public String title() {
        return title;
    }

    /**
     * Returns the first value of this metric in the output of a run.
     *
     * @throws IllegalArgumentException if there is none
     */
    public double in(List<String> lines) {
        return lines.stream()
                .map(pattern::matcher)
                .filter(Matcher::find)
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("cannot find " + title + " in the output " + lines));
    }
}
