package dev.rafthttp.cli.relay;

import dev.rafthttp.admin.config.CannotRunException;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.Examples;
import dev.rafthttp.cli.options.LogOptions;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.Values;
import dev.rafthttp.cli.tap.TapClient;
import dev.rafthttp.cli.tap.TapSource;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code rafthttp insert check}: asks a relay until its status passes the {@link InsertionCheck}, or the time is up. */
@Command(
        name = "check",
        description = "Checks that all streams between the members pass a relay, and says what to do if not.",
        exitCodeList = {"0:they do", "1:they do not, or the relay does not respond", Commands.EXIT_2})
@Examples("""
        rafthttp insert check --node http://127.0.0.1:2381
        """)
public final class InsertCheckCommand implements Callable<Integer> {
    private static final String TIMEOUT = "--timeout";

    /** A member that has just started dials within a few seconds. */
    private static final Duration USUAL_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration PAUSE = Duration.ofMillis(250);

    private final ValidationErrors errors;
    private final PrintStream out;
    private final CountDownLatch stop;

    @Mixin
    private TapSource relay;

    @Mixin
    private LogOptions log;

    @Option(names = TIMEOUT, paramLabel = "TIME", description = "how long to wait for a good result (default 10s)")
    private @Nullable String timeout;

    /**
     * @param errors the errors found so far
     * @param stop ends the wait when it is counted down
     */
    public InsertCheckCommand(ValidationErrors errors, PrintStream out, CountDownLatch stop) {
        this.errors = errors;
        this.out = out;
        this.stop = stop;
    }

    @Override
    public Integer call() throws InterruptedException {
        Logs logs = log.check(errors);
        long nanos =
                Values.duration(TIMEOUT, timeout, errors).orElse(USUAL_TIMEOUT).toNanos();
        long start = System.nanoTime();
        InsertionCheck result;
        try (TapClient client = relay.connect(true, errors)) {
            logs.apply(new LogNames());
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
