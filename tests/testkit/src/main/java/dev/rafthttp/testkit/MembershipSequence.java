package dev.rafthttp.testkit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * A random sequence of membership changes, outages and restarts, generated from a seed. A quorum remains running after
 * every step.
 *
 * <p>Members and addresses are represented by integers. Initially, members 1 to 3 run at addresses 1 to 3. Addresses
 * may be reused, but member IDs never are.
 */
public final class MembershipSequence {
    /** The initial cluster size. The cluster is smaller than this only while a member is being replaced. */
    public static final int INITIAL_MEMBERS = 3;

    /**
     * The maximum cluster size. Kept small because each member needs up to two processes, and tests run on two cores.
     */
    private static final int MAX_MEMBERS = 4;

    private static final int ROUNDS = 2;
    private static final int CHANGES_PER_ROUND = 3;
    private static final int NO_MEMBER = 0;

    /** The cluster under test. Each method returns when its change is complete. */
    public interface Cluster {
        /** Adds and starts a voter. */
        void add(int member, int address);

        /** Removes a member and stops it if it is running. */
        void remove(int member);

        /** Changes a member's address and restarts the member if it is running. */
        void move(int member, int address);

        void transferLeadership(int member);

        /** Kills a member along with its dedicated relay or sidecar. */
        void stop(int member);

        void start(int member);

        /** Kills a member's relay or sidecar and restarts it with the same options. */
        void restartTransport(int member);

        /** Waits until every running member has applied a new write and all earlier ones. */
        void awaitConvergence();
    }

    private record Step(String description, Consumer<Cluster> action) {}

    private final long seed;
    private final SplittableRandom random;
    private final List<Step> steps = new ArrayList<>();
    private final Map<Integer, Integer> addresses = new TreeMap<>();
    private final Deque<Integer> vacated = new ArrayDeque<>();
    private int lastMember = INITIAL_MEMBERS;
    private int lastAddress = INITIAL_MEMBERS;
    private int stopped = NO_MEMBER;

    /**
     * A member that must not be removed during the current round. A restarted relay can learn about membership changes
     * only from a relay that it already knows (ADR 19).
     */
    private int anchor = NO_MEMBER;

    /** The member most recently added or moved in this round. */
    private int changed = NO_MEMBER;

    public MembershipSequence(long seed) {
        this.seed = seed;
        random = new SplittableRandom(seed);
        for (int member = 1; member <= INITIAL_MEMBERS; member++) {
            addresses.put(member, member);
        }
        for (int i = 0; i < ROUNDS; i++) {
            generateRound();
        }
    }

    /**
     * Returns consecutive seeds, starting with the one that {@link Seed} supplies. {@code -Drafthttp.sequences} sets
     * the number of seeds; the default is 2.
     */
    public static LongStream seeds() {
        long first = Seed.or(1);
        return LongStream.range(first, first + Long.getLong("rafthttp.sequences", 2));
    }

    /** Applies the steps, waiting for convergence after each one. */
    public void run(Cluster cluster) {
        System.out.println(this);
        for (int i = 0; i < steps.size(); i++) {
            try {
                steps.get(i).action().accept(cluster);
                cluster.awaitConvergence();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError(
                        "step %d (%s) failed in %s; reproduce with %s"
                                .formatted(i + 1, steps.get(i).description(), this, Seed.howToRepeat(seed)),
                        e);
            }
        }
    }

    /**
     * Generates one round of membership changes. In the first round and in most later rounds, one member is down while
     * the changes are made.
     */
    private void generateRound() {
        changed = NO_MEMBER;
        if (random.nextInt(4) > 0 || steps.isEmpty()) {
            int member = pick(any -> true);
            step("stop " + member, cluster -> cluster.stop(member));
            stopped = member;
        }
        anchor = pick(this::isRunning);
        for (int i = 0; i < CHANGES_PER_ROUND; i++) {
            generateChange();
        }
        if (stopped != NO_MEMBER) {
            // Test the hardest case, in which the stopped member does not know the leader's address when it restarts.
            if (changed != stopped && addresses.containsKey(changed) && random.nextInt(4) > 0) {
                transferLeadership(changed);
            }
            int member = stopped;
            step("start " + member, cluster -> cluster.start(member));
            stopped = NO_MEMBER;
        }
    }

    private void generateChange() {
        switch (random.nextInt(7)) {
            case 0, 1 -> {
                if (addresses.size() < MAX_MEMBERS) {
                    add(freeAddress());
                } else {
                    remove(pick(member -> isRunning(member) && isRemovable(member)));
                }
            }
            case 2 -> add(remove(pick(this::isRemovable)));
            case 3, 4 -> move(pick(any -> true), freeAddress());
            case 5 -> transferLeadership(pick(this::isRunning));
            default -> {
                int member = pick(this::isRunning);
                step("restart transport of " + member, cluster -> cluster.restartTransport(member));
            }
        }
    }

    private void add(int address) {
        int member = ++lastMember;
        vacated.remove(address);
        addresses.put(member, address);
        changed = member;
        step("add " + member + " at " + address, cluster -> cluster.add(member, address));
    }

    /** Removes a member and returns its former address. */
    private int remove(int member) {
        int address = vacate(member);
        if (member == stopped) {
            stopped = NO_MEMBER;
        }
        step("remove " + member, cluster -> cluster.remove(member));
        return address;
    }

    private void move(int member, int address) {
        vacate(member);
        vacated.remove(address);
        addresses.put(member, address);
        changed = member;
        step("move " + member + " to " + address, cluster -> cluster.move(member, address));
    }

    private void transferLeadership(int member) {
        step("transfer leadership to " + member, cluster -> cluster.transferLeadership(member));
    }

    private int vacate(int member) {
        int address = Objects.requireNonNull(addresses.remove(member));
        vacated.push(address);
        return address;
    }

    private int freeAddress() {
        return !vacated.isEmpty() && random.nextInt(4) > 0 ? vacated.getFirst() : ++lastAddress;
    }

    private boolean isRunning(int member) {
        return member != stopped;
    }

    private boolean isRemovable(int member) {
        boolean keepsQuorum = stopped == NO_MEMBER || member == stopped || addresses.size() > INITIAL_MEMBERS;
        return keepsQuorum && member != anchor;
    }

    private int pick(Predicate<Integer> condition) {
        List<Integer> candidates = addresses.keySet().stream().filter(condition).toList();
        return candidates.get(random.nextInt(candidates.size()));
    }

    private void step(String description, Consumer<Cluster> action) {
        steps.add(new Step(description, action));
    }

    @Override
    public String toString() {
        return "seed " + seed + " " + steps.stream().map(Step::description).toList();
    }
}
