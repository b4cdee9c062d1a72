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
 * Reads the files of peer TLS again and again, and gives those who make connections a new context when they have
 * changed.
 *
 * <p>By content, not by events of the file system: what orchestrators mount is replaced by way of symbolic links, and a
 * network file system tells nothing. Files that cannot be used leave the last ones in use, and are told of once.
 *
 * <p>One check follows the other, each on a thread of the executor, since reading blocks; so its own state needs no
 * lock.
 */
public final class TlsReloader {
    private static final Logger LOG = LoggerFactory.getLogger(TlsReloader.class);

    /**
     * The longest pause between two looks. A certificate is renewed days before it ends; and a few small files that the
     * page cache has cost nothing.
     */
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
     * Reads the files a first time.
     *
     * @param scheduler says when to look; its thread does not read
     * @param executor reads; as in the peers' environment
     * @throws TlsFilesException naming every file that cannot be used, and why
     */
    public TlsReloader(PeerTls tls, Scheduler scheduler, Executor executor) throws TlsFilesException {
        this.tls = tls;
        this.scheduler = scheduler;
        this.executor = executor;
        this.material = TlsMaterial.load(tls);
    }

    /** The files, and what is asked of peers. */
    public PeerTls files() {
        return tls;
    }

    /**
     * Gives a context now, and a new one whenever the files have changed, on a thread of the executor.
     *
     * @param user gets contexts that nobody else has
     */
    public void follow(Consumer<SSLContext> user) {
        users.add(user);
        user.accept(material.newContext());
    }

    /**
     * Tells a watcher after every look what new connections use now, on a thread of the executor, one call at a time.
     */
    public void watch(Consumer<TlsMaterial> watcher) {
        watchers.add(watcher);
    }

    /** The time by which the files are read again. */
    public Clock clock() {
        return scheduler;
    }

    /** What new connections use now. */
    public TlsMaterial material() {
        return material;
    }

    /** Begins to look. To be called once, after every {@link #follow}. */
    public void start() {
        long pause = Math.max(
                SHORTEST_INTERVAL_NANOS,
                Math.min(INTERVAL_NANOS, tls.renewalStep().toNanos()));
        checks = scheduler.repeat(() -> executor.execute(this::check), pause, pause);
        if (closed) {
            checks.cancel();
        }
    }

    /** Stops looking. */
    public void close() {
        closed = true;
        checks.cancel();
    }

    private void check() {
        // A file system that hangs holds one thread, and not one more after each pause.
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
        // Last, so that no connection is taken for a new one that began with the earlier files.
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
