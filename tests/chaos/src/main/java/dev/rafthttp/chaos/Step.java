package dev.rafthttp.chaos;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * One fault at one member while clients write. The cluster is healthy before and after it; then the writes are checked.
 *
 * @param fault the fault
 * @param member the member that has the fault
 */
record Step(Fault fault, Member member) {
    /** This number of writes must succeed before the fault, and again while the member is broken. */
    private static final int ENOUGH_WRITES = 20;

    /** How long a fault lasts at least: long enough for the others to notice that a leader is missing. */
    private static final Duration BROKEN = Duration.ofSeconds(2);

    /**
     * How long to wait for a recovery before the step fails. The target is shorter; the table shows whether it was
     * reached.
     */
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    /**
     * Causes the fault, ends it, and checks the result.
     *
     * @param name makes the keys that are written different from others
     * @throws Await.TimedOutException if the cluster accepts no writes without the member, or does not become healthy
     *     again
     */
    Outcome run(Cluster cluster, String name) throws Await.TimedOutException, InterruptedException {
        Writers writers = new Writers(cluster.members(), name + "-");
        Duration healthyAfter;
        try (writers) {
            writers.awaitMore(ENOUGH_WRITES, PATIENCE);
            fault.inject(cluster, member);
            if (fault.lasts()) {
                long since = System.nanoTime();
                Await.until("end of the fault", PATIENCE, () -> System.nanoTime() - since >= BROKEN.toNanos());
                writers.awaitMore(ENOUGH_WRITES, PATIENCE);
                fault.heal(cluster, member);
            }
            writers.slowDown();
            healthyAfter = cluster.awaitHealthy(name, PATIENCE);
        }
        Map<String, String> acknowledged = writers.acknowledged();
        Optional<Replica> agreed = cluster.awaitEqualReplicas(PATIENCE);
        return new Outcome(
                1,
                acknowledged.size(),
                writers.refused(),
                lost(acknowledged, agreed),
                agreed.isPresent(),
                healthyAfter,
                writers.longestPause());
    }

    /** Counts the acknowledged writes that are missing. If the replicas differ, all of them count as missing. */
    static long lost(Map<String, String> acknowledged, Optional<Replica> agreed) {
        Map<String, String> kept = agreed.map(Replica::entries).orElse(Map.of());
        return acknowledged.entrySet().stream()
                .filter(write -> !write.getValue().equals(kept.get(write.getKey())))
                .count();
    }

    @Override
    public String toString() {
        return fault.label() + " " + member;
    }
}
