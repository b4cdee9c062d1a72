package dev.rafthttp.system.docs;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Runs a shell script in its own process group so that its background processes can be stopped with it. */
final class Terminal implements AutoCloseable {
    /**
     * How long to wait for the shell to exit. A sidecar needs up to 5 s to shut down, and much longer on a loaded
     * machine.
     */
    private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(1);

    private final ChildProcess shell;

    /** Starts {@code command}, which must use {@code setsid} so that its PID is also the process group ID. */
    Terminal(Command command, Path output) throws IOException {
        shell = command.start(output);
        shell.process().getOutputStream().close();
    }

    /** Returns whether the shell has exited with a nonzero status. Background processes may still be running. */
    boolean hasFailed() {
        return !shell.isAlive() && shell.process().exitValue() != 0;
    }

    /** Waits for the shell to exit and returns its exit status. */
    int waitFor(Duration timeout) {
        return shell.awaitExit(timeout);
    }

    String output() {
        return shell.output();
    }

    /** Sends SIGTERM to the process group. */
    void interrupt() {
        signal("TERM");
    }

    /** Stops the process group. Fails if the shell does not exit on SIGTERM. */
    @Override
    public void close() {
        interrupt();
        try {
            shell.awaitExit(EXIT_TIMEOUT);
        } finally {
            signal("KILL");
        }
    }

    private void signal(String name) {
        // Ignore the exit status: kill fails if the group is already empty.
        Command.of("kill", "-s", name, "--", "-" + shell.pid()).run();
    }
}
