package dev.rafthttp.nemesis.run;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.faults.FaultInjector;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.nemesis.run.ClusterView.Campaign;
import dev.rafthttp.nemesis.run.ClusterView.Leader;
import dev.rafthttp.nemesis.run.Nodes.Restart;
import dev.rafthttp.nemesis.run.Recovery.Obstacle;
import dev.rafthttp.nemesis.run.Verdict.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of the nemesis: applies the steps, and provides the operations that they use. Confined to one thread. */
final class Run {
    private static final long POLL_MILLIS = 2;

    /** A floor for the measured election timeout, in case a follower was about to campaign anyway. */
    private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(50);

    private final NemesisOptions options;
    private final FaultInjector faults;
    private final ClusterView view;
    private final Nodes nodes;
    private final Roster roster;
    private final AppliedReports applied;
    private final RunClock clock;
    private final Supervisor supervisor;
    private final List<String> log = new ArrayList<>();

    private long electionsBefore;
    private long commitsBefore;
    private Duration electionTimeout = MIN_ELECTION_TIMEOUT;
    private SplittableRandom random = new SplittableRandom(0);
    private Step step = Step.ISOLATED_LEADER;
    private boolean hasMissedGoal;
    private int missedGoals;
    private long recoveryStartNanos;

    /** The leader at the start of the step. */
    private @Nullable Leader initial;

    /** The other members of its group at that time, including stopped ones. */
    private List<MemberId> peers = List.of();

    /** The members that have been killed, and not yet started. */
    private List<MemberId> down = List.of();

    /** The owner of a run. */
    interface Supervisor {
        /** Throws if the run must end now. */
        void check() throws RunFailure;

        void stepBegan(String description);

        void healed();

        /** Passes a message to its recipient's current node. */
        void deliver(RoutedMessage routed);

        /** Has the test kill or start nodes. */
        void control(NodeControl.Action action, List<String> members) throws RunFailure;
    }

    Run(
            NemesisOptions options,
            FaultInjector faults,
            ClusterView view,
            Nodes nodes,
            Roster roster,
            AppliedReports applied,
            RunClock clock,
            Supervisor supervisor) {
        this.options = options;
        this.faults = faults;
        this.view = view;
        this.nodes = nodes;
        this.roster = roster;
        this.applied = applied;
        this.clock = clock;
        this.supervisor = supervisor;
    }

    /** Applies all steps, and returns normally if the cluster has passed. Leaves no fault rules. */
    void execute() throws RunFailure {
        SplittableRandom seeds = new SplittableRandom(options.seed());
        try {
            recover("before any fault");
            if (options.steps().get(0) != Step.ISOLATED_LEADER) {
                supervisor.stepBegan("drop all messages until a member campaigns, to measure the election timeout");
                setRules(FaultRule.of(FaultAction.DROP));
                measureElectionTimeout();
                recover("after measuring the election timeout");
            }
            electionsBefore = view.elections();
            commitsBefore = view.commits();
            for (Step next : options.steps()) {
                apply(next, seeds.split());
            }
            requireApplied();
        } finally {
            heal();
            startKilledNodes();
        }
        if (missedGoals == options.steps().size()) {
            throw RunFailure.inconclusive("no step reached its goal");
        }
    }

    /** Starts the nodes that are down because the run failed between a kill and a start. */
    private void startKilledNodes() {
        nodes.endRestarts();
        if (!down.isEmpty()) {
            try {
                supervisor.control(NodeControl.Action.START, namesOf(down));
            } catch (RunFailure e) {
                amend("; " + String.join(", ", namesOf(down)) + " not started again (" + e.getMessage() + ")");
            }
        }
    }

    private List<String> namesOf(List<MemberId> members) {
        return members.stream().map(roster::name).toList();
    }

    private void apply(Step next, SplittableRandom choices) throws RunFailure {
        step = next;
        random = choices;
        hasMissedGoal = false;
        long misnumberedBefore = view.misnumberedAppends();
        step.apply(this);
        missedGoals += hasMissedGoal ? 1 : 0;
        recover("after step " + log.size());
        if (view.misnumberedAppends() > misnumberedBefore) {
            throw RunFailure.inconclusive("the checker cannot read some of the entries; " + Recovery.ENTRY_RULE);
        }
        amend("; then " + roster.name(leader()) + " leads term " + initial().term());
    }

    /** Returns the number of leaders that were elected since the first step began. */
    long elections() {
        return view.elections() - electionsBefore;
    }

    /** Returns the number of entries that were committed since the first step began. */
    long commits() {
        return view.commits() - commitsBefore;
    }

    /** Returns the number of steps that did not reach their goal. */
    int missedGoals() {
        return missedGoals;
    }

    /** Returns one line for each step that has begun. */
    List<String> log() {
        return List.copyOf(log);
    }

    private void amend(String text) {
        log.add(log.remove(log.size() - 1) + text);
    }

    private void heal() {
        setRules();
        view.capture(any -> false);
        supervisor.healed();
        release();
    }

    private void recover(String when) throws RunFailure {
        applied.begin(view.leader().map(Leader::lastIndex).orElse(0L));
        recoveryStartNanos = clock.nanoTime();
        heal();
        Recovery recovery = new Recovery(view, roster);
        require(when, recoveryStartNanos, () -> {
            initial = view.leader().orElse(null);
            return recovery.obstacle(initial);
        });
        peers = roster.peersOf(initial());
    }

    /** Fails the run if a voter acknowledges new entries that others apply, and itself reports nothing. */
    private void requireApplied() throws RunFailure {
        List<MemberId> voters = members().stream().filter(roster::isVoter).toList();
        Supplier<List<MemberId>> silent = () -> voters.stream()
                .filter(member -> roster.isRequired(member) && !applied.hasReported(member))
                .toList();
        BooleanSupplier isDone = () -> !applied.areRequired() || silent.get().isEmpty();
        if (await(isDone, 2)) {
            return;
        }
        supervisor.stepBegan("wait for " + String.join(", ", namesOf(silent.get())) + " to report an applied entry");
        await(isDone, options.timeout().minusNanos(clock.nanoTime() - recoveryStartNanos));
        AppliedReports.Report other =
                applied.firstNew().filter(any -> applied.areRequired()).orElse(null);
        for (MemberId member : silent.get()) {
            if (other != null && currentLeader().has(member, other.index())) {
                String problem = roster.name(member) + " has entry " + other.index() + ", which "
                        + roster.name(other.member()) + " has applied, but has reported no applied entry within "
                        + options.timeout().toMillis() + " ms";
                throw applied.isIncomplete()
                        ? RunFailure.inconclusive(problem + "; however, the test has lost some reports")
                        : new RunFailure(
                                Outcome.NO_RECOVERY,
                                "no recovery: " + problem + "; if that is intended, ignore the property "
                                        + AppliedReports.PROPERTY);
            }
        }
        if (other == null && !isDone.getAsBoolean()) {
            // This is no failure, because a test may report only some entries.
            amend("; no member reported a new entry as applied, so " + AppliedReports.PROPERTY + " was not checked");
        }
    }

    /** Waits until there is no obstacle, and fails the run if one remains for the run's timeout. */
    private void require(String when, long startNanos, Supplier<Optional<Obstacle>> check) throws RunFailure {
        long electedBefore = view.elections();
        Duration left = options.timeout().minusNanos(clock.nanoTime() - startNanos);
        Optional<Obstacle> obstacle = await(() -> check.get().isEmpty(), left) ? Optional.empty() : check.get();
        if (obstacle.isPresent()) {
            long elected = view.elections() - electedBefore;
            String summary = "within " + options.timeout().toMillis() + " ms, " + when + ": "
                    + obstacle.get().description()
                    + (elected > 1 ? "; " + elected + " leaders were elected meanwhile" : "")
                    + roster.stoppedByTest().stream()
                            .map(name -> "; the test has stopped " + name)
                            .collect(Collectors.joining());
            throw obstacle.get().isInconclusive()
                    ? RunFailure.inconclusive("no evidence of progress " + summary)
                    : new RunFailure(Outcome.NO_RECOVERY, "no recovery " + summary);
        }
    }

    private Leader initial() {
        return Objects.requireNonNull(initial);
    }

    // Operations for the steps.

    /** Describes the step. Call once, before its first rule. */
    void note(String format, MemberId... members) {
        String line = step.label() + ": "
                + format.formatted(Stream.of(members).map(roster::name).toArray());
        log.add(line);
        supervisor.stepBegan(log.size() + ". " + line);
    }

    /** Marks the step in the report unless it has reached a goal. Only the first missed goal of a step is shown. */
    void goal(boolean isReached, String otherwise) {
        if (!isReached && !hasMissedGoal) {
            hasMissedGoal = true;
            amend(" [goal not reached: " + otherwise + "]");
        }
    }

    SplittableRandom random() {
        return random;
    }

    /** Returns the leader at the start of the step. */
    MemberId leader() {
        return initial().id();
    }

    /** Returns the members that followed it, in ID order. There is at least one. */
    List<MemberId> followers() {
        return initial().following().stream().sorted().toList();
    }

    List<MemberId> members() {
        return Stream.concat(Stream.of(leader()), followers().stream()).toList();
    }

    /** Returns the followers that are known to vote, or all of them if none is. */
    List<MemberId> voters() {
        List<MemberId> voters = followers().stream().filter(roster::isVoter).toList();
        return voters.isEmpty() ? followers() : voters;
    }

    /** Returns one of the {@link #voters}. */
    MemberId anyFollower() {
        return voters().get(random.nextInt(voters().size()));
    }

    /** Returns as few followers as form a majority with the leader. */
    List<MemberId> smallestMajority() {
        List<MemberId> voters = new ArrayList<>(voters());
        Collections.rotate(voters, random.nextInt(voters.size()));
        return voters.subList(0, followersForMajority());
    }

    int followersForMajority() {
        long stopped = peers.stream()
                .filter(member -> !followers().contains(member))
                .filter(roster::mayBeVoter)
                .count();
        return (int) Math.min(voters().size(), (voters().size() + stopped + 1) / 2);
    }

    /** Returns the members without the given ones. */
    List<MemberId> others(MemberId... excluded) {
        return members().stream()
                .filter(member -> !List.of(excluded).contains(member))
                .toList();
    }

    Leader currentLeader() {
        return view.leader().orElseGet(this::initial);
    }

    boolean hasNewLeader() {
        return !currentLeader().id().equals(leader());
    }

    /** Returns whether the current leader has sent entries that a member has not acknowledged. */
    boolean isBehind(MemberId member) {
        Leader leader = currentLeader();
        return leader.matched().getOrDefault(member, 0L) < leader.lastIndex();
    }

    /** Returns the campaigns since the last change of the rules or release. */
    List<Campaign> campaignsOf(List<MemberId> members) {
        return view.campaignsOf(members);
    }

    /** Replaces all rules at once. Earlier rules take precedence. Held messages remain held. */
    void setRules(FaultRule... rules) {
        faults.replace(options.seed(), List.of(rules));
        view.forgetActivity();
    }

    void setRules(List<FaultRule> rules) {
        setRules(rules.toArray(FaultRule[]::new));
    }

    /** Replaces all rules with those that isolate a member, followed by the given ones. */
    void isolate(MemberId member, FaultRule... others) {
        FaultRule drop = FaultRule.of(FaultAction.DROP);
        setRules(Stream.concat(Stream.of(drop.from(member), drop.to(member)), Stream.of(others))
                .toArray(FaultRule[]::new));
    }

    /** Sends the held messages. */
    void release() {
        view.forgetActivity();
        faults.releaseDelayed();
    }

    /** Starts collecting the messages that satisfy a condition, instead of those collected so far. */
    void capture(Predicate<RoutedMessage> condition) {
        view.capture(condition);
    }

    /** Returns the latest collected messages, oldest first. They include those that a rule has dropped. */
    List<RoutedMessage> captured() {
        return view.captured();
    }

    /** Waits for the next message that satisfies a condition. Returns empty on timeout. */
    Optional<RoutedMessage> awaitMessage(Predicate<RoutedMessage> condition, double electionTimeouts)
            throws RunFailure {
        capture(condition);
        await(() -> !captured().isEmpty(), electionTimeouts);
        Optional<RoutedMessage> first = captured().stream().findFirst();
        capture(any -> false);
        return first;
    }

    /** Delivers a message despite the rules, even if its recipient has restarted since, as a retried call would be. */
    void deliver(RoutedMessage routed) {
        supervisor.deliver(routed);
    }

    /** Kills nodes, and waits until their sessions have ended. Leaves out those that the test has stopped. */
    void kill(List<MemberId> members) throws RunFailure {
        // A node that has crashed must fail the run, and not be started again.
        await(() -> members.stream().filter(roster::isRequired).allMatch(roster::isRunning), options.timeout());
        List<MemberId> running = members.stream().filter(roster::isRunning).toList();
        running.forEach(member -> nodes.setRestart(member, Restart.KILLING));
        supervisor.control(NodeControl.Action.KILL, namesOf(running));
        down = running;
        if (!await(() -> running.stream().noneMatch(roster::isRunning), options.timeout())) {
            down = running.stream().filter(member -> !roster.isRunning(member)).toList();
            throw RunFailure.inconclusive(
                    "a session is still open " + options.timeout().toMillis()
                            + " ms after the test killed " + String.join(", ", namesOf(running))
                            + "; killing a node must also close its client");
        }
    }

    /** Starts the killed nodes, and waits until they have connected. */
    void start() throws RunFailure {
        List<MemberId> starting = down;
        down = List.of();
        starting.forEach(member -> nodes.setRestart(member, Restart.STARTING));
        view.forgetActivity();
        supervisor.control(NodeControl.Action.START, namesOf(starting));
        if (!await(() -> nodes.starting().isEmpty(), options.timeout())) {
            throw new RunFailure(
                    Outcome.NODE_STOPPED,
                    "node " + roster.name(nodes.starting().stream().findFirst().orElse(starting.get(0)))
                            + " did not connect within " + options.timeout().toMillis() + " ms of its restart");
        }
    }

    /** Waits until each member has campaigned since the last change of the rules. Returns false on timeout. */
    boolean awaitCampaigns(List<MemberId> members, double electionTimeouts) throws RunFailure {
        return await(() -> campaignsOf(members).size() == members.size(), electionTimeouts);
    }

    /**
     * Requires the followers of a leader that has just been isolated to elect another and commit, if they are a
     * majority. Also measures the election timeout.
     *
     * @return false if they are not a majority
     */
    boolean requireFailover() throws RunFailure {
        long start = clock.nanoTime();
        measureElectionTimeout();
        Recovery recovery = new Recovery(view, roster);
        require(
                "while " + roster.describe(initial()) + " is isolated",
                start,
                () -> recovery.obstacleToFailover(initial()).filter(any -> hasMajorityWithoutLeader()));
        return hasMajorityWithoutLeader();
    }

    private boolean hasMajorityWithoutLeader() {
        // Assume the worst of the members that have not voted: those that run are learners, and the others are voters.
        long running = peers.stream()
                .filter(roster::isRequired)
                .filter(roster::isVoter)
                .count();
        long stopped = peers.stream()
                .filter(member -> !roster.isRequired(member))
                .filter(roster::mayBeVoter)
                .count();
        return running > (running + stopped + 1) / 2;
    }

    /** Measures how long followers that have just lost their leader wait before they campaign. */
    private void measureElectionTimeout() throws RunFailure {
        long start = clock.nanoTime();
        if (await(() -> !campaignsOf(followers()).isEmpty() || hasNewLeader(), options.timeout())) {
            electionTimeout =
                    Collections.max(List.of(Duration.ofNanos(clock.nanoTime() - start), MIN_ELECTION_TIMEOUT));
        }
    }

    /** Returns a multiple of the election timeout, but at most the run's timeout. */
    Duration time(double electionTimeouts) {
        return Collections.min(
                List.of(Duration.ofNanos((long) (electionTimeout.toNanos() * electionTimeouts)), options.timeout()));
    }

    /** Waits until all members have a new entry, without failing the run if they do not. */
    void awaitRecovery(double electionTimeouts) throws RunFailure {
        Recovery recovery = new Recovery(view, roster);
        await(() -> recovery.obstacle(currentLeader()).isEmpty(), electionTimeouts);
    }

    /** Waits for a leader that satisfies the condition, and that a member follows. Returns false on timeout. */
    boolean awaitLeader(Predicate<Leader> condition, double electionTimeouts) throws RunFailure {
        return await(
                () -> view.leader()
                        .filter(leader -> !leader.following().isEmpty())
                        .filter(condition)
                        .isPresent(),
                electionTimeouts);
    }

    /** Waits until another member than at the start of the step leads. Returns false on timeout. */
    boolean awaitNewLeader(double electionTimeouts) throws RunFailure {
        return awaitLeader(leader -> !leader.id().equals(leader()), electionTimeouts);
    }

    void pause(double electionTimeouts) throws RunFailure {
        await(() -> false, electionTimeouts);
    }

    /** Returns false on timeout. */
    boolean await(BooleanSupplier condition, double electionTimeouts) throws RunFailure {
        return await(condition, time(electionTimeouts));
    }

    private boolean await(BooleanSupplier condition, Duration limit) throws RunFailure {
        long deadline = clock.nanoTime() + limit.toNanos();
        while (true) {
            supervisor.check();
            checkNodes();
            if (condition.getAsBoolean()) {
                return true;
            }
            if (clock.nanoTime() - deadline >= 0) {
                return false;
            }
            try {
                clock.sleep(POLL_MILLIS);
            } catch (InterruptedException e) {
                // The supervisor ends the run.
                Thread.currentThread().interrupt();
            }
        }
    }

    private void checkNodes() throws RunFailure {
        Optional<MemberId> crashed = roster.crashed(clock.nanoTime());
        if (crashed.isPresent()) {
            throw new RunFailure(
                    Outcome.NODE_STOPPED,
                    "node " + roster.name(crashed.get())
                            + " stopped and did not reconnect; if the test stops it on purpose,"
                            + " announce that with the helper's method for an expected stop");
        }
    }
}
