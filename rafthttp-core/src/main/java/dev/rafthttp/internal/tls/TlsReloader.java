package dev.rafthttp.internal.tls;

import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.tls.PeerTls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the TLS files, and publishes new contexts when they change.
 *
 * <p>It compares file contents, because file system events are unreliable: orchestrators swap mounts through symbolic
 * links, and network file systems send no events. Invalid files are logged once, and the previous ones remain in use.
 *
 * <p>Checks block, so they run on the executor. They never overlap, so their state needs no lock.
 */
public final class TlsReloader {
    private static final Logger LOG = LoggerFactory.getLogger(TlsReloader.class);

    /** Maximum polling interval. Certificates are renewed days ahead, and reading a few cached files is cheap. */
    static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long SHORTEST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final PeerTls tls;
    private final Scheduler scheduler;
    private final Executor executor;
    private final List<Consumer<SSLContext>> users = new CopyOnWriteArrayList<>();
    private final List<Consumer<TlsMaterial>> watchers = new CopyOnWriteArrayList<>();
    private volatile TlsMaterial material;
    private final AtomicBoolean checking = new AtomicBoolean();
    private volatile Cancellable checks = Cancellable.NONE;
    private volatile boolean closed;
    private String lastComplaint = "";
    private boolean wasInvalid;

    /**
     * Loads the files.
     *
     * @param scheduler triggers the checks
     * @param executor reads the files; must not reject tasks
     * @throws TlsFilesException if any file is invalid
     */
    public TlsReloader(PeerTls tls, Scheduler scheduler, Executor executor) throws TlsFilesException {
        this.tls = tls;
        this.scheduler = scheduler;
        this.executor = executor;
        this.material = TlsMaterial.load(tls);
    }

    /** Returns the TLS settings. */
    public PeerTls files() {
        return tls;
    }

    /**
     * Provides a context now, and a new one on the executor whenever the files change.
     *
     * @param user receives its own, unshared contexts
     */
    public void follow(Consumer<SSLContext> user) {
        users.add(user);
        user.accept(material.newContext());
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

    /** Starts polling. Call once, after all calls to {@link #follow}. */
    public void start() {
        long pause = Math.max(
                SHORTEST_INTERVAL_NANOS,
                Math.min(INTERVAL_NANOS, tls.renewalStep().toNanos()));
        checks = scheduler.repeat(() -> executor.execute(this::check), pause, pause);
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
            reloadIfChanged();
            warnIfInvalid();
            watchers.forEach(this::tell);
        } finally {
            checking.set(false);
        }
    }

    private void reloadIfChanged() {
        try {
            if (!material.isCurrent()) {
                replace(TlsMaterial.load(tls));
            }
            lastComplaint = "";
        } catch (TlsFilesException e) {
            complainOnce(e);
        }
    }

    private void warnIfInvalid() {
        Optional<String> invalidity = material.invalidity();
        if (invalidity.isPresent() && !wasInvalid) {
            LOG.warn(
                    "peers will refuse new connections, because {} is not valid: {}", tls.certFile(), invalidity.get());
        }
        wasInvalid = invalidity.isPresent();
    }

    private void tell(Consumer<TlsMaterial> watcher) {
        try {
            watcher.accept(material);
        } catch (RuntimeException e) {
            LOG.error("what follows from a change of the files of TLS was not done completely", e);
        }
    }

    private void replace(TlsMaterial found) {
        users.forEach(user -> user.accept(found.newContext()));
        // Set last, so that a connection that uses the old files is never mistaken for an up-to-date one.
        material = found;
        if (!found.hasCertificate()) {
            LOG.info("new connections use the changed CAs or CRLs");
            return;
        }
        LOG.info(
                "new connections use the certificate of {}, serial number {}, valid until {}, from {}",
                found.certificate().getSubjectX500Principal(),
                found.certificate().getSerialNumber().toString(16),
                found.certificate().getNotAfter().toInstant(),
                tls.certFile());
    }

    private void complainOnce(TlsFilesException problem) {
        String complaint = String.valueOf(problem.getMessage());
        if (!complaint.equals(lastComplaint)) {
            lastComplaint = complaint;
            LOG.error(
                    "the files of TLS have changed, but cannot be used: {}; {}",
                    complaint,
                    material.hasCertificate()
                            ? "the certificate in use stays, valid until "
                                    + material.certificate().getNotAfter().toInstant()
                            : "the CAs in use stay");
        }
    }
}
