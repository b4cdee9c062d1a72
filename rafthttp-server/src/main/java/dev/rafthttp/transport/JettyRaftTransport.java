package dev.rafthttp.transport;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.config.Capacities;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.config.TransportConfig.TlsContext;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.relay.StreamCoupler;
import dev.rafthttp.internal.snapshot.SnapshotScheduler;
import dev.rafthttp.internal.tls.TlsFileException;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.util.ProxyUrl;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RaftTransport} on Jetty.
 *
 * <pre>{@code
 * RaftTransport transport = JettyRaftTransport.builder(new MemberId(1), new ClusterId(0xcafe))
 *         .listen("10.0.0.1", 2380)
 *         .peer(new MemberId(2), "http://10.0.0.2:2380")
 *         .build(envelope -> {
 *             inbox.add(envelope.message());
 *             return RaftCallback.ACCEPTED;
 *         });
 * transport.start();
 * }</pre>
 *
 * <p>With {@link Builder#listen} it runs its own Jetty server; {@link #mountOn} adds its servlets to the application's
 * server. Any thread.
 */
public sealed interface JettyRaftTransport extends RaftTransport permits ListeningTransport {

    /** Returns a builder for the transport of one member of one cluster. Every setting has a default. */
    static Builder builder(MemberId member, ClusterId cluster) {
        return new InternalBuilder(member, cluster);
    }

    /** The URLs of the transport's own server, with the bound ports. Empty unless that server is running. */
    List<URI> urls();

    /**
     * Adds the transport's servlets, {@code /raft} and below, to the application's server. They respond with 503 until
     * {@link #start}.
     *
     * <p>That server owns the connections, so it has to limit them, and a warning says so. Its connector does the TLS
     * handshake, and must request client certificates if they are required. The transport still enforces its TLS
     * settings, and responds with 412 if a connection does not meet them. With {@link Builder#sslContext} and client
     * certificates, the connector must use that same context. Over HTTP/2, a stream that ends resets only its own
     * HTTP/2 stream.
     *
     * @param context must be at the root, where peers expect {@code /raft}. The idle timeout of its server must exceed
     *     {@link Builder#streamTimeout}
     * @throws IllegalStateException if {@link Builder#accessLimits} changes more than the minimum body rate
     */
    void mountOn(ServletContextHandler context);

    /**
     * The threads on which all peers depend, by name: the timer, the pool, the writers and each selector. For health
     * checks: if one does not run a task within seconds, something blocks it, such as a callback.
     */
    Map<String, Executor> threads();

    /** The number of connections that {@link Builder#accessLimits} closed, by reason, such as {@code slow_headers}. */
    SortedMap<String, Long> rejectedConnections();

    /** The number of responses with a status of 400 or above, by status. */
    SortedMap<Integer, Long> rejectedRequests();

    /**
     * The settings of a transport. Each method throws {@link IllegalArgumentException} for a value outside its range;
     * {@link #build} checks the combination. Durations are from 100 ms to 365 days unless stated. Not thread-safe.
     */
    sealed class Builder permits InternalBuilder {
        /** Leaves several milliseconds for the intervals that derive from a timeout. */
        private static final Duration MIN_TIMEOUT = Duration.ofMillis(100);

        /** As good as never, and far from overflowing in nanoseconds. */
        private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

        private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

        /** A peer may use half of the receive budget, so the budget must hold the largest message twice. */
        private static final int BUDGET_PER_MESSAGE = 2;

        /** A post needs twice as much, because its body and its decoded message are in memory together. */
        private static final int BUDGET_PER_POST = 4;

        private final MemberId member;
        private final ClusterId cluster;
        private final List<InetSocketAddress> addresses = new ArrayList<>();
        private final Map<MemberId, List<URI>> peers = new LinkedHashMap<>();
        private final List<TransportListener> listeners = new ArrayList<>();
        private List<URI> peerUrls = List.of();
        private ServerVersion serverVersion = ServerVersion.DEFAULT;
        private Dialect peerDialect = Dialect.PUSH;
        private @Nullable RemotePolicy remotePolicy;
        StreamCoupler coupler = StreamCoupler.NONE;

        private boolean groups;
        private boolean unknownTypes;
        private Duration heartbeatCoalescing = Duration.ZERO;

        private @Nullable SnapshotReceiver snapshots;
        private long snapshotRate;
        private Duration snapshotTimeout = Timers.DEFAULT_SNAPSHOT_TIMEOUT;

        private @Nullable PeerTls tlsFiles;
        private @Nullable TlsContext tlsContext;
        private boolean listensWithTls;
        private boolean onlyDialsWithTls;

        private @Nullable URI forwardProxy;
        private Checksums checksums = Checksums.AUTO;
        private @Nullable Compression compression;
        private Duration unreachableTimeout = Timers.DEFAULT_UNREACHABLE_TIMEOUT;
        private @Nullable Duration streamTimeout;
        private Duration proxiedStreamAge = Timers.DEFAULT_PROXIED_STREAM_AGE;
        private Duration slowDelay = Timers.DEFAULT_SLOW_DELAY;
        private Duration closeTimeout = Timers.DEFAULT_CLOSE_TIMEOUT;

        private @Nullable Integer maxMessageBytes;
        private @Nullable Integer maxPostBytes;
        private int maxQueueBytes = HeapLimits.OF_JVM.queueBytes();
        private @Nullable ReceiveBudget receiveBudget;
        private AccessLimits access = AccessLimits.DEFAULT;
        private @Nullable Executor executor;

        @Nullable EventLoop eventLoop;

        private @Nullable ScheduledExecutorService scheduler;

        Builder(MemberId member, ClusterId cluster) {
            this.member = requireNonNull(member, "member");
            this.cluster = requireNonNull(cluster, "cluster");
        }

        /**
         * Listens for peers on an address. Each call adds one. Default: none.
         *
         * @param host a host name or address of this machine
         * @param port 0 to 65535; 0 picks a free port, see {@link JettyRaftTransport#urls}
         */
        public Builder listen(String host, int port) {
            addresses.add(new InetSocketAddress(host, port));
            return this;
        }

        /**
         * Adds a peer, as {@link RaftTransport#addPeer(MemberId, List)} does later.
         *
         * @param id not this member's
         * @param urls one or more of the form {@code http://host:port} or {@code https://host:port}
         */
        public Builder peer(MemberId id, String... urls) {
            check(!id.equals(member), "member " + id + " is this member itself, not a peer");
            peers.put(id, PeerUrls.check(Stream.of(urls).map(Builder::peerUrl).toList()));
            return this;
        }

        /**
         * Sets the URLs that this member advertises. A member that does not know this one yet responds to them. Default:
         * the addresses of {@link #listen}, except for wildcard addresses such as {@code 0.0.0.0}.
         */
        public Builder advertisedUrls(List<URI> urls) {
            peerUrls = urls.isEmpty() ? List.of() : PeerUrls.check(urls);
            return this;
        }

        /** The dialect of peers that are added without one. Default {@link Dialect#PUSH}. */
        public Builder peerDialect(Dialect dialect) {
            peerDialect = requireNonNull(dialect, "dialect");
            return this;
        }

        /** The etcd version announced to peers: 3.0.0 or above. Among etcd members, use theirs. Default 3.6.0. */
        public Builder serverVersion(ServerVersion version) {
            check(
                    !version.isBefore(ServerVersion.MIN_CLUSTER),
                    "the server version is " + version + ": expected at least " + ServerVersion.MIN_CLUSTER);
            serverVersion = version;
            return this;
        }

        /**
         * Decides which unknown senders become remotes. There are at most 16, and each expires within a minute after its
         * last message or stream. Default: any sender except one that was passed to {@link RaftTransport#removePeer}.
         */
        public Builder remotePolicy(RemotePolicy policy) {
            remotePolicy = requireNonNull(policy, "policy");
            return this;
        }

        /**
         * Whether this member receives messages and snapshots of groups other than {@link Envelope#NO_GROUP}. If not,
         * their senders drop them. Default false.
         */
        public Builder groups(boolean enabled) {
            groups = enabled;
            return this;
        }

        /**
         * Whether {@link RaftCallback#process} also gets messages whose type has an unknown number. Protobuf keeps that
         * number among the unknown fields: {@code hasType()} is false, and {@code getType()} returns MsgHup, which it
         * is not. Default false: they are dropped and counted.
         */
        public Builder unknownTypes(boolean enabled) {
            unknownTypes = enabled;
            return this;
        }

        /**
         * How long a group's heartbeat, or its response, may wait to share a write with those of other groups: 0 to
         * 1 s. Useful if the groups tick at different times. Default 0: only what is already queued is merged.
         */
        public Builder heartbeatCoalescing(Duration maxDelay) {
            heartbeatCoalescing = inRange("heartbeat coalescing", maxDelay, Duration.ZERO, Duration.ofSeconds(1));
            return this;
        }

        /**
         * Takes the snapshots that peers send with data. Default: they are rejected.
         *
         * @param receiver normally a {@link dev.rafthttp.spi.FileSnapshotStore}
         */
        public Builder snapshotReceiver(SnapshotReceiver receiver) {
            snapshots = requireNonNull(receiver, "receiver");
            return this;
        }

        /** The initial {@linkplain RaftTransport#setSnapshotRate rate limit}: 32 KiB/s or more. Default 0: no limit. */
        public Builder snapshotRate(long bytesPerSecond) {
            snapshotRate = SnapshotScheduler.checkRate(bytesPerSecond);
            return this;
        }

        /**
         * How long a snapshot may make no progress, across all its retries. Its total time is unlimited. A peer that
         * reports that it is syncing, or waiting for its Raft, gets twenty times as long. A receiver keeps a silent
         * upload open for this time, and its file for an hour. Default 30 s.
         */
        public Builder snapshotTimeout(Duration timeout) {
            snapshotTimeout = inRange("the snapshot timeout", timeout, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /**
         * Listens with TLS, and presents the certificate to peers with {@code https} URLs. The files are reloaded when
         * they change. Default: listens without TLS, and verifies {@code https} peers against the JVM's trust store.
         *
         * @throws TlsFileException if a file cannot be used
         */
        public Builder tls(PeerTls files) {
            check(files.hasCertificate(), "listening with TLS needs a certificate: add one, or use dialTls");
            check(
                    files.clientCertAuth() || !restrictsCertificates(files),
                    "a CRL or member names are set, but peers that dial need no certificate: use PeerTls.mutual");
            tlsFiles = readable(files);
            listensWithTls = true;
            return this;
        }

        /**
         * Uses TLS with the application's own keys and trust, instead of {@link #tls}. The certificate of a dialed peer
         * must match the host in its URL. Unlike with {@link #tls}, a client certificate is not compared with the
         * member that the client claims to be, and open streams stay open when the context's keys or trust change.
         *
         * @param context initialized; used for listening and for dialing
         * @param clientCertAuth whether peers that dial need a certificate that the context trusts
         */
        public Builder sslContext(SSLContext context, boolean clientCertAuth) {
            tlsContext = new TlsContext(requireNonNull(context, "context"), clientCertAuth);
            listensWithTls = true;
            return this;
        }

        /**
         * Uses TLS only to dial peers with {@code https} URLs, instead of {@link #tls}. This member listens without
         * TLS, as it does behind a proxy that terminates TLS.
         *
         * @param files without {@link PeerTls#clientCertAuth}; {@link PeerTls#trustOnly} if this member needs no
         *     certificate. They are reloaded when they change
         * @throws TlsFileException if a file cannot be used
         */
        public Builder dialTls(PeerTls files) {
            check(!files.clientCertAuth(), "client certificates are required, but a plain listener cannot check one");
            tlsFiles = readable(files);
            onlyDialsWithTls = true;
            return this;
        }

        /** The same with the application's own keys and trust, instead of {@link #sslContext}. */
        public Builder dialTls(SSLContext context) {
            tlsContext = new TlsContext(requireNonNull(context, "context"), false);
            onlyDialsWithTls = true;
            return this;
        }

        /**
         * Reaches all peers through {@code CONNECT} tunnels of a forward proxy, which also resolves their names.
         * Default: none; {@code HTTP_PROXY} and the JVM's proxy properties are ignored.
         *
         * @param url {@code http://host:port}, or {@code http://user:password@host:port} for Basic authentication,
         *     percent-encoded. The credentials never appear in errors or logs
         */
        public Builder forwardProxy(URI url) {
            ProxyUrl.of(url);
            forwardProxy = url;
            return this;
        }

        /**
         * When streams to and from {@link Dialect#PUSH} peers carry a CRC32C over each write. A mismatch closes the
         * stream before a damaged byte reaches Raft. Default {@link Checksums#AUTO}: where there is no TLS.
         * {@link Checksums#ON} requires them on every path, and cannot be combined with {@link Dialect#ETCD}.
         */
        public Builder checksums(Checksums when) {
            checksums = requireNonNull(when, "when");
            return this;
        }

        /**
         * Compresses streams and snapshots to and from {@link Dialect#PUSH} peers that use the same algorithm.
         * Compressed sizes can leak information, even with TLS. Default: none.
         *
         * @param algorithm such as {@code new ZstdCompression()} of {@code rafthttp-zstd}
         */
        public Builder compression(Compression algorithm) {
            compression = requireNonNull(algorithm, "algorithm");
            return this;
        }

        /**
         * Silence after which a peer is reported as unreachable, while its streams stay open. Three round trips are
         * added; in etcd's dialect it is at least 1.9 s. Raise it for slow links or long pauses: the dial timeout (1 s)
         * and the default {@link #streamTimeout} grow in proportion. Default 1.5 s.
         */
        public Builder unreachableTimeout(Duration timeout) {
            unreachableTimeout = inRange("the unreachable timeout", timeout, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /**
         * Silence after which a push stream is closed, which puts its last messages in doubt. Time for three
         * retransmissions is added. Link heartbeats and acknowledgements are sent every third of this timeout or of
         * {@link #unreachableTimeout}, and at least every 500 ms, so lower either on all members or none. Default 5 s.
         */
        public Builder streamTimeout(Duration timeout) {
            streamTimeout = inRange("the stream timeout", timeout, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /**
         * The age before which a push stream through an HTTP proxy is renewed without loss, because proxies limit the
         * duration of requests. Default 25 s: cloud load balancers allow 30 s, Traefik 60 s.
         */
        public Builder proxiedStreamAge(Duration age) {
            proxiedStreamAge = inRange("the age of a proxied stream", age, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /** How much latency above a peer's usual one makes it slow: 1 ms or more. Default 40 ms. */
        public Builder slowDelay(Duration delay) {
            slowDelay = inRange("the slow delay", delay, Duration.ofMillis(1), MAX_TIMEOUT);
            return this;
        }

        /** How long {@link RaftTransport#close} may take: 1 ms or more. Default 5 s. */
        public Builder closeTimeout(Duration timeout) {
            closeTimeout = inRange("the close timeout", timeout, Duration.ofMillis(1), MAX_TIMEOUT);
            return this;
        }

        /**
         * The largest message, however it arrives: 1 KiB to 1 GiB, and at most half of the heap and of the receive
         * budget. Default {@link HeapLimits#messageBytes}, or the post limit if that is larger.
         */
        public Builder maxMessageBytes(long bytes) {
            maxMessageBytes = size("the message limit", bytes, HEAP_BYTES / BUDGET_PER_MESSAGE);
            return this;
        }

        /**
         * The largest posted message, excluding snapshot data: 1 KiB to 1 GiB, at most the message limit, and at most
         * a quarter of the heap and of the receive budget. Default {@link HeapLimits#postBytes}, within those bounds.
         */
        public Builder maxPostBytes(long bytes) {
            maxPostBytes = size("the post limit", bytes, HEAP_BYTES / BUDGET_PER_POST);
            return this;
        }

        /**
         * The bytes that may wait in the queue of one lane to one peer, which also holds at most 4,096 messages: 1 KiB
         * to 1 GiB, and at most the heap. Default {@link HeapLimits#queueBytes}.
         */
        public Builder maxQueueBytes(long bytes) {
            maxQueueBytes = size("the queue limit", bytes, HEAP_BYTES);
            return this;
        }

        /**
         * Limits the memory for everything that is being received. A stream that exceeds it is closed, and a post gets
         * 503. One peer may use half, and so may all posts whose sender has no certificate. Default: a budget of {@link
         * HeapLimits#receiveBytes} for this transport alone, or more if the message or post limit needs it.
         */
        public Builder receiveBudget(ReceiveBudget budget) {
            receiveBudget = requireNonNull(budget, "budget");
            return this;
        }

        /**
         * Limits connections and requests on the transport's own server. Without {@link #listen}, only the minimum body
         * rate may differ from the default, {@link AccessLimits#DEFAULT}.
         */
        public Builder accessLimits(AccessLimits limits) {
            access = requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Runs all tasks on the application's executor, which the transport never shuts down. Default: a pool of up to
         * 200 daemon threads.
         *
         * @param executor must start a task while others run or block, as a cached pool or virtual threads do. The
         *     client and the server each keep a thread for their selector, and snapshots hold some
         */
        public Builder executor(Executor executor) {
            this.executor = requireNonNull(executor, "executor");
            return this;
        }

        /**
         * Runs all timers on the application's scheduler, which the transport never shuts down. Default: one daemon
         * thread.
         *
         * @param scheduler must have a thread that no other task blocks: timers write the link heartbeats
         */
        public Builder scheduler(ScheduledExecutorService scheduler) {
            this.scheduler = requireNonNull(scheduler, "scheduler");
            return this;
        }

        /** Adds a listener, such as one for metrics. Listeners are called in the order in which they were added. */
        public Builder listener(TransportListener listener) {
            listeners.add(requireNonNull(listener, "listener"));
            return this;
        }

        /**
         * Creates the transport. Nothing runs before {@link RaftTransport#start}.
         *
         * @param callback the Raft node
         * @throws IllegalArgumentException if settings contradict each other
         * @throws IllegalStateException if the version of Jetty is not supported
         */
        public JettyRaftTransport build(RaftCallback callback) {
            requireNonNull(callback, "callback");
            check(
                    !(listensWithTls && onlyDialsWithTls),
                    "dialTls is set together with tls or sslContext: expected only one of them");
            check(
                    tlsFiles == null || tlsContext == null,
                    "both TLS files and an SSLContext are set: expected only one of them");
            check(
                    checksums != Checksums.ON || peerDialect != Dialect.ETCD,
                    "checksums are on, but the peers have etcd's dialect, which has none");
            // A relay enforces the limits in a server of its own.
            check(
                    !addresses.isEmpty()
                            || !ListeningTransport.needsOwnServer(access)
                            || !coupler.equals(StreamCoupler.NONE),
                    "connection limits are set, but only the transport's own server enforces them: call listen, or"
                            + " limit the connectors of the application's server instead");
            HeapLimits limits = limits();
            ReceiveBudget budget = receiveBudget != null ? receiveBudget : new ReceiveBudget(limits.receiveBytes());
            TransportRuntime runtime =
                    new TransportRuntime(config(limits), callback, listeners, coupler, budget.memory);
            EventLoop loop = eventLoop != null ? eventLoop : new EventLoop(runtime.threads());
            JettyRaftTransport transport =
                    new ListeningTransport(runtime, loop, addresses, Optional.ofNullable(snapshots));
            peers.forEach(transport::addPeer);
            return transport;
        }

        private long defaultBudget() {
            long needed = Math.max(
                    (long) BUDGET_PER_MESSAGE * requireNonNullElse(maxMessageBytes, 0),
                    (long) BUDGET_PER_POST * requireNonNullElse(maxPostBytes, 0));
            return Math.max(needed, HeapLimits.OF_JVM.receiveBytes());
        }

        /** The memory limits that a transport built now would have, as configured or as derived from the heap. */
        public HeapLimits limits() {
            long budget = receiveBudget != null ? receiveBudget.memory.maxBytes() : defaultBudget();
            int defaultMessage = Math.max(HeapLimits.OF_JVM.messageBytes(), requireNonNullElse(maxPostBytes, 0));
            int message = fit("message", maxMessageBytes, defaultMessage, budget / BUDGET_PER_MESSAGE);
            int post = fit(
                    "post", maxPostBytes, Math.min(HeapLimits.OF_JVM.postBytes(), message), budget / BUDGET_PER_POST);
            check(post <= message, "the post limit is " + post + " bytes, above the message limit of " + message);
            return new HeapLimits(message, post, maxQueueBytes, budget);
        }

        /** A default shrinks to what the receive budget allows. An explicit limit that is larger could never be met. */
        private static int fit(String what, @Nullable Integer explicit, int byDefault, long allowed) {
            if (explicit == null) {
                return (int) Math.min(byDefault, allowed);
            }
            check(
                    explicit <= allowed,
                    "the " + what + " limit is " + explicit + " bytes, but the receive budget allows only " + allowed);
            return explicit;
        }

        private TransportConfig config(HeapLimits limits) {
            Timers timers = Timers.of(
                    unreachableTimeout,
                    requireNonNullElse(streamTimeout, Timers.defaultStreamTimeout(unreachableTimeout)),
                    snapshotTimeout,
                    proxiedStreamAge,
                    closeTimeout,
                    slowDelay);
            return new TransportConfig(
                    member,
                    cluster,
                    peerUrls,
                    serverVersion,
                    peerDialect,
                    Optional.ofNullable(remotePolicy),
                    groups,
                    unknownTypes,
                    heartbeatCoalescing,
                    timers,
                    Capacities.DEFAULT,
                    limits,
                    access,
                    snapshotRate,
                    Optional.ofNullable(tlsFiles),
                    Optional.ofNullable(tlsContext),
                    onlyDialsWithTls,
                    Optional.ofNullable(forwardProxy),
                    checksums,
                    Optional.ofNullable(compression),
                    Optional.ofNullable(executor),
                    Optional.ofNullable(scheduler));
        }

        /** The error of {@link URI#create} would show a password. */
        private static URI peerUrl(String text) {
            check(!text.contains("@"), "peer URL \"" + PeerUrls.redact(text) + "\" must not have a user");
            return URI.create(text);
        }

        private static boolean restrictsCertificates(PeerTls files) {
            List<String> names = files.binding().templates();
            return files.crlFile().isPresent() || !(names.isEmpty() || names.equals(MemberBinding.BY_HOST.templates()));
        }

        private static PeerTls readable(PeerTls files) {
            try {
                TlsMaterial.load(files);
                return files;
            } catch (TlsFilesException e) {
                throw new TlsFileException(e.errors().get(0).path(), e);
            }
        }

        private static int size(String what, long bytes, long heapAllows) {
            long max = Math.min(1 << 30, heapAllows);
            check(
                    bytes >= 1 << 10 && bytes <= max,
                    what + " is " + bytes + " bytes: expected 1024 to " + max
                            + (max == heapAllows ? " with a heap of " + HEAP_BYTES : ""));
            return (int) bytes;
        }

        private static Duration inRange(String what, Duration value, Duration min, Duration max) {
            check(
                    value.compareTo(min) >= 0 && value.compareTo(max) <= 0,
                    what + " is " + text(value) + ": expected " + text(min) + " to " + text(max));
            return value;
        }

        /** Turns {@code PT1M0.5S} into {@code 1m0.5s}, as Go prints a duration. */
        private static String text(Duration duration) {
            return duration.toString().substring(2).toLowerCase(Locale.ROOT);
        }

        private static void check(boolean condition, String error) {
            if (!condition) {
                throw new IllegalArgumentException(error);
            }
        }
    }
}
