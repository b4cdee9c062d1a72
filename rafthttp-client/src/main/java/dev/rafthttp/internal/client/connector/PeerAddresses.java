package dev.rafthttp.internal.client.connector;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.net.UrlHost;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.util.Promise;
import org.eclipse.jetty.util.SocketAddressResolver;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves peer addresses. IP literals resolve on the calling thread. Host names resolve on the executor, because JDK
 * lookups block, with at most one lookup in flight per name. Thread-safe.
 *
 * <p>A DNS outage must not partition the cluster. The last resolved addresses of a name are therefore cached until the
 * name server reports that the name does not exist. Dials fall back to them when a lookup is slow or fails.
 *
 * <h2>How Java reports DNS failures</h2>
 *
 * Java exposes only the C library's error text, prefixed with the host. With Java 17 and 25 on glibc 2.36:
 *
 * <pre>
 *   NXDOMAIN                                       Name or service not known
 *   SERVFAIL, REFUSED, timeout, closed port        Temporary failure in name resolution
 *   NODATA, or SERVFAIL for one address family     No address associated with hostname
 *   any of these, from Java's negative cache       (the host only)
 * </pre>
 *
 * The C library translates these texts, so the first is also recognized in the language of this process. Unrecognized
 * text is treated as a temporary failure. Dialing a stale address is less harmful than not dialing a valid one.
 */
public final class PeerAddresses implements SocketAddressResolver {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAddresses.class);

    /**
     * How long a dial waits for a DNS lookup before falling back to cached addresses. A healthy name server responds in
     * milliseconds.
     */
    static final Duration FALLBACK_DELAY = Duration.ofMillis(200);

    /**
     * The maximum number of cached host names. A limit is needed because remotes can advertise any number of names over
     * time.
     */
    static final int MAX_NAMES = 1024;

    private final Lookup lookup;
    private final Executor executor;
    private final Scheduler scheduler;
    private final Duration lookupTimeout;
    private final Duration fallbackDelay;

    /** Lookup state by host name, least recently used first. */
    @GuardedBy("this") private final Map<String, Name> names = new LinkedHashMap<>(16, 0.75f, true);

    /** A blocking DNS lookup. */
    @FunctionalInterface
    interface Lookup {
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /**
     * Creates a resolver that uses the JDK's lookup.
     *
     * @param executor runs the blocking lookups
     * @param lookupTimeout how long a dial waits for a name with no cached addresses
     */
    public PeerAddresses(Executor executor, Scheduler scheduler, Duration lookupTimeout) {
        this(InetAddress::getAllByName, executor, scheduler, lookupTimeout, FALLBACK_DELAY);
    }

    /**
     * @param lookup called on the executor
     * @param lookupTimeout how long a dial waits for a name with no cached addresses
     * @param fallbackDelay how long a dial waits before falling back to cached addresses
     */
    PeerAddresses(
            Lookup lookup, Executor executor, Scheduler scheduler, Duration lookupTimeout, Duration fallbackDelay) {
        this.lookup = lookup;
        this.executor = executor;
        this.scheduler = scheduler;
        this.lookupTimeout = lookupTimeout;
        this.fallbackDelay = fallbackDelay;
    }

    @Override
    public void resolve(String host, int port, Map<String, Object> context, Promise<List<InetSocketAddress>> promise) {
        literal(host)
                .ifPresentOrElse(
                        address -> promise.succeeded(List.of(new InetSocketAddress(address, port))),
                        () -> nameOf(host).resolve(port, promise));
    }

    /** Returns a host's last resolved addresses. If there are none, starts a lookup for the benefit of later calls. */
    public List<InetAddress> known(String host) {
        return literal(host).map(List::of).orElseGet(() -> nameOf(host).known());
    }

    private static Optional<InetAddress> literal(String host) {
        return UrlHost.isLiteral(host)
                ? Optional.ofNullable(new InetSocketAddress(host, 0).getAddress())
                : Optional.empty();
    }

    private synchronized Name nameOf(String host) {
        Name name = names.computeIfAbsent(host, Name::new);
        if (names.size() > MAX_NAMES) {
            names.remove(names.keySet().iterator().next());
        }
        return name;
    }

    /** The cached addresses of one host, and the dials waiting for its current lookup. Guarded by its own monitor. */
    private final class Name {
        private final String host;

        @GuardedBy("this") private List<InetAddress> cached = List.of();

        @GuardedBy("this") private final List<PendingDial> waiting = new ArrayList<>();

        @GuardedBy("this") private boolean lookupInFlight;

        Name(String host) {
            this.host = host;
        }

        void resolve(int port, Promise<List<InetSocketAddress>> promise) {
            PendingDial dial = new PendingDial(port, promise);
            boolean isFirst;
            Duration timeout;
            synchronized (this) {
                waiting.add(dial);
                isFirst = !lookupInFlight;
                lookupInFlight = true;
                timeout = cached.isEmpty() ? lookupTimeout : fallbackDelay;
            }
            try {
                dial.timer = scheduler.schedule(() -> onTimeout(dial), timeout.toMillis(), TimeUnit.MILLISECONDS);
                if (isFirst) {
                    executor.execute(this::lookUp);
                }
            } catch (Throwable e) {
                // The timer has stopped or memory is exhausted. Mark the lookup as failed, because it would otherwise
                // remain pending and block all later lookups of this name.
                resolved(List.of(), e);
            }
        }

        List<InetAddress> known() {
            synchronized (this) {
                if (!cached.isEmpty() || lookupInFlight) {
                    return cached;
                }
            }
            resolve(0, Promise.noop());
            return List.of();
        }

        private void lookUp() {
            try {
                resolved(Arrays.asList(lookup.addressesOf(host)), null);
            } catch (Throwable failure) {
                resolved(List.of(), failure);
            }
        }

        /** @param failure the lookup error, or null on success */
        private void resolved(List<InetAddress> addresses, @Nullable Throwable failure) {
            List<InetAddress> last;
            List<PendingDial> dials;
            boolean isDefinite = failure == null
                    || (failure instanceof UnknownHostException unknown && NoSuchName.isCauseOf(unknown));
            synchronized (this) {
                if (isDefinite) {
                    cached = addresses;
                }
                last = cached;
                lookupInFlight = false;
                dials = List.copyOf(waiting);
                waiting.clear();
            }
            if (failure != null && !last.isEmpty()) {
                LOG.debug(
                        "DNS lookup of {} failed; using cached addresses {}: {}", host, last, Failures.brief(failure));
            }
            for (PendingDial dial : dials) {
                dial.timer.cancel();
                if (failure == null || !last.isEmpty()) {
                    dial.succeed(last);
                } else {
                    dial.promise.failed(failure);
                }
            }
        }

        private void onTimeout(PendingDial dial) {
            List<InetAddress> last;
            synchronized (this) {
                if (!waiting.remove(dial)) {
                    return;
                }
                last = cached;
            }
            if (last.isEmpty()) {
                dial.promise.failed(new TimeoutException(
                        "DNS lookup of " + host + " timed out after " + lookupTimeout.toMillis() + " ms"));
            } else {
                dial.succeed(last);
            }
        }
    }

    /** A dial waiting for a lookup result. */
    private static final class PendingDial {
        private final int port;
        private final Promise<List<InetSocketAddress>> promise;
        /**
         * The timeout task, which is a no-op placeholder until the timeout is scheduled. A timeout that fires after the
         * dial has completed is ignored.
         */
        private volatile Scheduler.Task timer = () -> false;

        PendingDial(int port, Promise<List<InetSocketAddress>> promise) {
            this.port = port;
            this.promise = promise;
        }

        private void succeed(List<InetAddress> addresses) {
            promise.succeeded(addresses.stream()
                    .map(address -> new InetSocketAddress(address, port))
                    .toList());
        }
    }
}
