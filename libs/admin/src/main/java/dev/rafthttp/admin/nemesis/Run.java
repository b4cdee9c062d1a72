package dev.rafthttp.admin.nemesis;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.nemesis.ClusterView.Campaign;
import dev.rafthttp.admin.nemesis.ClusterView.Leader;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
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
    private final BooleanSupplier hasViolation;
    private final Supplier<List<MemberId>> unreachable;
    private final Function<MemberId, String> names;
    private final List<String> log = new ArrayList<>();

    private long electionsBefore;
    private Duration electionTimeout = MIN_ELECTION_TIMEOUT;
    private SplittableRandom random = new SplittableRandom(0);
    private Step step = Step.ISOLATED_LEADER;

    /** The leader when it was first seen to be followed. Its last entry is the one that all must reach. */
    private @Nullable Leader target;

    /** The leader at the start of the step. */
    private @Nullable Leader initial;

    /** @param unreachable returns the members whose node is not running */
    Run(
            NemesisOptions options,
            FaultInjector faults,
            ClusterView view,
            BooleanSupplier hasViolation,
            Supplier<List<MemberId>> unreachable,
            Function<MemberId, String> names) {
        this.options = options;
        this.faults = faults;
        this.view = view;
        this.hasViolation = hasViolation;
        this.unreachable = unreachable;
        this.names = names;
    }

    /** Runs until all steps are done or one has failed. Returns why the cluster has not recovered, if that is so. */
    Optional<String> execute() throws InterruptedException {
        Random seeds = new Random(new SplittableRandom(options.seed()).nextLong());
        Queue<Step> upcoming = new ArrayDeque<>();
        try {
            Optional<String> problem = recover();
            electionsBefore = view.elections();
            while (log.size() < options.steps() && problem.isEmpty() && !hasViolation.getAsBoolean()) {
                if (upcoming.isEmpty()) {
                    // Use every step once before any is repeated.
                    List<Step> all = new ArrayList<>(List.of(Step.values()));
                    Collections.shuffle(all.subList(1, all.size()), seeds);
                    upcoming.addAll(all);
                }
                step = upcoming.remove();
                random = new SplittableRandom(seeds.nextLong());
                view.forgetActivity();
                step.apply(this);
                problem = recover();
            }
            return problem;
        } finally {
            heal();
        }
    }

    /** Returns the number of leaders that were elected since the first step began. */
    long elections() {
        return view.elections() - electionsBefore;
    }

    /** Returns one line for each step that has begun. */
    List<String> log() {
        return List.copyOf(log);
    }

    private void heal() {
        clear();
        release();
    }

    private Optional<String> recover() throws InterruptedException {
        heal();
        Optional<String> problem = awaitCaughtUp(options.timeout());
        if (problem.isEmpty() && !log.isEmpty() && !hasViolation.getAsBoolean()) {
            log.add(log.remove(log.size() - 1) + "; then " + names.apply(currentLeader()) + " leads term "
                    + currentTerm());
        }
        return problem;
    }

    /** Waits until a leader has committed its entries, and all its running followers have them. */
    void awaitCaughtUp(double electionTimeouts) throws InterruptedException {
        Leader before = initial;
        awaitCaughtUp(time(electionTimeouts));
        initial = before;
    }

    private Optional<String> awaitCaughtUp(Duration limit) throws InterruptedException {
        view.forgetActivity();
        target = null;
        return await(() -> whyNotCaughtUp().isEmpty(), limit) ? Optional.empty() : whyNotCaughtUp();
    }

    private Optional<String> whyNotCaughtUp() {
        Leader leader = view.leader().orElse(null);
        if (leader == null) {
            return Optional.of("no leader has been elected");
        }
        if (leader.responding().isEmpty()) {
            return Optional.of("no member responds to " + describe(leader) + ", and no other has been elected");
        }
        target = target != null && target.isSameAs(leader) ? target : leader;
        long index = target.lastIndex();
        List<MemberId> stopped = unreachable.get();
        for (MemberId follower : leader.matched().keySet()) {
            long matched = leader.matched().getOrDefault(follower, 0L);
            if (!stopped.contains(follower) && !leader.responding().contains(follower)) {
                return Optional.of(names.apply(follower) + " does not follow " + describe(leader));
            }
            if (!stopped.contains(follower) && matched < index) {
                return Optional.of(names.apply(follower) + " has acknowledged entry " + matched + ", but not entry "
                        + index + " of " + describe(leader));
            }
        }
        if (leader.commit() < index) {
            return Optional.of(
                    describe(leader) + " has committed entry " + leader.commit() + ", but not entry " + index);
        }
        initial = leader;
        return Optional.empty();
    }

    private String describe(Leader leader) {
        return "leader " + names.apply(leader.id()) + " (term " + leader.term() + ")";
    }

    // Operations for the steps.

    /** Describes the step. Call once, before its first rule. */
    void note(String format, MemberId... members) {
        log.add(step.label() + ": "
                + format.formatted(Stream.of(members).map(names).toArray()));
    }

    SplittableRandom random() {
        return random;
    }

    /** Returns the leader at the start of the step. */
    MemberId leader() {
        return Objects.requireNonNull(initial).id();
    }

    /** Returns the members that followed it, in ID order. There is at least one. */
    List<MemberId> followers() {
        return Objects.requireNonNull(initial).responding().stream().sorted().toList();
    }

    List<MemberId> members() {
        return Stream.concat(Stream.of(leader()), followers().stream()).toList();
    }

    MemberId anyFollower() {
        return followers().get(random.nextInt(followers().size()));
    }

    MemberId currentLeader() {
        return view.leader().map(Leader::id).orElseGet(this::leader);
    }

    long currentTerm() {
        return view.leader().map(Leader::term).orElse(0L);
    }

    boolean hasNewLeader() {
        return !currentLeader().equals(leader());
    }

    /** Returns whether the current leader has committed an entry of its own term. */
    boolean hasCommitted() {
        return view.leader()
                .filter(leader -> leader.firstIndex() > 0 && leader.commit() >= leader.firstIndex())
                .isPresent();
    }

    /** Returns the campaigns since the start of the step, or since the last change of the rules or release. */
    List<Campaign> campaignsOf(List<MemberId> members) {
        return view.campaignsOf(members);
    }

    /** Adds rules. Those that were added earlier take precedence. */
    void add(Rule... rules) {
        JsonArray list = new JsonArray();
        Stream.of(rules).forEach(rule -> list.add(rule.json()));
        JsonObject plan = new JsonObject();
        plan.addProperty("seed", options.seed());
        plan.add("rules", list);
        faults.add(plan, name -> Optional.empty());
        view.forgetActivity();
    }

    void isolate(MemberId member) {
        add(Rule.drop().from(member), Rule.drop().to(member));
    }

    /** Removes all rules. Held messages remain held. */
    void clear() {
        faults.clear();
    }

    /** Sends the held messages. */
    void release() {
        view.forgetActivity();
        faults.releaseDelayed();
    }

    /** Measures how long the followers of a leader that has just been isolated wait before they campaign. */
    void measureElectionTimeout() throws InterruptedException {
        long start = System.nanoTime();
        if (await(() -> !campaignsOf(followers()).isEmpty(), options.timeout())) {
            electionTimeout =
                    Collections.max(List.of(Duration.ofNanos(System.nanoTime() - start), MIN_ELECTION_TIMEOUT));
        }
    }

    /** Returns a multiple of the election timeout, but at most the run's timeout. */
    Duration time(double electionTimeouts) {
        return Collections.min(
                List.of(Duration.ofNanos((long) (electionTimeout.toNanos() * electionTimeouts)), options.timeout()));
    }

    /** Waits for a leader that satisfies the condition, and to which a follower has responded. */
    void awaitLeader(Predicate<MemberId> condition, double electionTimeouts) throws InterruptedException {
        await(
                () -> view.leader()
                        .filter(leader -> condition.test(leader.id())
                                && !leader.responding().isEmpty())
                        .isPresent(),
                electionTimeouts);
    }

    void pause(double electionTimeouts) throws InterruptedException {
        await(() -> false, electionTimeouts);
    }

    void await(BooleanSupplier condition, double electionTimeouts) throws InterruptedException {
        await(condition, time(electionTimeouts));
    }

    /** Returns false on timeout. After a violation, all waits end at once. */
    private boolean await(BooleanSupplier condition, Duration limit) throws InterruptedException {
        long deadline = System.nanoTime() + limit.toNanos();
        while (!condition.getAsBoolean() && !hasViolation.getAsBoolean()) {
            if (System.nanoTime() - deadline >= 0) {
                return false;
            }
            Thread.sleep(POLL_MILLIS);
        }
        return true;
    }
}
