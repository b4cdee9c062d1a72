package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.nemesis.Verdict.Outcome;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.admin.trace.MemberNames;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.safety.SafetyViolation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies Raft-aware faults to a cluster whose messages all pass through this process, and explains the result. A run
 * replaces the fault rules, and leaves none. Thread-safe; there is one run at a time.
 */
public final class Nemesis {
    private static final Logger LOG = LoggerFactory.getLogger(Nemesis.class);

    /** The trace ends this many messages after a violation, so that later ones cannot displace its evidence. */
    private static final int MESSAGES_AFTER_VIOLATION = 50;

    private final FaultInjector faults;
    private final SafetyWatch safety;
    private final Roster.Membership membership;
    private final RunClock clock;
    private final Path traceDirectory;
    private final ClusterView view;
    private final Nodes nodes = new Nodes();
    private final Findings findings = new Findings();
    private final Trace trace = new Trace();
    private final AtomicLong messagesAfterViolation = new AtomicLong();

    /** Held during a run, until its trace is written. */
    private final Lock running = new ReentrantLock();

    private volatile Consumer<String> progress = LOG::info;
    private volatile boolean isTracing;
    private volatile boolean isFinishing;

    // The seed and the steps of the last run. Guarded by the lock.
    private Optional<Long> seed = Optional.empty();
    private List<String> steps = List.of();

    /** @param safety must be enabled */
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
        safety.setListener(new CheckerEvents());
        faults.onFault((routed, action) -> {
            if (isRecording()) {
                trace.markFault(routed.message(), action.label());
            }
        });
    }

    /** Starts keeping messages for the trace, which otherwise begins with the first run. */
    public void startTrace() {
        isTracing = true;
    }

    /**
     * Sets the output for each run's seed, trace path and steps, which must survive a crash. The default is the log.
     */
    public void reportProgressTo(Consumer<String> lines) {
        progress = lines;
    }

    /** Observes a message without blocking. Call before the safety checker, so that the trace has its evidence. */
    public void observe(RoutedMessage routed) {
        view.observe(routed);
        if (findings.first().isPresent()) {
            messagesAfterViolation.incrementAndGet();
        } else {
            messagesAfterViolation.set(0);
        }
        if (isRecording()) {
            trace.add(routed, System.currentTimeMillis());
        }
    }

    private boolean isRecording() {
        return isTracing && messagesAfterViolation.get() <= MESSAGES_AFTER_VIOLATION;
    }

    /** Records whether a member's node is connected. Does not block. */
    public void setRunning(MemberId member, boolean isRunning) {
        nodes.setRunning(member, isRunning);
    }

    /** Announces one stop of a node: the next one, or the current one if it is not running. Others fail a run. */
    public void expectStop(MemberId member) {
        nodes.expectStop(member);
    }

    /** Turns off a property, so that its past and future violations fail neither a run nor the test. */
    public void ignore(SafetyProperty property) {
        findings.ignore(property);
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
     * @throws IllegalStateException if another run is in progress
     */
    public Verdict run(NemesisOptions options, Map<MemberId, String> names) {
        if (!running.tryLock()) {
            throw new IllegalStateException("the nemesis is already running");
        }
        try {
            Path file = newTraceFile();
            progress.accept("nemesis: seed " + options.seed() + "; unless the run passes, its trace will be " + file);
            startTrace();
            Verdict verdict = execute(options, names, file);
            if (isCanceled()) {
                // The caller may have died, so nobody else would show the report.
                progress.accept("nemesis: " + verdict.report());
            }
            return verdict;
        } finally {
            running.unlock();
        }
    }

    private Verdict execute(NemesisOptions options, Map<MemberId, String> names, Path file) {
        Roster roster = new Roster(view, nodes, membership, names, options.timeout());
        Supervisor supervisor = new Supervisor(names);
        Run run = new Run(options, faults, view, roster, clock, supervisor);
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
        long count = safety.report().orElseThrow().checked();
        // A reset of the checker restarts its count.
        return count < earlierCount ? count : count - earlierCount;
    }

    private boolean isCanceled() {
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
            Path diagram = trace.write(file, names, report, violation);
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
        seed.ifPresent(number -> report.append("\nsteps with seed " + number + ":" + (steps.isEmpty() ? " none" : "")));
        for (int i = 0; i < steps.size(); i++) {
            report.append("\n  ").append(i + 1).append(". ").append(steps.get(i));
        }
        return report.toString();
    }

    private final class Supervisor implements Run.Supervisor {
        private final Map<MemberId, String> names;
        private Optional<SafetyViolation> violation = Optional.empty();

        Supervisor(Map<MemberId, String> names) {
            this.names = names;
        }

        @Override
        public void check() throws RunFailure {
            violation = findings.first();
            if (violation.isPresent()) {
                findings.markReported(violation.get());
                throw failureOf(violation.get(), names);
            }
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
