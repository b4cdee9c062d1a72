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
 * Injects one fault into one member under write load, waits for recovery, and verifies the writes.
 *
 * @param fault the fault to inject
 * @param member the target member
 */
record Step(Fault fault, Member member) {
    private static final int CLIENTS_PER_MEMBER = 2;

    /** Delay between a client's writes, which keeps the clients from saturating the CPU. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** Delay between a client's writes during recovery. It is longer, to leave CPU time for the restarting member. */
    private static final Duration SLOW_PAUSE = Duration.ofMillis(200);

    /** Number of writes that must succeed before the fault, and again during it. */
    private static final int MIN_WRITES = 20;

    /** Minimum fault duration, long enough for the followers to detect a lost leader. */
    private static final Duration MIN_FAULT_DURATION = Duration.ofSeconds(2);

    /**
     * The time limit for recovery. A recovery that meets this limit but takes longer than {@link
     * Outcome#HEALTHY_WITHIN} is reported as late without failing the test.
     */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

    /**
     * Injects the fault, heals it, and verifies the result.
     *
     * @param name a unique prefix for the written keys
     * @throws ConditionTimeoutException if the cluster accepts no writes during the fault or does not recover
     */
    Outcome run(Cluster cluster, String name) throws InterruptedException {
        AcknowledgedWrites acknowledged = new AcknowledgedWrites();
        WriteLoad writers = WriteLoad.start(clients(cluster, name, acknowledged), PAUSE);
        Duration healthyAfter;
        try (writers) {
            writers.awaitMore(MIN_WRITES, RECOVERY_TIMEOUT);
            fault.inject(cluster, member);
            if (fault.needsHealing()) {
                Thread.sleep(MIN_FAULT_DURATION.toMillis());
                writers.awaitMore(MIN_WRITES, RECOVERY_TIMEOUT);
                fault.heal(cluster, member);
            }
            writers.setPause(SLOW_PAUSE);
            healthyAfter = cluster.awaitHealthy(name, RECOVERY_TIMEOUT);
        }
        Optional<Replica> agreed = cluster.awaitEqualReplicas(RECOVERY_TIMEOUT);
        return new Outcome(
                1,
                acknowledged.size(),
                writers.failed(),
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

    /** Returns the number of lost acknowledged writes. If the replicas differ, all writes count as lost. */
    static long lost(AcknowledgedWrites written, Optional<Replica> agreed) {
        return written.missingFrom(agreed.map(Replica::entries).orElse(Map.of()))
                .size();
    }

    @Override
    public String toString() {
        return fault.label() + " " + member;
    }
}
