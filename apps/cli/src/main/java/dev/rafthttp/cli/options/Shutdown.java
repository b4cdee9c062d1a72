package dev.rafthttp.cli.options;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** Ends the process on SIGTERM and Ctrl-C: in order, but within a deadline. */
public final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

    /** For what has no grace period of its own, such as the API's last responses and the log. */
    private static final Duration MARGIN = Duration.ofSeconds(5);

    private static volatile Duration deadline = MARGIN.multipliedBy(2);

    private Shutdown() {}

    /** Sets the deadline for a service. It may use its grace period twice: to drain its queues, and to close. */
    static void allow(Duration grace) {
        deadline = grace.multipliedBy(2).plus(MARGIN);
    }

    /**
     * Makes a signal end the process with the status of the command; the JVM alone would use the signal's. After the deadline
     * the status is 1.
     *
     * @param stop tells the command to end
     * @param status completed when it has
     */
    public static void onSignal(Runnable stop, CompletableFuture<Integer> status) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> endInOrder(stop, status), "shutdown"));
    }

    private static void endInOrder(Runnable stop, CompletableFuture<Integer> status) {
        int exit = CommandLine.ExitCode.SOFTWARE;
        try {
            stop.run();
            exit = status.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException | InterruptedException e) {
            LOG.error("the command has not stopped within {}; the process ends anyway", deadline);
            Logs.flush();
        } finally {
            Runtime.getRuntime().halt(exit);
        }
    }
}
