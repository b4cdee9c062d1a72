package dev.rafthttp.bench.writes;

/** A metric of a store benchmark. */
public enum Figure {
    START_SECONDS("time to elect a leader, s"),
    CATCH_UP("time to catch up, s"),
    WRITES("writes/s"),
    READS("reads/s"),
    P50("p50, ms"),
    P99("p99, ms"),
    CPU("CPU per write, µs"),
    SIDECAR_CPU("sidecar CPU per write, µs"),
    WAKE_UPS("wake-ups of the leader's sidecar per write"),
    RESIDENT("peak resident memory per sidecar, MiB");

    private final String title;

    Figure(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }
}
