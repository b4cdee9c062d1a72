package dev.rafthttp.cli;

import dev.rafthttp.cli.attach.AttachCommand;
import dev.rafthttp.cli.check.CheckCommand;
import dev.rafthttp.cli.decode.DecodeCommand;
import dev.rafthttp.cli.options.Commands;
import dev.rafthttp.cli.options.CompletionCommand;
import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.Shutdown;
import dev.rafthttp.cli.relay.RelayCommand;
import dev.rafthttp.cli.sidecar.SidecarCommand;
import dev.rafthttp.cli.sidecar.TestClusterCommand;
import dev.rafthttp.cli.sidecar.WarmUp;
import dev.rafthttp.cli.status.StatusCommand;
import dev.rafthttp.cli.tap.TapCommand;
import java.io.PrintStream;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** Entry point of the {@code rafthttp} executable. */
public final class Main {
    /**
     * DNS cache TTL. The JVM defaults (30 s, or 10 s for failed lookups) would delay reconnecting to a peer that has
     * moved or restarted.
     */
    private static final String DNS_CACHE_TTL_SECONDS = "1";

    /** Exit status after an {@link Error} such as {@link OutOfMemoryError}. */
    private static final int EXIT_FATAL = 3;

    /**
     * Default system properties. The first prevents Jetty from starting JMX to compute cache line padding, and the
     * second prevents it from enumerating the JDK's 1,000 locales. Each saves memory and about 10% of the startup CPU
     * time. The others raise the JVM's TLS limits for long chains, and for etcd, which lists up to 64 KiB of CA names
     * in its handshake.
     */
    private static final Map<String, String> DEFAULT_PROPERTIES = Map.of(
            "org.eclipse.jetty.util.referencesPerCacheLine",
            "16",
            "java.locale.providers",
            "SPI",
            "jdk.tls.maxHandshakeMessageSize",
            "65536",
            "jdk.tls.maxCertificateChainLength",
            "20");

    private Main() {}

    public static void main(String[] args) {
        DEFAULT_PROPERTIES.forEach(System.getProperties()::putIfAbsent);
        Security.setProperty("networkaddress.cache.ttl", DNS_CACHE_TTL_SECONDS);
        Security.setProperty("networkaddress.cache.negative.ttl", DNS_CACHE_TTL_SECONDS);
        Thread.setDefaultUncaughtExceptionHandler(Main::onUncaughtException);
        CountDownLatch stop = new CountDownLatch(1);
        CompletableFuture<Integer> status = new CompletableFuture<>();
        Shutdown.onSignal(stop::countDown, status);
        try {
            status.complete(runWithWarmUp(args, stop));
        } finally {
            // If run() threw an exception, exit with an error status. Otherwise the status is already set.
            status.complete(CommandLine.ExitCode.SOFTWARE);
        }
        System.exit(status.join());
    }

    private static int runWithWarmUp(String[] args, CountDownLatch stop) {
        try (WarmUp warmUp = new WarmUp()) {
            warmUp.startFor(List.of(args));
            List<Object> commands = commands(System.out, System.err, stop, warmUp);
            return Commands.run(args, System.getenv(), System.out, System.err, commands);
        }
    }

    /**
     * Logs an uncaught exception. An {@link Error} also halts the JVM, because it leaves the process in an unknown
     * state. A supervisor can then restart the process.
     */
    private static void onUncaughtException(Thread thread, Throwable failure) {
        try {
            LoggerFactory.getLogger(Main.class).error("uncaught exception in thread {}", thread.getName(), failure);
            if (failure instanceof Error) {
                Logs.close();
            }
        } finally {
            if (failure instanceof Error) {
                Runtime.getRuntime().halt(EXIT_FATAL);
            }
        }
    }

    /**
     * Runs a command to completion, without a warm-up, and returns its exit status.
     *
     * @param stop counted down to stop a long-running command
     */
    static int run(
            String[] args, Map<String, String> environment, PrintStream out, PrintStream err, CountDownLatch stop) {
        return Commands.run(args, environment, out, err, commands(out, err, stop));
    }

    /** Returns all commands in the order shown by {@code --help}. */
    public static List<Object> commands(PrintStream out, PrintStream err, CountDownLatch stop) {
        return commands(out, err, stop, new WarmUp());
    }

    private static List<Object> commands(PrintStream out, PrintStream err, CountDownLatch stop, WarmUp warmUp) {
        return List.of(
                new SidecarCommand(out, stop, warmUp),
                new RelayCommand(out, stop),
                new TestClusterCommand(out, err, stop, warmUp),
                new AttachCommand(System.in, out, err, stop),
                new StatusCommand(out),
                new TapCommand(out, stop),
                new CheckCommand(System.in, out, err),
                new DecodeCommand(System.in, out, err),
                new MemberIdCommand(out),
                new CompletionCommand(out, () -> commands(out, err, stop)));
    }
}
