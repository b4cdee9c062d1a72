package dev.rafthttp.admin.nemesis;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.admin.nemesis.Verdict.Outcome;
import dev.rafthttp.admin.raft.RaftObserver;
import dev.rafthttp.admin.safety.SafetyWatch;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.safety.SafetyViolation;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Applies Raft-aware faults to a cluster whose messages all pass through this process, and explains the result. A run
 * replaces the fault rules, and leaves none. Thread-safe; there is one run at a time.
 */
public final class Nemesis {
    /** Shorter IDs could be ordinary numbers, and are usually the names as well. */
    private static final Pattern LONG_ID = Pattern.compile("\\b[0-9a-f]{8,16}\\b");

    private final FaultInjector faults;
    private final SafetyWatch safety;
    private final RaftObserver raft;
    private final ClusterView view = new ClusterView();
    private final Trace trace = new Trace();
    private final AtomicBoolean isRunning = new AtomicBoolean();
    private volatile boolean isTracing;
    private volatile Verdict last = new Verdict(Outcome.PASSED, "", Optional.empty(), List.of(), Optional.empty());

    /** @param safety must be enabled */
    public Nemesis(FaultInjector faults, SafetyWatch safety, RaftObserver raft) {
        this.faults = faults;
        this.safety = safety;
        this.raft = raft;
    }

    /** Starts keeping messages for the trace, which otherwise begins with the first run. */
    public void startTrace() {
        isTracing = true;
    }

    /** Observes a message without blocking. Call before the safety checker, so that the trace has its evidence. */
    public void observe(RoutedMessage routed) {
        view.observe(routed);
        if (isTracing && !safety.hasViolation()) {
            trace.add(routed);
        }
    }

    /**
     * Runs the steps on this thread. Stops at the first violation, including one from before the run.
     *
     * @param names the members' names
     * @throws IllegalStateException if another run is in progress
     */
    public Verdict run(NemesisOptions options, Map<MemberId, String> names) throws InterruptedException {
        if (!isRunning.compareAndSet(false, true)) {
            throw new IllegalStateException("the nemesis is already running");
        }
        try {
            startTrace();
            Run run = new Run(
                    options,
                    faults,
                    view,
                    safety::hasViolation,
                    () -> raft.status().unreachable(),
                    id -> names.getOrDefault(id, id.toString()));
            long checkedBefore = checked();
            Optional<String> problem = run.execute();
            Optional<Long> seed = Optional.of(options.seed());
            String counts = LogText.count(run.elections(), "election") + ", "
                    + LogText.count(checked() - checkedBefore, "message") + " checked"
                    + raft.status().unreachable().stream()
                            .map(id -> ", " + names.getOrDefault(id, id.toString()) + " is not running")
                            .collect(Collectors.joining());
            if (safety.hasViolation()) {
                last = verdict(Outcome.VIOLATION, violation(names), seed, run.log());
            } else if (problem.isPresent() && checked() > 0) {
                String summary = "no recovery within " + options.timeout().toMillis() + " ms"
                        + (run.log().isEmpty() ? ", before any fault: " : ": ") + problem.get();
                last = verdict(Outcome.NO_RECOVERY, summary, seed, run.log());
            } else if (run.elections() == 0 || checked() == checkedBefore) {
                String hint = "; " + problem.orElse("a majority must remain when the leader is isolated");
                last = verdict(Outcome.INCONCLUSIVE, "inconclusive: " + counts + hint, seed, run.log());
            } else {
                last = verdict(Outcome.PASSED, "passed: " + counts, seed, run.log());
            }
            return last;
        } finally {
            isRunning.set(false);
        }
    }

    /** Returns the verdict at the end of a test: a violation that no run has reported, or else a pass. */
    public Verdict finish(Map<MemberId, String> names) {
        Verdict previous = last;
        if (safety.hasViolation() && previous.outcome() != Outcome.VIOLATION) {
            last = verdict(Outcome.VIOLATION, violation(names), previous.seed(), previous.steps());
            return last;
        }
        return verdict(Outcome.PASSED, "no new violation", Optional.empty(), List.of());
    }

    private long checked() {
        return safety.report().orElseThrow().checked();
    }

    private String violation(Map<MemberId, String> names) {
        SafetyViolation first = safety.report().orElseThrow().violations().get(0);
        String text = first.property().label() + " violated: " + first.description() + "\n  " + first.first() + "\n  "
                + first.second();
        return LONG_ID.matcher(text)
                .replaceAll(id -> Matcher.quoteReplacement(names.entrySet().stream()
                        .filter(member -> member.getKey().toString().equals(id.group()))
                        .map(Map.Entry::getValue)
                        .findAny()
                        .orElse(id.group())));
    }

    private Verdict verdict(Outcome outcome, String summary, Optional<Long> seed, List<String> steps) {
        StringBuilder report = new StringBuilder(summary);
        seed.ifPresent(number -> report.append("\nsteps with seed " + number + ":" + (steps.isEmpty() ? " none" : "")));
        for (int i = 0; i < steps.size(); i++) {
            report.append("\n  ").append(i + 1).append(". ").append(steps.get(i));
        }
        Optional<String> file = Optional.empty();
        if (outcome == Outcome.VIOLATION || outcome == Outcome.NO_RECOVERY) {
            try {
                file = Optional.of(trace.write().toString());
                report.append("\ntrace: ").append(file.get());
            } catch (IOException e) {
                report.append("\ncannot write the trace: ").append(Failures.brief(e));
            }
        }
        return new Verdict(outcome, report.toString(), seed, steps, file);
    }
}
