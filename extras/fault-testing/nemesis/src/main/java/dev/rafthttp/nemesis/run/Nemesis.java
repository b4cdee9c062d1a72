package dev.rafthttp.nemesis.run;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.nemesis.faults.FaultInjector;
import dev.rafthttp.nemesis.run.Verdict.Outcome;
import dev.rafthttp.nemesis.safety.SafetyWatch;
import dev.rafthttp.nemesis.trace.MemberNames;
import dev.rafthttp.nemesis.trace.TraceRecord.Applied;
import dev.rafthttp.nemesis.trace.TraceRecord.Connected;
import dev.rafthttp.nemesis.trace.TraceRecord.Membership;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.safety.HistoryChecker;
import dev.rafthttp.safety.HistoryChecker.Start;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyViolation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies Raft-aware faults to a cluster whose messages all pass through this process, and explains the result. A run
 * replaces the fault rules, and leaves none. Thread-safe; there is one run at a time.
 */
public final class Nemesis {
    private static final Logger LOG = LoggerFactory.getLogger(Nemesis.class);

    private final FaultInjector faults;
    private final SafetyWatch safety;
    private final Roster.Membership membership;
    private final RunClock clock;
    private final Path traceDirectory;
    private final ClusterView view;
    private final Nodes nodes = new Nodes();
    private final Findings findings = new Findings();
    private final AppliedReports reports = new AppliedReports();
    private final Trace trace = new Trace();
    private final Recorder recorder;

    /** Held during a run, until its trace is written. */
    private final Lock running = new ReentrantLock();

    private volatile Consumer<String> progress = LOG::info;
    private volatile boolean isFinishing;

    /** Passes a message to the current node of its recipient. Present only in a test cluster. */
    private volatile Optional<Consumer<RoutedMessage>> delivery = Optional.empty();

    /** Empty in a relay. */
    private volatile Set<MemberId> testClusterMembers = Set.of();

    // The seed and the steps of the last run. Guarded by the lock.
    private Optional<Long> seed = Optional.empty();
    private List<String> steps = List.of();

    public Nemesis(FaultInjector faults, SafetyWatch safety, RaftObserver raft) {
        this(
                faults,
                safety,
                new Roster.Membership(raft::peersOf, raft::isVoter),
                RunClock.SYSTEM,
                Path.of(System.getProperty("java.io.tmpdir")));
    }

    Nemesis(
            FaultInjector faults,
            SafetyWatch safety,
            Roster.Membership membership,
            RunClock clock,
            Path traceDirectory) {
        this.faults = faults;
        this.safety = safety;
        this.membership = membership;
        this.clock = clock;
        this.traceDirectory = traceDirectory.toAbsolutePath();
        this.view = new ClusterView(clock);
        this.recorder = new Recorder(trace, safety, findings);
        safety.setListener(new CheckerEvents());
        faults.onFault(recorder::recordFault);
    }

    /** Starts keeping messages for the trace, which otherwise begins with the first run. */
    public void startTrace() {
        recorder.start();
    }

    /**
     * Checks the history of a test cluster's members, and enables the steps that need one. From now on, every message
     * must be {@linkplain #observe observed} before it can arrive, and every {@linkplain #delivered delivery} too.
     *
     * @param delivery passes a message to whichever node its recipient has now, past the fault rules
     */
    public void enableHistory(Set<MemberId> members, Consumer<RoutedMessage> delivery) {
        this.delivery = Optional.of(delivery);
        testClusterMembers = Set.copyOf(members);
        safety.enableHistory(members);
        startTrace();
    }

    /**
     * Sets the output for each run's seed, trace path and steps, which must survive a crash. The default is the log.
     */
    public void reportProgressTo(Consumer<String> lines) {
        progress = lines;
    }

    /** Observes a message, and passes it to the safety checker. Does not block. */
    public void observe(RoutedMessage routed) {
        view.observe(routed);
        recorder.record(new Sent(System.currentTimeMillis(), routed, Optional.empty()));
    }

    /** Records whether a member's node is connected. Does not block. */
    public void setRunning(MemberId member, boolean isRunning) {
        Optional<Start> start = nodes.setRunning(member, isRunning);
        if (start.isPresent() && delivery.isPresent()) {
            recorder.record(new Connected(System.currentTimeMillis(), member, start.get()));
        }
    }

    /** Records a message that is about to be passed to its recipient's node. Does not block. */
    public void delivered(RoutedMessage routed) {
        recorder.recordDelivery(routed);
    }

    /** Records the membership that a member's node has stated. Does not block. */
    public void statedMembership(MemberId member, Set<MemberId> voters, Set<MemberId> learners) {
        recorder.record(new Membership(System.currentTimeMillis(), member, Set.copyOf(voters), Set.copyOf(learners)));
    }

    /**
     * Checks what a member's node has applied; see {@link HistoryChecker#applied}. Does not block.
     *
     * @throws IllegalArgumentException if the digest is invalid, or this is not a test cluster
     */
    public void applied(MemberId member, long index, String digest) {
        if (delivery.isEmpty()) {
            throw new IllegalArgumentException("cannot check applied entries in a relay; use test-cluster");
        }
        recorder.record(new Applied(System.currentTimeMillis(), member, index, digest));
        reports.add(member, index);
    }

    /** Records that the test has lost a report of an applied entry, so that a member's silence proves nothing. */
    public void lostApplied() {
        reports.markIncomplete();
    }

    /** Returns the steps that this process can apply, with or without a way to restart nodes. */
    public List<Step> availableSteps(boolean canRestart) {
        return Stream.of(Step.values())
                .filter(step -> unmetNeed(step, canRestart).isEmpty())
                .toList();
    }

    private Optional<String> unmetNeed(Step step, boolean canRestart) {
        if (step.needs() != Step.Needs.NETWORK && delivery.isEmpty()) {
            return Optional.of("a test cluster, not a relay");
        }
        if (step.needs() == Step.Needs.RESTARTS && !canRestart) {
            return Optional.of("functions to kill and start a node");
        }
        long voters = testClusterMembers.stream().filter(membership.isVoter()).count();
        if (step.needs() == Step.Needs.FIVE_VOTERS && voters < LateAcknowledgement.MIN_VOTERS) {
            return Optional.of(LateAcknowledgement.MIN_VOTERS + " voters, but the cluster has " + voters);
        }
        return Optional.empty();
    }

    /** Announces one stop of a node: the next one, or the current one if it is not running. Others fail a run. */
    public void expectStop(MemberId member) {
        nodes.expectStop(member);
    }

    /** Turns off a property, so that its past and future violations fail neither a run nor the test. */
    public void ignore(SafetyProperty property) {
        findings.ignore(property);
    }

    /**
     * Turns off a safety property, or the rule that every voter applies entries.
     *
     * @throws IllegalArgumentException if no property has this label
     */
    public void ignore(String label) {
        if (validProperty(label).equals(AppliedReports.PROPERTY)) {
            reports.ignore();
        } else {
            ignore(SafetyProperty.ofLabel(label));
        }
    }

    static String validProperty(String label) {
        List<String> labels = Stream.concat(
                        Stream.of(SafetyProperty.values()).map(SafetyProperty::label),
                        Stream.of(AppliedReports.PROPERTY))
                .toList();
        if (!labels.contains(label)) {
            throw new IllegalArgumentException(
                    "unknown property " + label + " (supported: " + String.join(", ", labels) + ")");
        }
        return label;
    }

    /** Returns the properties that are turned off. */
    public Set<SafetyProperty> ignored() {
        return findings.ignored();
    }

    /**
     * Runs the steps on this thread. Stops at the first violation, including one from before the run. An interrupt
     * cancels the run, which is then inconclusive, and the flag remains set.
     *
     * @param names the members' names
     * @param control the test's way to restart nodes, if it has one
     * @throws IllegalArgumentException if a step is not {@linkplain #availableSteps available}
     * @throws IllegalStateException if another run is in progress
     */
    public Verdict run(NemesisOptions options, Map<MemberId, String> names, Optional<NodeControl> control) {
        for (Step step : options.steps()) {
            Optional<String> need = unmetNeed(step, control.isPresent());
            if (need.isPresent()) {
                throw new IllegalArgumentException("cannot run step " + step.label() + ": it needs " + need.get());
            }
        }
        if (!running.tryLock()) {
            throw new IllegalStateException("the nemesis is already running");
        }
        try {
            Path file = newTraceFile();
            progress.accept("nemesis: seed " + options.seed() + "; unless the run passes, its trace will be " + file);
            startTrace();
            Verdict verdict = execute(options, names, control, file);
            if (isCanceled()) {
                // The caller may have died, so nobody else would show the report.
                progress.accept("nemesis: " + verdict.report());
            }
            return verdict;
        } finally {
            running.unlock();
        }
    }

    private Verdict execute(
            NemesisOptions options, Map<MemberId, String> names, Optional<NodeControl> control, Path file) {
        Roster roster = new Roster(view, nodes, membership, names, options.timeout());
        Supervisor supervisor = new Supervisor(names, control);
        Run run = new Run(options, faults, view, nodes, roster, reports, clock, supervisor);
        long checkedBefore = checkedSince(0);
        seed = Optional.of(options.seed());
        try {
            run.execute();
            supervisor.check();
        } catch (RunFailure failure) {
            steps = run.log();
            return failed(failure, supervisor.violation, names, file);
        }
        steps = run.log();
        String summary =
                "passed: " + LogText.count(run.elections(), "election") + ", " + LogText.count(run.commits(), "commit")
                        + ", " + LogText.count(checkedSince(checkedBefore), "message") + " checked"
                        + (run.missedGoals() == 0 ? "" : ", " + LogText.count(run.missedGoals(), "goal") + " missed")
                        + roster.remarks().stream().map(", "::concat).collect(Collectors.joining());
        return new Verdict(Outcome.PASSED, report(summary), seed, steps, Optional.empty());
    }

    /**
     * Returns the verdict at the end of a test: a violation that has not been reported, or else a pass. First cancels a
     * run in progress, and waits until its trace is written.
     */
    public Verdict finish(Map<MemberId, String> names) {
        isFinishing = true;
        running.lock();
        try {
            Optional<SafetyViolation> unreported = findings.first().filter(findings::markReported);
            return unreported
                    .map(violation -> failed(failureOf(violation, names), unreported, names, newTraceFile()))
                    .orElseGet(() -> new Verdict(
                            Outcome.PASSED, "no new violation", Optional.empty(), List.of(), Optional.empty()));
        } finally {
            isFinishing = false;
            running.unlock();
        }
    }

    private long checkedSince(long earlierCount) {
        long count = safety.report().checked();
        // A reset of the checker restarts its count.
        return count < earlierCount ? count : count - earlierCount;
    }

    /** Returns whether the run on this thread has to end. */
    boolean isCanceled() {
        return isFinishing || Thread.currentThread().isInterrupted();
    }

    private Path newTraceFile() {
        return traceDirectory.resolve(
                "rafthttp-trace-" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits()) + ".jsonl");
    }

    private static RunFailure failureOf(SafetyViolation violation, Map<MemberId, String> names) {
        return new RunFailure(Outcome.VIOLATION, new MemberNames(names).describe(violation));
    }

    private Verdict failed(
            RunFailure failure, Optional<SafetyViolation> violation, Map<MemberId, String> names, Path file) {
        String report = report(String.valueOf(failure.getMessage()));
        try {
            progress.accept("nemesis: writing the trace and its diagram");
            Path diagram = trace.write(file, names, report, violation, delivery.isPresent());
            return new Verdict(
                    failure.outcome(),
                    report + "\ntrace: " + file + "\ndiagram: " + diagram,
                    seed,
                    steps,
                    Optional.of(file.toString()));
        } catch (IOException e) {
            return new Verdict(
                    failure.outcome(),
                    report + "\ncannot write the trace: " + Failures.brief(e),
                    seed,
                    steps,
                    Optional.empty());
        }
    }

    private String report(String summary) {
        StringBuilder report = new StringBuilder(summary);
        ignored().forEach(property -> report.append("\nignored: ").append(property.label()));
        if (reports.isIgnored()) {
            report.append("\nignored: " + AppliedReports.PROPERTY);
        }
        seed.ifPresent(number -> report.append("\nsteps with seed " + number + ":" + (steps.isEmpty() ? " none" : "")));
        for (int i = 0; i < steps.size(); i++) {
            report.append("\n  ").append(i + 1).append(". ").append(steps.get(i));
        }
        safety.historyReport().ifPresent(history -> report.append('\n').append(history.coverage()));
        return report.toString();
    }

    private final class Supervisor implements Run.Supervisor {
        private final Map<MemberId, String> names;
        private final Optional<NodeControl> control;
        private Optional<SafetyViolation> violation = Optional.empty();

        Supervisor(Map<MemberId, String> names, Optional<NodeControl> control) {
            this.names = names;
            this.control = control;
        }

        @Override
        public void deliver(RoutedMessage routed) {
            recorder.recordRepeat(routed);
            delivery.orElseThrow().accept(routed);
        }

        @Override
        public void control(NodeControl.Action action, List<String> members) throws RunFailure {
            checkCanceled();
            try {
                control.orElseThrow().perform(action, members);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                checkCanceled();
            } catch (Error e) {
                // Let a failed assertion reach the test framework with its stack trace.
                throw e;
            } catch (Throwable e) {
                String cause = e instanceof RemoteRun.CommandFailure ? e.getMessage() : Failures.brief(e);
                String problem = " " + String.join(", ", members) + ": " + cause;
                throw action == NodeControl.Action.KILL
                        ? RunFailure.inconclusive("the test failed to kill" + problem)
                        : new RunFailure(Outcome.NODE_STOPPED, "the test failed to start" + problem);
            }
        }

        @Override
        public void check() throws RunFailure {
            violation = findings.first();
            if (violation.isPresent()) {
                findings.markReported(violation.get());
                throw failureOf(violation.get(), names);
            }
            checkCanceled();
        }

        private void checkCanceled() throws RunFailure {
            if (isCanceled()) {
                throw RunFailure.inconclusive("the run was canceled, or the test ended during it");
            }
        }

        @Override
        public void stepBegan(String description) {
            progress.accept("nemesis: " + description);
            trace.beginStep(description, System.currentTimeMillis());
        }

        @Override
        public void healed() {
            trace.endStep(System.currentTimeMillis());
        }
    }

    private final class CheckerEvents implements SafetyWatch.Listener {
        @Override
        public void violated(SafetyViolation violation) {
            findings.add(violation);
        }

        @Override
        public void reset() {
            findings.reset();
            view.reset();
            trace.clear();
        }
    }
}
