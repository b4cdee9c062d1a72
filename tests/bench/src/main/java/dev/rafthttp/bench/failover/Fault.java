package dev.rafthttp.bench.failover;

import dev.rafthttp.testkit.ChildProcess;
import java.util.List;
import java.util.Locale;

/** What happens to the leader. */
public enum Fault {
    KILL("killed, ms"),
    SUSPEND("suspended, ms"),
    /** A planned restart, which {@link Cluster#restartLeader} performs instead of {@link #strike}. */
    RESTART("restarted, ms");

    private final String title;

    Fault(String title) {
        this.title = title;
    }

    /** Returns the column heading. */
    public String title() {
        return title;
    }

    /** Signals the processes without waiting for their exit, and returns the time of the fault. */
    long strike(List<ChildProcess> processes) {
        if (this == SUSPEND) {
            processes.forEach(ChildProcess::suspend);
            return System.nanoTime();
        }
        long now = System.nanoTime();
        processes.forEach(child -> child.process().toHandle().destroyForcibly());
        return now;
    }

    /** Undoes {@link #strike}. */
    void repair(List<ChildProcess> processes, Runnable restart) {
        if (this == SUSPEND) {
            processes.forEach(ChildProcess::resume);
        } else {
            processes.forEach(ChildProcess::kill);
            restart.run();
        }
    }

    /** Returns the command-line name. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
