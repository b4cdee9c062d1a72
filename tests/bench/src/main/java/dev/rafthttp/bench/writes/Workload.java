package dev.rafthttp.bench.writes;

/**
 * What the clients of a store write.
 *
 * @param size the value size in bytes
 * @param groups the number of Raft groups, in a store that {@linkplain StoreKind#hasGroups has them}
 * @param snapshotInterval the writes between the snapshots of each such MicroRaft group, which keeps them on the heap
 * @param hasProxies whether proxies connect the members of such a store, which a {@link Load} with a round trip needs
 */
public record Workload(int size, int groups, int snapshotInterval, boolean hasProxies) {
    /** MicroRaft's default. */
    public static final int SNAPSHOT_INTERVAL = 50_000;

    public static Workload small(int groups) {
        return new Workload(128, groups, SNAPSHOT_INTERVAL, false);
    }
}
