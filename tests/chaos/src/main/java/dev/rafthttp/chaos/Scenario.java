package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** A sequence of faults. */
interface Scenario {

    /** Returns the name used in the result table. */
    String label();

    /** Returns the next step. Called just before the step runs because the target may depend on the current leader. */
    Step step(Cluster cluster, int number) throws InterruptedException;

    /** Returns the number of steps. */
    int steps();

    /**
     * Runs all steps. The cluster is healthy before and after each one.
     *
     * @param name a unique prefix for the written keys
     * @param out receives one progress line per fault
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

    /**
     * Returns a scenario that injects one fault into the leader, because faults on the leader are the most disruptive.
     */
    static Scenario leaderFault(Fault fault) {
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

    /** Returns a scenario that restarts each member in turn. */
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

    /** Returns a scenario that injects random faults into random members, as determined by the seed. */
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

    /** A fault and the zero-based index of its target member. */
    record Choice(Fault fault, int member) {}

    /** Generates the fault sequence for a seed. */
    static List<Choice> choices(long seed, int count) {
        Random random = new Random(seed);
        Fault[] faults = Fault.values();
        return Stream.generate(() -> new Choice(faults[random.nextInt(faults.length)], random.nextInt(Cluster.SIZE)))
                .limit(count)
                .toList();
    }
}
