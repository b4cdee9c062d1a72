package dev.rafthttp.chaos;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.WriteLoad;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.core.ConditionTimeoutException;

/**
 * One fault at one member while clients write. The cluster is healthy before and after it; then the writes are checked.
 *
 * @param fault the fault
 * @param member the member that has the fault
 */
record Step(Fault fault, Member member) {
    private static final int CLIENTS_PER_MEMBER = 2;

    /** Between two writes of one client. Without it, the clients would use all processors. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** Leaves the cores to a member that starts. */
    private static final Duration SLOW_PAUSE = Duration.ofMillis(200);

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
     * @throws ConditionTimeoutException if the cluster accepts no writes without the member, or does not become healthy
     *     again
     */
    Outcome run(Cluster cluster, String name) throws InterruptedException {
        AcknowledgedWrites acknowledged = new AcknowledgedWrites();
        WriteLoad writers = WriteLoad.start(clients(cluster, name, acknowledged), PAUSE);
        Duration healthyAfter;
        try (writers) {
            writers.awaitMore(ENOUGH_WRITES, PATIENCE);
            fault.inject(cluster, member);
            if (fault.lasts()) {
                Thread.sleep(BROKEN.toMillis());
                writers.awaitMore(ENOUGH_WRITES, PATIENCE);
                fault.heal(cluster, member);
            }
            writers.setPause(SLOW_PAUSE);
            healthyAfter = cluster.awaitHealthy(name, PATIENCE);
        }
        Optional<Replica> agreed = cluster.awaitEqualReplicas(PATIENCE);
        return new Outcome(
                1,
                acknowledged.size(),
                writers.refused(),
                lost(acknowledged, agreed),
                agreed.isPresent(),
                healthyAfter,
                writers.longestGap());
    }

    private static List<WriteLoad.Client> clients(Cluster cluster, String name, AcknowledgedWrites written) {
        List<WriteLoad.Client> clients = new ArrayList<>();
        for (Member through : cluster.members()) {
            WriteLoad.Client client = number -> {
                String key = name + "-" + number;
                String value = "value " + number;
                through.store().put(key, value);
                written.add(key, value);
            };
            clients.addAll(Collections.nCopies(CLIENTS_PER_MEMBER, client));
        }
        return clients;
    }

    /** Counts the acknowledged writes that are missing. If the replicas differ, all of them count as missing. */
    static long lost(AcknowledgedWrites written, Optional<Replica> agreed) {
        return written.lostIn(agreed.map(Replica::entries).orElse(Map.of())).size();
    }

    @Override
    public String toString() {
        return fault.label() + " " + member;
    }
}
