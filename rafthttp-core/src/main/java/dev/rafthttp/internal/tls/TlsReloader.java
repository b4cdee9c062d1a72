package dev.rafthttp.internal.tls;

import dev.rafthttp.TlsStatus;
import dev.rafthttp.internal.concurrent.Clock;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.log.Log;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.tls.PeerTls;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Polls the TLS files, and publishes new contexts when they change.
 *
 * <p>Changes are detected by comparing file contents, because file system events are unreliable: orchestrators swap
 * mounts through symbolic links, and network file systems send no events. Each problem in the {@link #status} is logged
 * once.
 *
 * <p>Checks run on the executor, because they block. They never overlap, so no lock is needed.
 */
public final class TlsReloader {
    private static final Logger LOG = LoggerFactory.getLogger(TlsReloader.class);

    /**
     * The maximum polling interval. It is short enough because certificates are renewed days before they expire, and
     * polling this often is cheap because it only reads a few cached files.
     */
    static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final PeerTls tls;
    private final TlsUsage usage;
    private final TlsLoader loader;
    private final Scheduler scheduler;
    private final Executor executor;
    private final List<Consumer<SSLContext>> consumers = new CopyOnWriteArrayList<>();
    private final List<Consumer<TlsMaterial>> watchers = new CopyOnWriteArrayList<>();
    private volatile TlsMaterial material;
    private final AtomicBoolean checking = new AtomicBoolean();
    private volatile Cancellable checks = Cancellable.NONE;
    private volatile boolean closed;
    private volatile CertificateHealth health;
    private volatile List<TlsValidationError> errors = List.of();
    private List<TlsStatus.Problem> logged = List.of();

    /** Loads the files of a client. */
    public TlsReloader(PeerTls tls, Scheduler scheduler, Executor executor) throws TlsFilesException {
        this(tls, TlsUsage.CLIENT, scheduler, executor);
    }

    /**
     * Loads the files.
     *
     * @param scheduler triggers the checks
     * @param executor reads the files; must not reject tasks
     * @throws TlsFilesException if any file is invalid
     */
    public TlsReloader(PeerTls tls, TlsUsage usage, Scheduler scheduler, Executor executor) throws TlsFilesException {
        this.tls = tls;
        this.usage = usage;
        this.scheduler = scheduler;
        this.executor = executor;
        this.loader = new TlsLoader(tls);
        this.material = loader.material();
        this.health = new CertificateHealth(tls, usage, material);
        logSkipped(loader);
    }

    /**
     * Returns the status that a reloader would begin with, and logs what it would. Blocks.
     *
     * @throws TlsFileException if any file is invalid
     */
    public static TlsStatus inspect(PeerTls tls, TlsUsage usage) {
        try {
            TlsLoader loader = new TlsLoader(tls);
            logSkipped(loader);
            return new CertificateHealth(tls, usage, loader.material()).status(Instant.now(), List.of());
        } catch (TlsFilesException e) {
            throw new TlsFileException(e.errors().get(0).path(), e);
        }
    }

    static void logSkipped(TlsLoader loader) {
        List<TlsValidationError> skipped = loader.skipped();
        if (!skipped.isEmpty()) {
            LOG.warn(
                    "skipped {} of the TLS files; the first: {}",
                    LogText.count(skipped.size(), "unreadable part"),
                    skipped.get(0));
        }
    }

    /** Returns the TLS settings. */
    public PeerTls files() {
        return tls;
    }

    /**
     * Passes a context to the consumer immediately, and a new one whenever the files change. Later calls run on the
     * executor.
     *
     * @param consumer receives contexts that are not shared with other consumers
     */
    public void follow(Consumer<SSLContext> consumer) {
        consumers.add(consumer);
        consumer.accept(material.newContext());
    }

    /** Passes the current material to a watcher after every check. Calls run on the executor, one at a time. */
    public void watch(Consumer<TlsMaterial> watcher) {
        watchers.add(watcher);
    }

    public Clock clock() {
        return scheduler;
    }

    /** Returns the material for new connections. */
    public TlsMaterial material() {
        return material;
    }

    /** Returns the expiry times and the current problems. Does not block. */
    public TlsStatus status() {
        return health.status(Instant.now(), errors);
    }

    /** Starts polling. Call once, after all calls to {@link #follow}. */
    public void start() {
        long interval = Math.max(
                MIN_INTERVAL_NANOS, Math.min(INTERVAL_NANOS, tls.renewalStep().toNanos()));
        checks = scheduler.repeat(() -> executor.execute(this::check), interval, interval);
        if (closed) {
            checks.cancel();
        }
    }

    /** Stops polling. */
    public void close() {
        closed = true;
        checks.cancel();
    }

    private void check() {
        // Skip overlapping checks, so that a hung file system blocks only one thread.
        if (closed || !checking.compareAndSet(false, true)) {
            return;
        }
        try {
            if (loader.reload()) {
                logSkipped(loader);
                replace(loader.material());
            }
            errors = loader.errors();
            logNewProblems();
            watchers.forEach(this::notifyWatcher);
        } finally {
            checking.set(false);
        }
    }

    private void logNewProblems() {
        List<TlsStatus.Problem> problems = status().problems();
        for (TlsStatus.Problem problem : problems) {
            if (!logged.contains(problem)) {
                Log.at(
                        problem.kind() == TlsStatus.Kind.TLS_RELOAD_FAILED ? Level.ERROR : Level.WARN,
                        LOG,
                        "TLS problem: {}",
                        problem.message());
            }
        }
        logged = problems;
    }

    private void notifyWatcher(Consumer<TlsMaterial> watcher) {
        try {
            watcher.accept(material);
        } catch (Throwable e) {
            FatalErrors.report(e);
            LOG.error("failed to apply TLS changes to open connections", e);
        }
    }

    private void replace(TlsMaterial loaded) {
        consumers.forEach(consumer -> consumer.accept(loaded.newContext()));
        // Update this field after the consumers have their new contexts. Otherwise, a connection that was opened with
        // the old certificates could appear to be up to date.
        TlsMaterial before = material;
        material = loaded;
        health = new CertificateHealth(tls, usage, loaded);
        List<Credential> renewed = Stream.of(loaded.server(), loaded.client())
                .filter(own -> !own.equals(before.server()) && !own.equals(before.client()))
                .flatMap(Optional::stream)
                .distinct()
                .toList();
        if (renewed.isEmpty()) {
            LOG.info("reloaded TLS trusted CAs and CRLs");
        }
        for (Credential own : renewed) {
            LOG.info(
                    "reloaded TLS certificate {} (serial number {}, valid until {}) from {}",
                    own.certificate().getSubjectX500Principal(),
                    own.certificate().getSerialNumber().toString(16),
                    own.certificate().getNotAfter().toInstant(),
                    own.file());
        }
    }
}
