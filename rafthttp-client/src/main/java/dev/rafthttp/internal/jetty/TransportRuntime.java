package dev.rafthttp.internal.jetty;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.TransportStatus.Removal;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.PeerEnvironment;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.util.CloseDeadline;
import dev.rafthttp.internal.util.EventLoopThread;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.internal.util.SystemScheduler;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.tls.PeerTls;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.util.Jetty;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.eclipse.jetty.util.thread.ThreadPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the client half and the server half of one transport run on: the thread pool, the scheduler, the files of peer
 * TLS, and what all peers share.
 *
 * <p>The owner starts the runtime before the halves and closes it after them. All of them close within one deadline,
 * see {@link #closing}. Any thread. The runtime's own lock guards its state, and is not held while it stops.
 */
public final class TransportRuntime implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TransportRuntime.class);

    /** How long an idle thread is kept after a burst, or after a callback that blocks. */
    private static final int IDLE_THREAD_MILLIS = 1_000;

    private final TransportConfig config;
    private final ThreadPool threads;
    private final TransportThreads executor;
    private final SystemScheduler scheduler;
    private final Optional<TlsReloader> tls;
    private final PeerEnvironment environment;
    private final OwnThreads ownThreads = new OwnThreads();
    private final AtomicBoolean closed = new AtomicBoolean();

    // Guarded by this.
    private boolean started;
    private @Nullable CloseDeadline deadline;

    /**
     * Makes a runtime; no thread runs before {@link #start}, except for reports.
     *
     * @param coupler told of every stream; {@link StreamCoupler#NONE} unless the transport is a relay's
     * @throws IllegalArgumentException if the files of peer TLS cannot be used
     * @throws IllegalStateException if the version of Jetty is not supported
     */
    public TransportRuntime(
            TransportConfig config, RaftCallback callback, List<TransportListener> listeners, StreamCoupler coupler) {
        JettyVersion.check(Jetty.VERSION);
        this.config = config;
        String name = name();
        threads = config.executor()
                .<ThreadPool>map(users -> new BorrowedPool(task -> users.execute(ownThreads.mark(task))))
                .orElseGet(() -> threads(name));
        scheduler =
                config.scheduler().map(SystemScheduler::new).orElseGet(() -> new SystemScheduler(name + "-scheduler"));
        executor = new TransportThreads(threads, name + "-late", ownThreads);
        tls = config.tls().map(this::reloader);
        environment = new PeerEnvironment(config, callback, scheduler, executor, new Random(), listeners, coupler);
    }

    private String name() {
        return "rafthttp-" + config.memberId();
    }

    private QueuedThreadPool threads(String name) {
        QueuedThreadPool threads = new QueuedThreadPool() {
            @Override
            public Thread newThread(Runnable worker) {
                return super.newThread(ownThreads.mark(worker));
            }
        };
        threads.setName(name);
        threads.setDaemon(true);

        threads.setIdleTimeout(IDLE_THREAD_MILLIS);
        threads.setMaxEvictCount(threads.getMaxThreads());
        return threads;
    }

    private TlsReloader reloader(PeerTls files) {
        try {
            return new TlsReloader(files, scheduler, executor);
        } catch (TlsFilesException e) {
            scheduler.close();
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** What all peers share. */
    public PeerEnvironment environment() {
        return environment;
    }

    /** The threads of both halves. Only the runtime starts and stops them. */
    public ThreadPool threads() {
        return threads;
    }

    /** A scheduler for Jetty's client or server, which starts and stops it. It runs on the runtime's one timer thread. */
    public Scheduler newJettyScheduler() {
        return new ScheduledExecutorScheduler(scheduler.executor());
    }

    /** The files of peer TLS; empty if none are configured. */
    public Optional<TlsReloader> tls() {
        return tls;
    }

    /** What the first peer said that reported the removal of this member; empty if no peer has. */
    public Optional<Removal> removal() {
        return environment.reports().removal();
    }

    /**
     * Starts the threads, and begins to look for changed files of peer TLS.
     *
     * @throws IllegalStateException if the runtime was started or closed before
     */
    public synchronized void start() {
        if (started || deadline != null) {
            throw new IllegalStateException("the transport of member " + config.memberId() + " has been "
                    + (deadline == null ? "started" : "closed") + " before");
        }
        started = true;
        try {
            if (threads instanceof QueuedThreadPool own) {
                own.start();
            }
        } catch (Exception e) {
            throw new IllegalStateException("the threads of member " + config.memberId() + " cannot be started", e);
        }
        tls.ifPresent(TlsReloader::start);
        LOG.info(
                "member {} accepts messages of up to {}; the memory budget is {}",
                config.memberId(),
                LogText.size(config.maxMessageBytes()),
                LogText.size(config.memory().maxBytes()));
    }

    /**
     * Checks that a user's executor has a thread left. Call when the selectors have taken theirs.
     *
     * @throws IllegalStateException if it has none
     */
    public void checkExecutor() {
        if (config.executor().isPresent()
                && !executor.hasFreeThread(config.timers().streamTimeout())) {
            throw new IllegalStateException(
                    "the executor of member " + config.memberId() + " has started no task within "
                            + config.timers().streamTimeout().toMillis()
                            + " ms: the client and the server each keep one of its threads, so it needs more, as a cached pool has");
        }
    }

    /**
     * Runs the steps that close the transport. They wait for its threads, so if a callback on one of those asks, they run
     * on a new thread, and this returns at once.
     */
    public void runShutdown(Runnable steps) {
        if (ownThreads.includesCurrent() || EventLoopThread.isCurrent()) {
            Thread closer = new Thread(steps, name() + "-close");
            closer.setDaemon(true);
            closer.start();
        } else {
            steps.run();
        }
    }

    /**
     * Says that the transport is closing. The first call begins the configured time, which both halves and the runtime
     * share; changed files of peer TLS are no longer looked for.
     *
     * @return the same deadline at each call
     */
    public synchronized CloseDeadline closing() {
        CloseDeadline begun = deadline;
        if (begun == null) {
            begun = new CloseDeadline(config.timers().closeTimeout().toMillis(), scheduler::nanoTime);
            deadline = begun;
            tls.ifPresent(TlsReloader::close);
        }
        return begun;
    }

    /**
     * Ends every thread, within what is left of the deadline. Reports that Raft has not taken by then go on, on a
     * thread that ends with them. Later calls do nothing.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        CloseDeadline left = closing();
        // The pool finishes the reports that it has. It waits for threads that Raft holds, and then interrupts them.
        try {
            if (threads instanceof QueuedThreadPool own) {
                own.setStopTimeout(left.leftMillis());
                own.stop();
            }
        } catch (Exception e) {
            LOG.warn("the threads of member {} did not stop cleanly", config.memberId(), e);
        }
        executor.awaitLeft(left.leftMillis());
        scheduler.close();
    }
}
