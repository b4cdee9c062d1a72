package dev.rafthttp.internal.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.AccessLimits;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the connections to a peer port or an API port and enforces the connection limits. See docs/adr/0007.
 *
 * <p>A connection is unauthenticated until it is {@linkplain #admit assigned to an owner}: a member, or the holder of
 * the API token. When there are too many unauthenticated connections, the least recently used one from the busiest
 * address is closed. The first few connections from a member's address do not count toward that. Owners identify
 * themselves promptly, so they can connect even while other clients hold connections open. Jetty's own limit would stop
 * accepting instead.
 *
 * <p>Thread-safe. State is guarded by this object's monitor, which is never held while closing a connection.
 */
public final class ConnectionLimiter implements Connection.Listener {
    private static final String TRACKED = TrackedConnection.class.getName();
    private static final String LIMITER = ConnectionLimiter.class.getName();

    /** The interval between checks for header timeouts. */
    private static final long TICK_MILLIS = 500;

    /**
     * The number of unauthenticated connections that each limiter may keep even when the process-wide limit is
     * exceeded, so that members can still connect.
     */
    private static final int MIN_UNAUTHENTICATED = 32;

    /**
     * The heap size that the connections of all limiters require. The memory budget does not cover them. If this
     * exceeds the actual heap, each member can still open {@code AccessLimits.MIN_CONNECTIONS_PER_MEMBER} connections.
     */
    private static final AtomicLong PROCESS_BYTES = new AtomicLong();

    /** The part of {@link #PROCESS_BYTES} for connections with an owner. Only this part can lower an owner's limit. */
    private static final AtomicLong OWNED_BYTES = new AtomicLong();

    /** The limiters that have connections. */
    private static final Set<ConnectionLimiter> ACTIVE = ConcurrentHashMap.newKeySet();

    private final Limits limits;
    private final MemberAddresses members;
    private final LongSupplier nanoTime;
    private final Map<Integer, Long> rejectedRequests = new ConcurrentHashMap<>();
    private final Map<Reason, LongAdder> counts = new EnumMap<>(Reason.class);
    private final RateLimitedLogger log;

    // The sets of unauthenticated connections are in LRU order.
    @GuardedBy("this") private final Map<EndPoint, TrackedConnection> all = new HashMap<>();

    @GuardedBy("this") private final Set<TrackedConnection> unauthenticated = new LinkedHashSet<>();

    @GuardedBy("this") private final Map<ClientAddress, Set<TrackedConnection>> unauthenticatedByAddress = new HashMap<>();

    @GuardedBy("this") private final Map<Object, Set<TrackedConnection>> byOwner = new HashMap<>();

    @GuardedBy("this") private boolean isTicking;

    @GuardedBy("this") private @Nullable Scheduler scheduler;

    /** The reason for closing a connection. */
    enum Reason {
        TOO_MANY("too many unauthenticated connections"),
        TOO_MANY_FROM_ADDRESS("too many unauthenticated connections from this address"),
        TOO_MANY_OF_MEMBER("too many connections from this member or API client"),
        SLOW_HEADERS("timed out reading request headers");

        private final String text;

        Reason(String text) {
            this.text = text;
        }
    }

    /** The owner of a member's connections that carry no Raft traffic. They cannot displace those that do. */
    private record Certified(Object member) {}

    /**
     * The connection limits of one server.
     *
     * @param perAddress the limit on unauthenticated connections from one address
     * @param heapBytes the heap size that each connection requires, or 0 to exempt the server from the process-wide
     *     limit
     */
    public record Limits(
            int total, int unauthenticated, int perAddress, int perOwner, Duration headerTimeout, int heapBytes) {
        /** Returns the limits of a peer port. */
        public static Limits of(AccessLimits access, int heapBytes) {
            return new Limits(
                    access.connections(),
                    access.unauthenticatedConnections(),
                    access.unauthenticatedConnectionsPerAddress(),
                    access.connectionsPerMember(),
                    access.headerTimeout(),
                    heapBytes);
        }
    }

    public ConnectionLimiter(Limits limits, MemberAddresses members, LongSupplier nanoTime) {
        this.limits = limits;
        this.members = members;
        this.nanoTime = nanoTime;
        for (Reason reason : Reason.values()) {
            counts.put(reason, new LongAdder());
        }
        this.log = new RateLimitedLogger(ConnectionLimiter.class, nanoTime);
    }

    /** Tracks a connector's connections. Call before it starts. Connectors of one server may share a limiter. */
    public synchronized void addTo(AbstractConnector connector) {
        scheduler = connector.getScheduler();
        connector.addEventListener(this);
    }

    /** Wraps the server's handler to track which connections are in use. */
    public Handler before(Handler handler) {
        return new Handler.Wrapper(handler) {
            @Override
            public boolean handle(Request request, Response response, Callback callback) throws Exception {
                onRequest(request, response);
                return super.handle(request, response, callback);
            }
        };
    }

    /** With TLS, Jetty calls this twice: once for the TLS connection and once for the nested HTTP connection. */
    @Override
    public void onOpened(Connection connection) {
        TrackedConnection tracked = track(outermost(connection.getEndPoint()));
        enforceProcessLimit();
        if (connection instanceof ConnectionMetaData http) {
            tracked.readBy(connection);
            http.setAttribute(TRACKED, tracked);
            http.setAttribute(LIMITER, this);
        }
    }

    /**
     * Enforces the process-wide connection limit by evicting a connection from the limiter that has the most
     * unauthenticated connections.
     */
    private void enforceProcessLimit() {
        if (exceedsHeap(PROCESS_BYTES)) {
            ACTIVE.stream()
                    .filter(each -> each.limits.heapBytes() > 0)
                    .max(Comparator.comparingInt(ConnectionLimiter::unauthenticatedCount))
                    .ifPresent(ConnectionLimiter::evictUnauthenticated);
        }
    }

    private boolean exceedsHeap(AtomicLong bytes) {
        return limits.heapBytes() > 0 && bytes.get() > MemoryBudget.HEAP_BYTES;
    }

    private synchronized int unauthenticatedCount() {
        return unauthenticated.size();
    }

    private void evictUnauthenticated() {
        TrackedConnection evicted;
        synchronized (this) {
            if (unauthenticated.size() <= MIN_UNAUTHENTICATED) {
                return;
            }
            evicted = oldestOfBusiestAddress();
            untrack(evicted);
        }
        close(evicted, Reason.TOO_MANY);
    }

    private TrackedConnection track(EndPoint endPoint) {
        TrackedConnection evicted;
        Reason reason;
        TrackedConnection tracked;
        synchronized (this) {
            TrackedConnection existing = all.get(endPoint);
            if (existing != null) {
                return existing;
            }
            tracked = new TrackedConnection(
                    endPoint, members.classify(endPoint.getRemoteSocketAddress()), nanoTime.getAsLong());
            register(tracked);
            unauthenticated.add(tracked);
            Set<TrackedConnection> sameAddress =
                    unauthenticatedByAddress.computeIfAbsent(tracked.address, any -> new LinkedHashSet<>());
            sameAddress.add(tracked);
            boolean isAddressFull = sameAddress.size() > limits.perAddress();
            if (!isAddressFull && unauthenticated.size() <= limits.unauthenticated() && all.size() <= limits.total()) {
                scheduleTick();
                return tracked;
            }
            reason = isAddressFull ? Reason.TOO_MANY_FROM_ADDRESS : Reason.TOO_MANY;
            evicted = isAddressFull ? sameAddress.iterator().next() : oldestOfBusiestAddress();
            untrack(evicted);
        }
        close(evicted, reason);
        return tracked;
    }

    /** Spares members' addresses, unless they hold so many connections that a new address would evict only itself. */
    @SuppressWarnings("GuardedBy") // The stream runs with the lock held.
    @GuardedBy("this") private TrackedConnection oldestOfBusiestAddress() {
        long unknown = unauthenticated.stream()
                .filter(each -> !each.address.isMember())
                .count();
        int spared = unknown > unauthenticated.size() / 4 ? ClientAddress.PRIORITY_CONNECTIONS : 0;
        return Collections.max(
                unauthenticated,
                Comparator.comparingInt(each -> unauthenticatedByAddress
                                .getOrDefault(each.address, Set.of())
                                .size()
                        - (each.address.isMember() ? spared : 0)));
    }

    /** Marks an unauthenticated connection as most recently used. */
    private synchronized void touch(TrackedConnection tracked) {
        Set<TrackedConnection> sameAddress = unauthenticatedByAddress.get(tracked.address);
        if (sameAddress != null && sameAddress.remove(tracked)) {
            sameAddress.add(tracked);
            unauthenticated.remove(tracked);
            unauthenticated.add(tracked);
        }
    }

    /** Also called when HTTP is upgraded to another protocol, to which these limits do not apply. */
    @Override
    public synchronized void onClosed(Connection connection) {
        TrackedConnection tracked = all.get(outermost(connection.getEndPoint()));
        if (tracked != null) {
            untrack(tracked);
        }
    }

    private synchronized void register(TrackedConnection tracked) {
        all.put(tracked.endPoint, tracked);
        PROCESS_BYTES.addAndGet(limits.heapBytes());
        ACTIVE.add(this);
    }

    private synchronized void untrack(TrackedConnection tracked) {
        all.remove(tracked.endPoint);
        PROCESS_BYTES.addAndGet(-limits.heapBytes());
        if (all.isEmpty()) {
            ACTIVE.remove(this);
        }
        if (tracked.owner == null) {
            unauthenticated.remove(tracked);
            remove(unauthenticatedByAddress, tracked.address, tracked);
        } else {
            OWNED_BYTES.addAndGet(-limits.heapBytes());
            remove(byOwner, tracked.owner, tracked);
        }
    }

    private static <K> void remove(Map<K, Set<TrackedConnection>> byKey, K key, TrackedConnection tracked) {
        Set<TrackedConnection> connections = byKey.get(key);
        if (connections != null && connections.remove(tracked) && connections.isEmpty()) {
            byKey.remove(key);
        }
    }

    /** Returns the socket below any TLS layer. */
    public static EndPoint outermost(EndPoint endPoint) {
        EndPoint outer = endPoint;
        while (outer instanceof EndPoint.Wrapper wrapper) {
            outer = wrapper.unwrap();
        }
        return outer;
    }

    /** Marks the connection as in use until the response is complete. */
    private void onRequest(Request request, Response response) {
        if (!(request.getConnectionMetaData().getAttribute(TRACKED) instanceof TrackedConnection tracked)) {
            return;
        }
        tracked.requestStarted();
        touch(tracked);
        Request.addCompletionListener(request, failure -> {
            tracked.requestEnded();
            int status = response.getStatus();
            if (HttpStatus.isClientError(status) || HttpStatus.isServerError(status)) {
                rejectedRequests.merge(status, 1L, Long::sum);
            }
        });
    }

    /**
     * Assigns a connection to the owner that sent a request on it.
     *
     * @return false if the owner is at its connection limit, in which case the caller must reject the request
     */
    public static boolean admit(Object owner, ConnectionMetaData connection) {
        return !(connection.getAttribute(LIMITER) instanceof ConnectionLimiter limiter)
                || limiter.admit(owner, connection.getConnection().getEndPoint());
    }

    /**
     * Assigns a connection to the member whose certificate it has, for requests that name no sender. etcd opens one
     * such connection for each lease renewal in flight, so a member may have as many as all unauthenticated clients
     * together. That applies only while half of the total remains for others. Further connections keep their current
     * owner, if any.
     */
    public void admitCertified(Object member, EndPoint endPoint) {
        int extended = owned() < limits.total() / 2 ? limits.unauthenticated() : 0;
        assign(new Certified(member), endPoint, Math.max(limits.perOwner(), extended));
    }

    private synchronized int owned() {
        return all.size() - unauthenticated.size();
    }

    /** Implements {@link #admit(Object, ConnectionMetaData)} for this limiter. */
    boolean admit(Object owner, EndPoint endPoint) {
        boolean isAdmitted = assign(owner, endPoint, limits.perOwner());
        if (!isAdmitted) {
            count(Reason.TOO_MANY_OF_MEMBER, members.classify(endPoint.getRemoteSocketAddress()));
        }
        return isAdmitted;
    }

    private boolean assign(Object owner, EndPoint endPoint, int maxConnections) {
        Optional<TrackedConnection> unused = Optional.empty();
        synchronized (this) {
            TrackedConnection tracked = all.get(outermost(endPoint));
            if (tracked == null || owner.equals(tracked.owner)) {
                // The connection is already closed or already assigned to this owner.
                return true;
            }
            Set<TrackedConnection> connections = byOwner.getOrDefault(owner, Set.of());
            int limit = exceedsHeap(OWNED_BYTES) ? AccessLimits.MIN_CONNECTIONS_PER_MEMBER : maxConnections;
            if (connections.size() >= limit) {
                unused = connections.stream().filter(each -> !each.isInUse()).findFirst();
                if (unused.isEmpty()) {
                    return false;
                }
                untrack(unused.get());
            }
            untrack(tracked);
            tracked.owner = owner;
            register(tracked);
            OWNED_BYTES.addAndGet(limits.heapBytes());
            byOwner.computeIfAbsent(owner, any -> new LinkedHashSet<>()).add(tracked);
        }
        if (outermost(endPoint) instanceof AcceptedEndPoint accepted) {
            accepted.authenticated();
        }
        unused.ifPresent(each -> close(each, Reason.TOO_MANY_OF_MEMBER));
        return true;
    }

    private void close(TrackedConnection tracked, Reason reason) {
        count(reason, tracked.address);
        tracked.endPoint.close();
    }

    private void count(Reason reason, ClientAddress address) {
        Objects.requireNonNull(counts.get(reason)).increment();
        log.forReason(reason).warn("rejected connection from {}: {}", address, reason.text);
    }

    /** Returns the number of connections closed or rejected for the given reason. */
    long count(Reason reason) {
        return Objects.requireNonNull(counts.get(reason)).sum();
    }

    /** Returns the number of responses with a status of 400 or above, by status. */
    public SortedMap<Integer, Long> rejectedRequests() {
        return new TreeMap<>(rejectedRequests);
    }

    /** Returns the nonzero {@linkplain #count(Reason) counts} by reason. */
    public SortedMap<String, Long> rejectedConnections() {
        SortedMap<String, Long> result = new TreeMap<>();
        counts.forEach((reason, count) -> {
            if (count.sum() > 0) {
                result.put(reason.name().toLowerCase(Locale.ROOT), count.sum());
            }
        });
        return result;
    }

    /** Schedules the timer that all connections share, unless it is already scheduled or no connections are open. */
    private synchronized void scheduleTick() {
        Scheduler timer = scheduler;
        if (timer != null && !isTicking && !all.isEmpty()) {
            timer.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
            // Set the flag only after scheduling succeeds. If schedule() throws an OutOfMemoryError, the next new
            // connection tries again.
            isTicking = true;
        }
    }

    private void tick() {
        try {
            closeTimedOut();
        } finally {
            synchronized (this) {
                isTicking = false;
                scheduleTick();
            }
        }
    }

    /** Closes connections that have exceeded the header timeout. */
    void closeTimedOut() {
        long now = nanoTime.getAsLong();
        List<TrackedConnection> late;
        synchronized (this) {
            late = all.values().stream()
                    .filter(each -> each.isHeaderTimeoutExceeded(
                            now, limits.headerTimeout().toNanos()))
                    .toList();
            late.forEach(this::untrack);
        }
        late.forEach(each -> close(each, Reason.SLOW_HEADERS));
    }
}
