package dev.rafthttp.cli.options;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;

/** Shuts down gracefully on SIGTERM or SIGINT, subject to a deadline. A second signal halts the process immediately. */
public final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

    /**
     * Time added to the shutdown deadline for steps that have no grace period of their own, such as finishing API
     * responses and flushing the log.
     */
    private static final Duration MARGIN = Duration.ofSeconds(5);

    private static volatile Duration deadline = MARGIN.multipliedBy(2);

    private Shutdown() {}

    /** Sets the shutdown deadline. A service may use its grace period twice: once to drain and once to close. */
    static void setGracePeriod(Duration grace) {
        deadline = grace.multipliedBy(2).plus(MARGIN);
    }

    /**
     * Installs the signal handlers. After a signal, the process exits with the command's exit status instead of the
     * JVM's default of 128 plus the signal number. If the shutdown deadline expires first, it exits with status 1.
     *
     * @param stop requests that the command stop
     * @param status completes with the command's exit status
     */
    public static void onSignal(Runnable stop, CompletableFuture<Integer> status) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDownGracefully(stop, status), "shutdown"));
        AtomicBoolean signaled = new AtomicBoolean();
        Map.of("INT", 130, "TERM", 143)
                .forEach((signal, conventionalStatus) -> handle(signal, () -> {
                    if (signaled.getAndSet(true)) {
                        Runtime.getRuntime().halt(conventionalStatus);
                    }
                    System.exit(conventionalStatus);
                }));
    }

    /**
     * Registers a signal handler. A shutdown hook cannot detect a second signal, so this uses {@code sun.misc.Signal}
     * (JEP 260). Reflection avoids a javac warning that cannot be suppressed.
     */
    private static void handle(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            InvocationHandler invocation = (self, method, args) -> {
                if (!method.getName().equals("handle")) {
                    return method.invoke(action, args);
                }
                action.run();
                return null;
            };
            Object proxy = Proxy.newProxyInstance(handler.getClassLoader(), new Class<?>[] {handler}, invocation);
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
        } catch (ReflectiveOperationException e) {
            LOG.warn("cannot install a SIG{} handler; a second signal will not force an exit", name, e);
        }
    }

    private static void shutDownGracefully(Runnable stop, CompletableFuture<Integer> status) {
        int exit = CommandLine.ExitCode.SOFTWARE;
        try {
            stop.run();
            exit = status.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException | InterruptedException e) {
            LOG.error("shutdown timed out after {} ms; forcing exit", deadline.toMillis());
            Logs.close();
        } finally {
            Runtime.getRuntime().halt(exit);
        }
    }
}
