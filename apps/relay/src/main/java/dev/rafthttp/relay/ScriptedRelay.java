package dev.rafthttp.relay;

import dev.rafthttp.admin.config.Service;
import dev.rafthttp.admin.faults.FaultScript;
import dev.rafthttp.admin.faults.ScriptRun;
import dev.rafthttp.safety.SafetyReport;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Optional;

/**
 * A relay with {@code --faults-script}. It ends when the script says so, and reports then what the faults have done and whether
 * Raft held. Started and closed by one thread.
 */
public final class ScriptedRelay implements Service {
    private static final int VIOLATED = 3;

    private final Relay relay;
    private final ScriptRun run;
    private final PrintStream out;
    private final PrintStream err;
    private Optional<SafetyReport> safety = Optional.empty();

    /**
     * @param out gets the report as JSON
     * @param err gets the report as a table
     * @param end ends the command
     */
    public ScriptedRelay(Relay relay, FaultScript script, PrintStream out, PrintStream err, Runnable end) {
        this.relay = relay;
        this.run = relay.run(script, end);
        this.out = out;
        this.err = err;
    }

    @Override
    public void start() {
        relay.start();
        run.start();
    }

    @Override
    public Duration grace() {
        return relay.grace();
    }

    @Override
    public int exitStatus() {
        return safety.filter(found -> found.count() > 0).isPresent() ? VIOLATED : 0;
    }

    @Override
    public void close() {
        run.close();
        safety = relay.safety();
        relay.close();
        run.report(safety, out, err);
    }

    @Override
    public String toString() {
        return relay + ", " + run;
    }
}
