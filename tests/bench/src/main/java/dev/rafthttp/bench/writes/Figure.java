package dev.rafthttp.bench.writes;

/** A metric of a store benchmark. "Proxy" refers to a member's sidecar or HAProxy process. */
public enum Figure {
    START_SECONDS("time to elect a leader, s"),
    CATCH_UP("time to catch up, s"),
    WRITES("writes/s"),
    P50("p50, ms"),
    P99("p99, ms"),
    CPU("CPU per write, µs"),
    PROXY_CPU("proxy CPU per write, µs"),
    WAKE_UPS("leader proxy wake-ups per write"),
    RESIDENT("peak resident memory per proxy, MiB");

    private final String title;

    Figure(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
