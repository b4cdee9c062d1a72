package dev.rafthttp.system.docs;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** A shell script in a process group of its own, so that what it leaves in the background ends with it. */
final class Terminal implements AutoCloseable {
    /** A sidecar drains for 5 s, and on a busy machine for many times that. */
    private static final Duration END_LIMIT = Duration.ofMinutes(1);

    private final ChildProcess shell;

    /** @param command runs through {@code setsid}, so that its process ID is that of the group */
    Terminal(Command command, Path output) throws IOException {
        shell = command.start(output);
        shell.process().getOutputStream().close();
    }

    /** Whether it has ended with a status other than 0. Processes that it has left behind may still run. */
    boolean hasFailed() {
        return !shell.isAlive() && shell.process().exitValue() != 0;
    }

    /** Returns the exit status. */
    int waitFor(Duration limit) {
        return shell.awaitExit(limit);
    }

    /** All that was printed so far. */
    String output() {
        return shell.output();
    }

    /** Asks every process of the group to end. */
    void interrupt() {
        signal("TERM");
    }

    /** Ends every process of the group, and fails if the shell needs SIGKILL for that. */
    @Override
    public void close() {
        interrupt();
        try {
            shell.awaitExit(END_LIMIT);
        } finally {
            signal("KILL");
        }
    }

    private void signal(String name) {
        // Fails if no process of the group is left, which is fine.
        Command.of("kill", "-s", name, "--", "-" + shell.pid()).run();
    }
}
