package dev.rafthttp.cli.sidecar;

import dev.rafthttp.cli.options.Logs;
import dev.rafthttp.cli.options.ServiceCommand;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.CgroupLimit;
import dev.rafthttp.sidecar.WarmUpExchange;
import dev.rafthttp.tls.PeerTls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a sidecar's message path once per process, so that the first real message does not wait while the JVM loads and
 * links that code. The delay could cost a leader its lease.
 *
 * <p>The steps run in the background while the options are parsed. They end before the real sidecar is created, with
 * which they would share the memory budget. Their threads do not log, and their failure only makes the first message
 * slower. The command's thread owns this object, which does nothing unless it is started.
 */
public final class WarmUp implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

    /** Generous, because the steps mostly load classes that the sidecar needs in order to start anyway. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** How long an interrupted step may take to release its sockets and memory. */
    private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(3);

    private static final long POLL_MILLIS = 100;

    private final List<Thread> threads = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

    /** A blocking step, which ends when its thread is interrupted. */
    interface Step {
        void run() throws Exception;
    }

    /** Starts the warm-up if the command line runs sidecars. */
    public void startFor(List<String> args) {
        if (args.stream().limit(1).anyMatch(List.of(SidecarCommand.NAME, TestClusterCommand.NAME)::contains)
                && args.stream()
                        .noneMatch(List.of("-h", "--help", "--version", ServiceCommand.CHECK_CONFIG)::contains)) {
            start(WarmUpExchange::run);
        }
    }

    /** Adds a TLS handshake, if the warm-up has started. */
    void include(PeerTls tls) {
        if (!threads.isEmpty()) {
            start(() -> WarmUpHandshake.run(tls));
        }
    }

    void start(Step step) {
        Thread thread = Logs.newSilentThread("warm-up", () -> {
            try {
                step.run();
            } catch (Exception | Error e) {
                failures.add(e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
    }

    /**
     * Waits until the steps end, the timeout expires or the command is stopped. Call after configuring the log.
     *
     * @return false if the command was stopped during the warm-up, and must not start anything
     */
    boolean await(CountDownLatch stop) throws InterruptedException {
        if (threads.isEmpty()) {
            return true;
        }
        join(TIMEOUT, stop);
        Optional<String> problem = threads.stream().anyMatch(Thread::isAlive)
                ? Optional.of("it took more than " + TIMEOUT.toSeconds() + " s")
                : Optional.ofNullable(failures.peek()).map(Failures::brief);
        close();
        join(CLEANUP_TIMEOUT, stop);
        if (stop.getCount() == 0) {
            return false;
        }
        problem.ifPresent(cause -> LOG.info("skipped the warm-up, so the first message may be slow: {}", cause));
        // Only a process's first transport checks the heap, and that transport could not log.
        CgroupLimit.recheckHeap();
        return true;
    }

    private void join(Duration timeout, CountDownLatch stop) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        for (Thread thread : threads) {
            while (thread.isAlive() && stop.getCount() > 0 && System.nanoTime() - deadline < 0) {
                thread.join(POLL_MILLIS);
            }
        }
    }

    /** Aborts the steps that are still running, without waiting. They leave nothing behind if the process exits. */
    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
    }
}
