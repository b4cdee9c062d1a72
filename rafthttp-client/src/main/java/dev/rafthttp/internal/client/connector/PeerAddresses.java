package dev.rafthttp.internal.client.connector;

import dev.rafthttp.internal.net.UrlHost;
import dev.rafthttp.internal.util.Failures;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
 * Finds a peer's addresses. An IP literal needs no lookup and resolves on the calling thread. Lookups of names run on
 * the pool, because the JDK blocks; at most one per name at a time. Any thread.
 *
 * <p>A cluster must not come apart because of its name server. A name that has had a response therefore keeps its last
 * addresses until the name server says that the name does not exist. A dial uses them while the name server is silent
 * or fails.
 *
 * <h2>How Java reports the failures of a name server</h2>
 *
 * Java passes on only the words of the C library, after the host and a colon. With Java 17 and 25 on glibc 2.36:
 *
 * <pre>
 *   NXDOMAIN                                       Name or service not known
 *   SERVFAIL, REFUSED, silence, a closed port      Temporary failure in name resolution
 *   NODATA, or SERVFAIL for one address family     No address associated with hostname
 *   any of them again, from Java's own cache       no words, only the host
 * </pre>
 *
 * Other words, for example in the system's language, do not mean that the name no longer exists. Dialling a wrong
 * address does less harm than not dialling a right one.
 */
public final class PeerAddresses implements SocketAddressResolver {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAddresses.class);

    /**
     * How long a dial waits for the name server if there are last addresses. A working name server responds in
     * milliseconds.
     */
    static final Duration SILENCE = Duration.ofMillis(200);

    /** The words of glibc and musl for a name that does not exist, EAI_NONAME. */
    private static final List<String> NO_SUCH_NAME = List.of(": Name or service not known", ": Name does not resolve");

    private final Lookup lookup;
    private final Executor executor;
    private final Scheduler scheduler;
    private final Duration patience;
    private final Duration silence;

    /** By host: every host that a peer has ever had. */
    private final Map<String, Name> names = new ConcurrentHashMap<>();

    /** Asks the name server; blocks. */
    @FunctionalInterface
    interface Lookup {
        InetAddress[] addressesOf(String host) throws UnknownHostException;
    }

    /**
     * Asks the name server as Java does.
     *
     * @param executor lookups block its threads
     * @param patience how long a dial waits for the address of a name that never had one
     */
    public PeerAddresses(Executor executor, Scheduler scheduler, Duration patience) {
        this(InetAddress::getAllByName, executor, scheduler, patience, SILENCE);
    }

    /**
     * @param lookup called on the executor's threads
     * @param patience how long a dial waits for the address of a name that never had one
     * @param silence how long a dial waits for the name server before it uses the last addresses
     */
    PeerAddresses(Lookup lookup, Executor executor, Scheduler scheduler, Duration patience, Duration silence) {
        this.lookup = lookup;
        this.executor = executor;
        this.scheduler = scheduler;
        this.patience = patience;
        this.silence = silence;
    }

    @Override
    public void resolve(String host, int port, Map<String, Object> context, Promise<List<InetSocketAddress>> promise) {
        if (UrlHost.isLiteral(host)) {
            InetSocketAddress address = new InetSocketAddress(host, port);
            if (!address.isUnresolved()) {
                promise.succeeded(List.of(address));
                return;
            }
        }
        names.computeIfAbsent(host, Name::new).resolve(port, promise);
    }

    /**
     * One host: its last known addresses, and the dials that wait for the lookup that is under way. Guarded by its own
     * monitor.
     */
    private final class Name {
        private final String host;
        private List<InetAddress> known = List.of();
        private final List<Waiting> waiting = new ArrayList<>();
        private boolean isLookedUp;

        Name(String host) {
            this.host = host;
        }

        void resolve(int port, Promise<List<InetSocketAddress>> promise) {
            Waiting dial = new Waiting(port, promise);
            boolean isFirst;
            Duration timeout;
            synchronized (this) {
                waiting.add(dial);
                isFirst = !isLookedUp;
                isLookedUp = true;
                timeout = known.isEmpty() ? patience : silence;
            }
            try {
                dial.timer = scheduler.schedule(() -> silent(dial), timeout.toMillis(), TimeUnit.MILLISECONDS);
                if (isFirst) {
                    executor.execute(this::lookUp);
                }
            } catch (RuntimeException | Error e) {
                // The pool has stopped, or there is no memory. Without a response, nobody would look the name up again.
                resolved(List.of(), e);
            }
        }

        private void lookUp() {
            try {
                resolved(Arrays.asList(lookup.addressesOf(host)), null);
            } catch (UnknownHostException | RuntimeException | Error failure) {
                resolved(List.of(), failure);
            }
        }

        /** @param failure null if the lookup found the addresses */
        private void resolved(List<InetAddress> addresses, @Nullable Throwable failure) {
            List<InetAddress> last;
            List<Waiting> told;
            synchronized (this) {
                if (failure == null || isEndOfName(failure)) {
                    known = addresses;
                }
                last = known;
                isLookedUp = false;
                told = List.copyOf(waiting);
                waiting.clear();
            }
            if (failure != null && !last.isEmpty()) {
                LOG.debug("the last addresses of {} are used, {}: {}", host, last, Failures.brief(failure));
            }
            for (Waiting dial : told) {
                dial.timer.cancel();
                if (failure == null || !last.isEmpty()) {
                    dial.succeed(last);
                } else {
                    dial.promise.failed(failure);
                }
            }
        }

        private static boolean isEndOfName(Throwable failure) {
            String words = String.valueOf(failure.getMessage());
            return failure instanceof UnknownHostException
                    && NO_SUCH_NAME.stream().anyMatch(words::endsWith);
        }

        private void silent(Waiting dial) {
            List<InetAddress> last;
            synchronized (this) {
                if (!waiting.remove(dial)) {
                    return;
                }
                last = known;
            }
            if (last.isEmpty()) {
                dial.promise.failed(new TimeoutException(
                        "no response about " + host + " from the name server within " + patience.toMillis() + " ms"));
            } else {
                dial.succeed(last);
            }
        }
    }

    /** A dial that waits for an address. */
    private static final class Waiting {
        private final int port;
        private final Promise<List<InetSocketAddress>> promise;
        /**
         * Until it is set there is nothing to cancel. A timer that runs nevertheless finds that the dial no longer
         * waits.
         */
        private volatile Scheduler.Task timer = () -> false;

        Waiting(int port, Promise<List<InetSocketAddress>> promise) {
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
