package dev.rafthttp.chaos;

import java.io.PrintStream;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** A sequence of faults. */
interface Scenario {

    /** Returns the name used in the result table. */
    String label();

    /** Returns the next step. Called just before the step runs because the target may depend on the current leader. */
    Step step(Cluster cluster, int number) throws InterruptedException;

    /** Returns the number of steps. */
    int steps();

    /** Returns the options that select only this scenario. */
    default String options() {
        return "--scenario " + label();
    }

    /**
     * Runs the steps up to the first one with a finding. The cluster is healthy before and after each one. See {@link
     * Step#run}.
     *
     * @param out receives one progress line per fault
     */
    default Outcome run(Cluster cluster, WriteCheck writes, boolean checksReads, PrintStream out)
            throws InterruptedException {
        Outcome all = Outcome.NONE;
        for (int number = 0; number < steps() && all.isSafe(); number++) {
            Step step = step(cluster, number);
            Outcome outcome = step.run(cluster, cluster.newKeyPrefix(label()), writes, checksReads);
            out.printf(
                    "  %s: %d writes, %d lost, %sreplicas %s, healthy after %.1f s, longest pause %.1f s%n",
                    step,
                    outcome.acknowledged(),
                    outcome.lost(),
                    checksReads ? outcome.reads() + " reads checked, " + outcome.stale() + " stale, " : "",
                    outcome.equal() ? "equal" : "DIFFERENT",
                    Table.seconds(outcome.healthyAfter()),
                    Table.seconds(outcome.longestPause()));
            all = all.and(outcome);
        }
        if (checksReads && all.reads() == 0) {
            throw new TestFailure("no read succeeded, so none could be checked");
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
            public String options() {
                return Scenario.super.options() + " --seed " + seed + " --faults " + faults;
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
