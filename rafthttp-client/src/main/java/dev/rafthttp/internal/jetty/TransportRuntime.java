package dev.rafthttp.internal.jetty;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.certificate.CertificateNames;
import dev.rafthttp.internal.concurrent.CloseDeadline;
import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.concurrent.SystemScheduler;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.memory.CgroupLimit;
import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsReloader;
import dev.rafthttp.internal.tls.TlsUsage;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.eclipse.jetty.util.thread.ThreadPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The resources shared by a transport's client and server: the thread pool, scheduler, TLS files and peer environment.
 *
 * <p>The owner starts the runtime before the client and server, and closes it after them. All three share one close
 * deadline; see {@link #closing}. Thread-safe. The runtime's lock guards its state and is not held while stopping
 * threads.
 */
public final class TransportRuntime implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TransportRuntime.class);

    /** Keep-alive time for the extra threads started by a burst or a blocking callback. */
    private static final int IDLE_THREAD_MILLIS = 1_000;

    private final TransportConfig config;
    private final ThreadPool threads;
    private final TransportThreads executor;
    private final SystemScheduler scheduler;
    private final Optional<TlsReloader> tls;

    private final Optional<CallbackNode> callback;
    private final PeerEnvironment environment;
    private final ContextLoader loader = ContextLoader.current();
    private final OwnThreads ownThreads = new OwnThreads(loader);
    private final AtomicBoolean closed = new AtomicBoolean();

    @GuardedBy("this") private boolean started;

    @GuardedBy("this") private @Nullable CloseDeadline deadline;

    /**
     * Creates the runtime of an application that embeds the library. Before {@link #start} is called, threads are
     * started only to run its callback.
     *
     * @throws IllegalArgumentException if the peer TLS files are invalid
     */
    public TransportRuntime(
            TransportConfig config, RaftCallback callback, List<TransportListener> listeners, RelayHooks hooks) {
        this(
                config,
                listeners,
                hooks,
                pool -> new CallbackNode(
                        callback,
                        config.callbackExecutor(),
                        pool,
                        UnaryOperator.identity(),
                        config.memory().ledger(),
                        System::nanoTime));
    }

    /**
     * Creates the runtime of an application that attaches its own nodes. None is attached at first.
     *
     * @throws IllegalArgumentException if the peer TLS files are invalid
     */
    public TransportRuntime(
            TransportConfig config, ReportHandler reports, List<TransportListener> listeners, RelayHooks hooks) {
        this(config, listeners, hooks, pool -> reports);
    }

    private TransportRuntime(
            TransportConfig config,
            List<TransportListener> listeners,
            RelayHooks hooks,
            Function<Executor, ReportHandler> application) {
        this.config = config;
        String name = name();
        threads = config.executor()
                .<ThreadPool>map(supplied -> new BorrowedPool(supplied, name, ownThreads))
                .orElseGet(() -> threads(name));
        scheduler =
                config.scheduler().map(SystemScheduler::new).orElseGet(() -> new SystemScheduler(name + "-scheduler"));
        executor =
                new TransportThreads(threads instanceof BorrowedPool borrowed ? borrowed::executeOrFallBack : threads);
        tls = config.tls().map(files -> reloader(files, usage(files, hooks)));
        ReportHandler reports = application.apply(executor);
        callback = reports instanceof CallbackNode node ? Optional.of(node) : Optional.empty();
        environment = new PeerEnvironment(
                config, callback.orElse(null), reports, scheduler, executor, new Random(), listeners, hooks);
    }

    /** Returns the node of an application that embeds the library, or empty in a sidecar or relay. */
    public Optional<CallbackNode> callback() {
        return callback;
    }

    private String name() {
        return "rafthttp-" + config.memberId();
    }

    private QueuedThreadPool threads(String name) {
        QueuedThreadPool threads = new FallbackPool(name) {
            @Override
            public Thread newThread(Runnable worker) {
                return super.newThread(ownThreads.mark(worker));
            }
        };

        threads.setIdleTimeout(IDLE_THREAD_MILLIS);
        threads.setMaxEvictCount(threads.getMaxThreads());
        return threads;
    }

    private TlsReloader reloader(PeerTls files, TlsUsage usage) {
        try {
            return new TlsReloader(files, usage, scheduler, executor);
        } catch (TlsFilesException e) {
            scheduler.close();
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Describes the checks that peers with the same settings apply to this member's certificates. */
    private TlsUsage usage(PeerTls files, RelayHooks hooks) {
        if (config.isListenerPlain()) {
            return TlsUsage.CLIENT;
        }
        List<URI> urls = config.peerUrls();
        List<String> hosts = urls.stream().map(url -> UrlHost.of(url).name()).toList();
        MemberBinding binding = files.binding();
        return new TlsUsage(
                true,
                server -> hosts.isEmpty()
                                || binding.hasUriTemplate()
                                || hosts.stream().anyMatch(host -> CertificateNames.isForHost(server, host))
                        ? Optional.empty()
                        : Optional.of("is not valid for the advertised host " + String.join(" or ", hosts)
                                + "; reissue it with that subject alternative name"),
                hooks.clientCertificateCheck(client -> urls.isEmpty() || !files.clientCertAuth()
                        ? Optional.empty()
                        : binding.rejectionReason(client, config.memberId(), urls)
                                .map(reason -> "does not identify member " + config.memberId()
                                        + "; reissue it with the name "
                                        + binding.describeExpectedNames(config.memberId(), urls)
                                        + ", or bind members by another name")));
    }

    public PeerEnvironment environment() {
        return environment;
    }

    /** Returns the thread pool shared by the client and server. Only the runtime starts and stops it. */
    public ThreadPool threads() {
        return threads;
    }

    /** Returns a Jetty scheduler backed by the runtime's timer thread. The client or server manages its lifecycle. */
    public Scheduler newJettyScheduler() {
        return new ScheduledExecutorScheduler(scheduler.executor());
    }

    /** Returns the peer TLS file reloader, or empty if no files are configured. */
    public Optional<TlsReloader> tls() {
        return tls;
    }

    /**
     * Starts the thread pool and begins watching the peer TLS files.
     *
     * @throws IllegalStateException if the runtime is already started or closed
     */
    public synchronized void start() {
        CgroupLimit.checkHeap();
        if (started || deadline != null) {
            throw new IllegalStateException("transport for member " + config.memberId() + " is already "
                    + (deadline == null ? "started" : "closed"));
        }
        started = true;
        try {
            if (threads instanceof QueuedThreadPool own) {
                own.start();
            }
        } catch (Exception e) {
            throw new IllegalStateException("failed to start the thread pool for member " + config.memberId(), e);
        }
        tls.ifPresent(TlsReloader::start);
        LOG.info(
                "member {} accepts messages of up to {}; the memory budget is {}",
                config.memberId(),
                LogText.size(config.maxMessageBytes()),
                LogText.size(config.memory().maxBytes()));
    }

    /**
     * Runs the steps that start the client and the server, whose selectors and acceptors each keep a thread.
     *
     * @throws IllegalStateException if a user-supplied executor has no thread left afterward
     */
    public void runStartup(Runnable steps) {
        if (threads instanceof BorrowedPool borrowed) {
            borrowed.withoutFallback(() -> {
                steps.run();
                checkFreeThread();
            });
        } else {
            steps.run();
        }
    }

    private void checkFreeThread() {
        CountDownLatch ran = new CountDownLatch(1);
        threads.execute(ran::countDown);
        if (!Interrupts.awaitUninterruptibly(config.timers().streamTimeout().toMillis(), ran::await)) {
            throw new IllegalStateException(
                    "the executor for member " + config.memberId() + " did not run a task within "
                            + config.timers().streamTimeout().toMillis()
                            + " ms; use a larger or cached thread pool (the client occupies one thread, and each"
                            + " listen address two)");
        }
    }

    /**
     * Runs the shutdown steps, which wait for the transport's threads. If called from one of those threads, runs the
     * steps on a new thread and returns immediately.
     */
    public void runShutdown(Runnable steps) {
        // The threads that the steps start inherit the loader.
        Runnable withLoader = loader.wrap(steps);
        if (ownThreads.includesCurrent() || IoThread.isCurrent()) {
            Thread closer = new Thread(withLoader, name() + "-close");
            closer.setDaemon(true);
            closer.start();
        } else {
            Interrupts.deferDuring(withLoader);
        }
    }

    /**
     * Marks the transport as closing. The first call stops watching the TLS files and starts the close timeout, which
     * the client, server and runtime share.
     *
     * @return the same deadline on every call
     */
    public synchronized CloseDeadline closing() {
        CloseDeadline current = deadline;
        if (current == null) {
            current = new CloseDeadline(config.timers().closeTimeout().toMillis(), scheduler::nanoTime);
            deadline = current;
            tls.ifPresent(TlsReloader::close);
        }
        return current;
    }

    /**
     * Stops all threads within the remaining close timeout. Any callbacks that are still pending afterward run on a
     * temporary thread. Idempotent.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        CloseDeadline left = closing();
        Interrupts.runUninterruptibly("close-" + name(), () -> stopPool(left));
        executor.awaitPending(left.leftMillis());
        callback.ifPresent(node -> node.flush(left.leftMillis()));
        scheduler.close();
    }

    private void stopPool(CloseDeadline left) {
        // Stopping the pool lets pending callbacks finish. The pool waits for threads that are blocked in a Raft
        // callback, and then interrupts them.
        try {
            if (threads instanceof QueuedThreadPool own) {
                own.setStopTimeout(left.leftMillis());
                own.stop();
            }
        } catch (Exception e) {
            LOG.warn("thread pool for member {} did not stop cleanly", config.memberId(), e);
        }
    }
}
