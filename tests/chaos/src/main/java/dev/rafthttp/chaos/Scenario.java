package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** Several faults, one after the other. */
interface Scenario {

    /** The name in the table. */
    String label();

    /** Chooses the next fault. It is chosen just before it begins, because it may depend on who leads then. */
    Step step(Cluster cluster, int number) throws InterruptedException;

    /** The number of faults. */
    int steps();

    /**
     * Causes all faults. The cluster is healthy before and after each.
     *
     * @param name makes the keys that are written different from others
     * @param out gets a line for each fault
     * @throws ConditionTimeoutException if the cluster does not recover
     */
    default Outcome run(Cluster cluster, String name, PrintStream out) throws InterruptedException {
        Outcome all = Outcome.NONE;
        for (int number = 0; number < steps(); number++) {
            Step step = step(cluster, number);
            out.printf("  %s: ", step);
            Outcome outcome = step.run(cluster, name + "-" + number);
            out.printf(
                    "%d writes, %d lost, replicas %s, healthy after %.1f s, longest pause %.1f s%n",
                    outcome.acknowledged(),
                    outcome.lost(),
                    outcome.equal() ? "equal" : "DIFFERENT",
                    Table.seconds(outcome.healthyAfter()),
                    Table.seconds(outcome.longestPause()));
            all = all.and(outcome);
        }
        return all;
    }

    /** One fault at the member that leads, because its loss has the worst effect. */
    static Scenario ofTheLeader(Fault fault) {
        return new Scenario() {
            @Override
            public String label() {
                return fault.label();
            }

            @Override
            public Step step(Cluster cluster, int number) throws InterruptedException {
                return new Step(fault, cluster.leader());
            }

            @Override
            public int steps() {
                return 1;
            }
        };
    }

    /** Restarts each member in turn. */
    static Scenario rollingRestart() {
        return new Scenario() {
            @Override
            public String label() {
                return "rolling-restart";
            }

            @Override
            public Step step(Cluster cluster, int number) {
                return new Step(Fault.RESTART, cluster.members().get(number));
            }

            @Override
            public int steps() {
                return Cluster.SIZE;
            }
        };
    }

    /** Random faults at random members. The same seed gives the same faults. */
    static Scenario random(long seed, int faults) {
        List<Choice> choices = choices(seed, faults);
        return new Scenario() {
            @Override
            public String label() {
                return "random-" + seed;
            }

            @Override
            public Step step(Cluster cluster, int number) {
                Choice choice = choices.get(number);
                return new Step(choice.fault(), cluster.members().get(choice.member()));
            }

            @Override
            public int steps() {
                return choices.size();
            }
        };
    }

    /** A fault, and the number of the member, from 0. */
    record Choice(Fault fault, int member) {}

    /** The faults that a seed gives. */
    static List<Choice> choices(long seed, int count) {
        Random random = new Random(seed);
        Fault[] faults = Fault.values();
        return Stream.generate(() -> new Choice(faults[random.nextInt(faults.length)], random.nextInt(Cluster.SIZE)))
                .limit(count)
                .toList();
    }
}
