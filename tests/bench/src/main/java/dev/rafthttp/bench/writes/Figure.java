package dev.rafthttp.bench.writes;

/** A metric of a store benchmark. "Proxy" refers to a member's sidecar or HAProxy process. */
public enum Figure {
    START_SECONDS("seconds to a leader"),
    START_CPU("CPU seconds per proxy"),
    WRITES("writes/s"),
    P50("p50, ms"),
    P99("p99, ms"),
    CPU("CPU per write, µs"),
    PROXY_CPU("CPU of the proxies per write, µs"),
    WAKE_UPS("wake-ups of the leader's proxy per write"),
    RESIDENT("peak resident MiB of a proxy");

    private final String title;

    Figure(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
