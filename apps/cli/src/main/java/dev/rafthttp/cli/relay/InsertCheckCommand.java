package dev.rafthttp.cli.relay;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.tap.TapClient;
import dev.rafthttp.cli.tap.TapSource;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code rafthttp insert check}: asks a relay until its status passes the {@link InsertionCheck}, or the time is up.
 */
@Command(
        name = "check",
        description = "Check that all streams between the members pass through a relay.",
        exitCodeList = {
            "0:Passed",
            "1:Failed, or the relay does not respond",
            Commands.EXIT_2
        })
@Examples("""
        rafthttp insert check --node http://127.0.0.1:2381
        """)
public final class InsertCheckCommand implements Callable<Integer> {
    private static final Duration PAUSE = Duration.ofMillis(250);

    private final PrintStream out;
    private final CountDownLatch stop;

    @Mixin
    private final TapSource relay = new TapSource();

    @Mixin
    private final LogOptions log = new LogOptions();

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            defaultValue = "10s",
            description = "Time to wait for the check to pass.")
    private Duration timeout = Duration.ZERO;

    /** @param stop ends the wait when it is counted down */
    public InsertCheckCommand(PrintStream out, CountDownLatch stop) {
        this.out = out;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        log.apply();
        long nanos = timeout.toNanos();
        long start = System.nanoTime();
        InsertionCheck result;
        try (TapClient client = relay.connect(true)) {
            do {
                result = ask(client);
            } while (!result.passed()
                    && System.nanoTime() - start < nanos
                    && !stop.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS));
        }
        result.lines().forEach(out::println);
        return result.passed() ? 0 : 1;
    }

    private static InsertionCheck ask(TapClient client) throws InterruptedException {
        try {
            return InsertionCheck.of(client.status());
        } catch (CannotRunException e) {
            return new InsertionCheck(false, List.of("there is no status of a relay: " + e.getMessage()));
        }
    }
}
