package dev.rafthttp.junit;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.FaultTesting;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.nemesis.run.Nemesis;
import dev.rafthttp.nemesis.run.NemesisOptions;
import dev.rafthttp.nemesis.run.NodeControl;
import dev.rafthttp.nemesis.run.Step;
import dev.rafthttp.nemesis.run.Verdict;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The network between the members of a Raft cluster under test, which injects faults and checks Raft's safety. Use a
 * {@link RaftCluster} for nodes that connect to a sidecar, and a {@link RaftRelay} for those with their own transport.
 *
 * <p>The methods of this class are thread-safe, and throw {@link IllegalArgumentException} for an unknown name.
 */
public abstract sealed class RaftNetwork permits RaftCluster, RaftRelay {
    /** The system property that sets the random seed. Use it to reproduce the faults of a failed test. */
    public static final String SEED = "rafthttp.seed";

    final RecentMessages messages = new RecentMessages();
    final long seed = Long.getLong(SEED, 1);
    volatile Optional<NodeControl> control = Optional.empty();

    private final List<String> names;
    private volatile Duration timeout = NemesisOptions.DEFAULT_TIMEOUT;

    RaftNetwork(List<String> names) {
        if (names.isEmpty() || Set.copyOf(names).size() < names.size()) {
            throw new IllegalArgumentException("invalid member list " + names + ": specify one or more unique names");
        }
        this.names = names;
    }

    abstract FaultTesting testing();

    final Nemesis nemesis() {
        return testing().nemesis();
    }

    /** Returns the name if it is that of a member, and throws otherwise. */
    final String known(String member) {
        if (!names.contains(member)) {
            throw new IllegalArgumentException("unknown member " + member + "; known members: " + names);
        }
        return member;
    }

    /** Returns the names of all members. */
    public List<String> members() {
        return names;
    }

    /** Returns the member's ID. */
    public abstract MemberId id(String member);

    /** Returns the IDs of all members, in the same order as {@link #members}. */
    public List<MemberId> ids() {
        return names.stream().map(this::id).toList();
    }

    /** Returns the cluster ID. */
    public abstract ClusterId cluster();

    /** Sets the timeout for each wait, and for the recovery from each step of the nemesis. The default is a minute. */
    public void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Injects faults in addition to the active ones. If several faults match a message, the one that was added first
     * applies.
     *
     * @throws IllegalArgumentException if a fault refers to an unknown member
     */
    public void make(Fault... faults) {
        List<FaultRule> rules =
                Stream.of(faults).map(fault -> fault.toRule(this::id)).toList();
        messages.clearTypes();
        testing().faults().add(seed, rules);
    }

    /** Drops all messages to and from a member. */
    public void isolate(String member) {
        make(Fault.drop().from(member), Fault.drop().to(member));
    }

    /** Clears all faults. Messages that are already delayed are still delivered. */
    public void heal() {
        messages.clearTypes();
        testing().faults().clear();
    }

    /**
     * Runs the nemesis, which aims faults at the leader and its followers, and heals the network after each step. Write
     * to the members meanwhile. Every available step is applied once in each of three rounds; {@link #SEED} determines
     * their order, but not their timing. All other faults are cleared. The seed, the path of the trace and each step
     * are printed to {@code System.err} as the run proceeds.
     *
     * @return a description of the steps
     * @throws AssertionError on a safety violation, an {@linkplain #expectStop unexpected stop}, if Raft does not
     *     recover from a step within the timeout, or if the run is inconclusive. The message has the evidence, the
     *     steps, the seed and the paths of a trace and a diagram
     */
    public String runNemesis() throws InterruptedException {
        return runNemesisRounds(NemesisOptions.DEFAULT_ROUNDS);
    }

    /** Like {@link #runNemesis()}, but with a number of rounds, from 1 to 500. */
    public String runNemesisRounds(int rounds) throws InterruptedException {
        return run(NemesisOptions.rounds(seed, availableSteps(), rounds, timeout));
    }

    /** Like {@link #runNemesis()}, but with a number of steps, from 1 to 10,000. */
    public String runNemesis(int steps) throws InterruptedException {
        return run(NemesisOptions.shuffled(seed, availableSteps(), steps, timeout));
    }

    /** Like {@link #runNemesis()}, but runs the named steps in order, such as {@code "isolated-leader"}. */
    public String runNemesis(String... steps) throws InterruptedException {
        return run(new NemesisOptions(seed, Stream.of(steps).map(Step::ofLabel).toList(), timeout));
    }

    private List<Step> availableSteps() {
        return nemesis().availableSteps(control.isPresent());
    }

    private String run(NemesisOptions options) throws InterruptedException {
        nemesis().reportProgressTo(System.err::println);
        Verdict verdict =
                nemesis().run(options, names.stream().collect(Collectors.toMap(this::id, name -> name)), control);
        if (Thread.interrupted()) {
            throw new InterruptedException(verdict.report());
        }
        return requirePass(verdict);
    }

    /** Announces that the test will stop a member's node once. Any other stop fails a run of the nemesis. */
    public void expectStop(String member) {
        nemesis().expectStop(id(member));
    }

    /** Turns off a safety property for the life of this network, so that a known bug does not hide others. */
    public void ignoreProperty(SafetyProperty property) {
        nemesis().ignore(property);
    }

    /** Returns why the absence of violations proves nothing, or empty if a message was checked. */
    static Optional<String> missingEvidence(SafetyReport safety) {
        String reason = safety.messages() == 0 ? "no message was observed" : "cannot interpret the members' messages";
        return safety.isInconclusive() ? Optional.of("not checked: " + reason) : Optional.empty();
    }

    static String requirePass(Verdict verdict) {
        if (verdict.outcome() != Verdict.Outcome.PASSED) {
            throw new AssertionError(verdict.report());
        }
        return verdict.report();
    }

    /**
     * Returns the leader of the highest observed term, waiting for one if necessary.
     *
     * @throws AssertionError if no leader is observed within the timeout
     */
    public String leader() {
        return leader("a leader", any -> true);
    }

    /**
     * Waits for a different member to become leader in a higher term, and returns its name.
     *
     * @throws AssertionError if no such leader is observed within the timeout
     */
    public String leaderOtherThan(String member) {
        long id = id(member).value();
        return leader("a leader other than " + member, sender -> sender != id);
    }

    private String leader(String description, LongPredicate condition) {
        long leader = awaitOrFail(
                        description, () -> messages.awaitLeader(message -> condition.test(message.getFrom()), timeout))
                .getFrom();
        return names.stream()
                .filter(name -> id(name).value() == leader)
                .findAny()
                .orElseThrow(() -> new AssertionError("leader " + new MemberId(leader) + " is not a member"));
    }

    /**
     * Waits for a message of the given type that was sent after the last change to the faults.
     *
     * @return the most recent such message
     * @throws AssertionError if no such message is observed within the timeout
     */
    public Message awaitMessage(MessageType type) {
        return awaitOrFail("a " + type, () -> messages.awaitType(type, timeout));
    }

    private interface MessageWait {
        Optional<Message> await() throws InterruptedException;
    }

    private Message awaitOrFail(String description, MessageWait waiting) {
        try {
            return waiting.await()
                    .orElseThrow(() -> new AssertionError(
                            "timed out after " + timeout.toSeconds() + " s waiting for " + description));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for " + description, e);
        }
    }

    /** Returns the results of the safety checks so far. */
    public SafetyReport safety() {
        return testing().safety().report();
    }
}
