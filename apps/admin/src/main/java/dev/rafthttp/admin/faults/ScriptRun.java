package dev.rafthttp.admin.faults;

import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.json.Documents;
import dev.rafthttp.safety.SafetyReport;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Sets the rules of a script at their times, and reports at the end what they have done. Started once. Guarded by its own
 * lock.
 */
public final class ScriptRun implements AutoCloseable {
    private static final String ROW = "%-8s %-10s %-17s %-17s %-24s %9s %9s %10s%n";

    private final FaultScript script;
    private final FaultInjector faults;
    private final EventLog.Buffer events;
    private final Runnable end;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "faults-script");
        thread.setDaemon(true);
        return thread;
    });

    private final List<StepReport> done = new ArrayList<>();
    private Optional<Duration> current = Optional.empty();

    /** What the rules of one step have done. */
    private record StepReport(String at, List<RuleDocument> rules) {}

    private record Ended(int steps) {}

    private record Report(List<StepReport> steps, Optional<SafetyReport> safety) {}

    /**
     * @param log receives an event when the last step has begun
     * @param end ends the relay
     */
    public ScriptRun(FaultScript script, FaultInjector faults, EventLog log, Runnable end) {
        this.script = script;
        this.faults = faults;
        this.events = log.keepingAll();
        this.end = end;
    }

    /** The times of the script count from now on. */
    public void start() {
        for (int i = 0; i < script.steps().size(); i++) {
            int number = i;
            timer.schedule(() -> begin(number), script.steps().get(i).at().toMillis(), TimeUnit.MILLISECONDS);
        }
        script.end().ifPresent(time -> timer.schedule(end, time.toMillis(), TimeUnit.MILLISECONDS));
    }

    private synchronized void begin(int number) {
        FaultScript.Step step = script.steps().get(number);
        finish();
        faults.set(step.plan());
        current = Optional.of(step.at());
        if (number == script.steps().size() - 1) {
            events.add("faults-script-ended", new Ended(script.steps().size()));
        }
    }

    /** Keeps what the rules of the current step have done. */
    private void finish() {
        current.ifPresent(at ->
                done.add(new StepReport(at.toMillis() + "ms", faults.document().rules())));
        current = Optional.empty();
    }

    /**
     * Reports what was done, after the end.
     *
     * @param safety what was found, if anything was checked
     * @param out gets JSON
     * @param err gets a table
     */
    public synchronized void report(Optional<SafetyReport> safety, PrintStream out, PrintStream err) {
        finish();
        out.print(Documents.text(new Report(done, safety)));
        out.flush();
        err.printf(ROW, "at", "action", "from", "to", "types", "matched", "applied", "overflowed");
        for (StepReport step : done) {
            for (RuleDocument rule : step.rules()) {
                err.printf(
                        ROW,
                        step.at(),
                        rule.action(),
                        rule.from().map(Object::toString).orElse("any"),
                        rule.to().map(Object::toString).orElse("any"),
                        rule.types().map(types -> String.join(",", types)).orElse("all"),
                        rule.matched(),
                        rule.applied(),
                        rule.overflowed());
            }
        }
        safety.ifPresent(found ->
                err.println(found.count() + " violations of Raft's safety in " + found.messages() + " messages"));
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }

    @Override
    public String toString() {
        return "script of " + script.steps().size() + " steps";
    }
}
