package dev.rafthttp.cli;

import dev.rafthttp.cli.check.CheckCommand;
import dev.rafthttp.cli.decode.DecodeCommand;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.CompletionCommand;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.Shutdown;
import dev.rafthttp.cli.relay.InsertCommand;
import dev.rafthttp.cli.relay.RelayCommand;
import dev.rafthttp.cli.sidecar.SidecarCommand;
import dev.rafthttp.cli.status.StatusCommand;
import dev.rafthttp.cli.tap.TapCommand;
import dev.rafthttp.cli.verify.VerifyNodeCommand;
import java.io.PrintStream;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** Runs {@code rafthttp COMMAND}. */
public final class Main {
    /**
     * Java's defaults are 30 s for an address and 10 s for a failed lookup. That is too long if a peer moves, or comes
     * back.
     */
    private static final String KEEP_ADDRESSES_SECONDS = "1";

    /** The exit status after an Error, such as a lack of memory: nobody knows which state it left behind. */
    private static final int IN_DOUBT = 3;

    /**
     * Defaults for system properties. Each avoids a tenth of the start's CPU time, and memory: Jetty would start JMX to
     * learn the size of a reference, for padding, and list the JDK's 1,000 locales, which no command uses.
     */
    private static final Map<String, String> PROPERTIES =
            Map.of("org.eclipse.jetty.util.referencesPerCacheLine", "16", "java.locale.providers", "SPI");

    private Main() {}

    public static void main(String[] args) {
        PROPERTIES.forEach(System.getProperties()::putIfAbsent);
        Security.setProperty("networkaddress.cache.ttl", KEEP_ADDRESSES_SECONDS);
        Security.setProperty("networkaddress.cache.negative.ttl", KEEP_ADDRESSES_SECONDS);
        Thread.setDefaultUncaughtExceptionHandler(Main::uncaught);
        CountDownLatch stop = new CountDownLatch(1);
        CompletableFuture<Integer> status = new CompletableFuture<>();
        Shutdown.onSignal(stop::countDown, status);
        try {
            status.complete(run(args, System.getenv(), System.out, System.err, stop));
        } finally {
            // Changes nothing, except after an unexpected exception.
            status.complete(CommandLine.ExitCode.SOFTWARE);
        }
        System.exit(status.join());
    }

    /** Ends the process after an Error, because its state is not certain. A supervisor can then start a new one. */
    private static void uncaught(Thread thread, Throwable failure) {
        try {
            LoggerFactory.getLogger(Main.class).error("thread {} failed", thread.getName(), failure);
            if (failure instanceof Error) {
                Logs.close();
            }
        } finally {
            if (failure instanceof Error) {
                Runtime.getRuntime().halt(IN_DOUBT);
            }
        }
    }

    /**
     * Runs a command line, and returns its exit status when the command has ended.
     *
     * @param stop ends a command that runs until it is stopped, when it is counted down
     */
    static int run(
            String[] args, Map<String, String> environment, PrintStream out, PrintStream err, CountDownLatch stop) {
        return Commands.run(args, environment, out, err, commands(out, err, stop));
    }

    /** All commands, in the order of the help. */
    public static List<Object> commands(PrintStream out, PrintStream err, CountDownLatch stop) {
        return List.of(
                new SidecarCommand(stop),
                new RelayCommand(stop),
                new StatusCommand(out),
                new TapCommand(out, stop),
                new CheckCommand(System.in, out, err),
                new InsertCommand(System.in, out),
                new DecodeCommand(System.in, out, err),
                new VerifyNodeCommand(out, err, stop),
                new MemberIdCommand(out),
                new CompletionCommand(out, () -> commands(out, err, stop)));
    }
}
