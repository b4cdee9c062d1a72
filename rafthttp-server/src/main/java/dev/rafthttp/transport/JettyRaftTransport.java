package dev.rafthttp.transport;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.codec.GuardedCompression;
import dev.rafthttp.internal.config.Capacities;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.config.TransportConfig.TlsContext;
import dev.rafthttp.internal.http.HttpConnections;
import dev.rafthttp.internal.jetty.TransportRuntime;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.net.PeerUrls;
import dev.rafthttp.internal.net.ProxyUrl;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.ReportHandler;
import dev.rafthttp.internal.server.TransportObserver;
import dev.rafthttp.internal.snapshot.receive.StagingDirectory;
import dev.rafthttp.internal.snapshot.send.SnapshotRateLimiter;
import dev.rafthttp.internal.tls.TlsFileException;
import dev.rafthttp.internal.tls.TlsFilesException;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.tls.PeerTls;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RaftTransport} that embeds the library, on Jetty.
 *
 * <pre>{@code
 * RaftTransport transport = JettyRaftTransport.builder(new MemberId(1), new ClusterId(0xcafe))
 *         .listen("10.0.0.1", 2380)
 *         .peer(new MemberId(2), "http://10.0.0.2:2380")
 *         .callbackExecutor(raftThread)
 *         .build(envelope -> {
 *             raft.step(envelope.message());
 *             return RaftCallback.ACCEPTED;
 *         });
 * transport.start();
 * }</pre>
 *
 * <p>The transport runs its own Jetty server if {@link Builder#listen} is called. Alternatively, {@link #mountOn} adds
 * its servlets to the application's server. Thread-safe.
 */
public sealed interface JettyRaftTransport extends RaftTransport permits ListeningTransport {
    /**
     * The lowest valid snapshot rate limit, in bytes per second. A slower transfer could fall below the minimum data
     * rate that the receiver enforces for request bodies.
     */
    int MIN_SNAPSHOT_RATE = SnapshotRateLimiter.MIN_RATE;

    /** Returns a builder for the given local member and cluster. All settings have defaults. */
    static Builder builder(MemberId member, ClusterId cluster) {
        return new InternalBuilder(member, cluster);
    }

    /**
     * Limits the combined rate of all outbound snapshots. Applies immediately, including to transfers in progress.
     *
     * @param bytesPerSecond at least {@link #MIN_SNAPSHOT_RATE}, or 0 for no limit
     * @throws IllegalArgumentException if the rate is out of range
     */
    void setSnapshotRate(long bytesPerSecond);

    /** Returns the snapshot rate limit in bytes per second, or 0 if there is none. */
    long snapshotRate();

    /**
     * Adds a peer with the builder's dialect and starts dialing it. Does nothing if the peer exists, even with
     * different URLs; use {@link #setPeers} or {@link #updatePeer} to change them.
     *
     * @param urls the peer's URLs of the form {@code http(s)://host:port}, which are tried in turn
     * @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL, or if {@code id} is the
     *     local member
     */
    void addPeer(MemberId id, List<URI> urls);

    /**
     * Adds a peer with the given dialect and starts dialing it. Otherwise behaves like {@link #addPeer(MemberId,
     * List)}.
     *
     * @param dialect determines which member dials the streams. If the two members disagree, no stream opens, and the
     *     log and the status name both dialects
     * @throws IllegalArgumentException if {@code urls} is empty or contains an invalid URL, if {@code id} is the local
     *     member, or if the dialect is {@link Dialect#ETCD} and checksums are {@link Checksums#ON}
     */
    void addPeer(MemberId id, List<URI> urls, Dialect dialect);

    /**
     * Replaces a peer's URLs. Closes streams and snapshot transfers to URLs that are no longer listed, and inbound
     * streams whose certificate does not match the new URLs. The same URLs, in any order, close nothing.
     *
     * @throws IllegalArgumentException if the peer is unknown, or if {@code urls} is empty or contains an invalid URL
     */
    void updatePeer(MemberId id, List<URI> urls);

    /**
     * Removes a peer or remote and closes its streams in both directions. The default remote policy then rejects
     * requests from the member until it is added again.
     */
    void removePeer(MemberId id);

    /**
     * Adds a member that is not a peer yet but needs messages to catch up; etcd's {@code AddRemote}. A remote is not
     * probed, and is dialed only when there is a message for it. Does nothing if the member is already a peer or
     * remote. Adding the member as a peer keeps its streams if the URLs and the dialect are the same.
     *
     * <p>The remote has the builder's {@code peerDialect}. Add a member with the other dialect as a peer instead.
     *
     * @throws IllegalArgumentException under the same conditions as {@link #addPeer}
     */
    void addRemote(MemberId id, List<URI> urls);

    /** Returns the time when a peer became active, or empty if the peer is inactive or unknown. */
    Optional<Instant> activeSince(MemberId id);

    /** Returns the number of active peers. */
    int activePeers();

    /** Returns the current status of the transport and its peers. */
    TransportStatus status();

    /**
     * Returns the listen URLs of the transport's own server, including the bound ports. Returns an empty list if the
     * server is not running.
     */
    List<URI> urls();

    /**
     * Adds the transport's servlets to the application's server, at {@code /raft} and below. They respond with status
     * 503 until {@link #start}. Prefer {@link Builder#listen}: here, requests that wait for Raft can occupy the threads
     * that a returning peer needs.
     *
     * <p>During a graceful stop, the streams end when they are the server's last requests. That needs a {@code
     * GracefulHandler} or {@code StatisticsHandler} around the context; without one, they end when the stop begins.
     *
     * <p>The application's server must limit connections itself, and this method logs a warning to that effect. Its
     * connector performs the TLS handshake, and must request client certificates if they are required. The transport
     * still enforces its TLS settings, and responds with status 412 to connections that violate them. With {@link
     * Builder#sslContext} and client certificates, the connector must use the same context. Over HTTP/2, closing a
     * stream resets only that stream.
     *
     * <p>In Jetty 12.1, a malformed request can corrupt the input of another connection. To prevent that, the
     * server's error handler is wrapped when its connectors start; its responses do not change. That is impossible on a
     * connector that is already running, or whose connection factory hides its {@code HttpConfiguration}, so a warning
     * is logged instead.
     *
     * @param context a context at the root path. The server's idle timeout must exceed {@link Builder#streamTimeout},
     *     and filters on these paths must support asynchronous requests
     * @throws IllegalArgumentException if the context has another path
     * @throws IllegalStateException if {@link Builder#accessLimits} changes a limit other than the minimum body rate
     */
    void mountOn(ServletContextHandler context);

    /**
     * Adds {@code /version}, {@code /members} and {@code /downgrade/enabled} to the application's server, replacing any
     * servlets of its own there. Call this in addition to {@link #mountOn} if a peer is an etcd member: without {@code
     * /version}, an etcd leader keeps the cluster at version 3.0.
     *
     * @param context the context that is passed to {@link #mountOn}
     */
    void mountEtcdPathsOn(ServletContextHandler context);

    /**
     * Returns executors for the threads that all peers share: the timer, the pool, the writers and each selector. The
     * map is keyed by name.
     *
     * <p>This method is intended for health checks. If an executor does not run a task within a few seconds, its
     * threads are blocked, for example by a callback.
     */
    Map<String, Executor> threads();

    /**
     * Returns the number of connections that were closed to enforce the {@link Builder#accessLimits}. The map is keyed
     * by reason, such as {@code slow_headers}.
     */
    SortedMap<String, Long> rejectedConnections();

    /** Returns the number of responses with a status of 400 or above, by status. */
    SortedMap<Integer, Long> rejectedRequests();

    /**
     * Configures a transport. Each setter throws {@link IllegalArgumentException} for an invalid value, and {@link
     * #build} validates the combination. Durations range from 100 ms to 365 days unless noted. Not thread-safe.
     */
    sealed class Builder permits InternalBuilder {
        /** The minimum timeout, which keeps all derived intervals above a few milliseconds. */
        private static final Duration MIN_TIMEOUT = Duration.ofMillis(100);

        /** The maximum timeout, which is effectively infinite but does not overflow when converted to nanoseconds. */
        private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

        private static final int MIN_MESSAGE_BYTES = 1 << 10;

        private final MemberId member;
        private final ClusterId cluster;
        private final List<InetSocketAddress> addresses = new ArrayList<>();
        private final Map<MemberId, List<URI>> peers = new LinkedHashMap<>();
        private final List<TransportListener> listeners = new ArrayList<>();
        private List<URI> peerUrls = List.of();
        private ServerVersion serverVersion = ServerVersion.DEFAULT;
        private Dialect peerDialect = Dialect.PUSH;
        private @Nullable RemotePolicy remotePolicy;
        private boolean groups;
        private boolean unknownTypes;
        private Duration heartbeatCoalescing = Duration.ZERO;

        private @Nullable StagingDirectory snapshots;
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
        private Duration closeTimeout = Timers.DEFAULT_CLOSE_TIMEOUT;

        private @Nullable Long maxMessageBytes;
        private MemoryBudget memory = MemoryBudget.ofProcess();
        private AccessLimits access = AccessLimits.DEFAULT;
        private @Nullable Executor executor;
        private @Nullable Executor callbackExecutor;
        private @Nullable ScheduledExecutorService scheduler;

        @Nullable Function<TransportConfig, TransportObserver> observers;

        Builder(MemberId member, ClusterId cluster) {
            this.member = requireNonNull(member, "member");
            this.cluster = requireNonNull(cluster, "cluster");
        }

        /**
         * Adds a listen address. By default, the transport does not listen.
         *
         * @param host a local host name or address
         * @param port 0 to 65535. Use 0 for an ephemeral port, which {@link JettyRaftTransport#urls} returns
         */
        public Builder listen(String host, int port) {
            addresses.add(new InetSocketAddress(host, port));
            return this;
        }

        /**
         * Adds an initial peer; see {@link JettyRaftTransport#addPeer(MemberId, List)}.
         *
         * @param id the peer's ID, which must differ from the local member's
         * @param urls one or more URLs of the form {@code http(s)://host:port}
         */
        public Builder peer(MemberId id, String... urls) {
            check(!id.equals(member), "cannot add peer " + id + ": it is the local member");
            peers.put(id, PeerUrls.check(Stream.of(urls).map(Builder::peerUrl).toList()));
            return this;
        }

        /**
         * Sets the URLs that the local member advertises. Other members use them to reach this member before they have
         * added it as a peer. Defaults to the {@link #listen} addresses, excluding wildcard addresses such as {@code
         * 0.0.0.0}.
         */
        public Builder advertisedUrls(List<URI> urls) {
            peerUrls = urls.isEmpty() ? List.of() : PeerUrls.check(urls);
            return this;
        }

        /** Sets the dialect for peers that are added without one. Defaults to {@link Dialect#PUSH}. */
        public Builder peerDialect(Dialect dialect) {
            peerDialect = requireNonNull(dialect, "dialect");
            return this;
        }

        /**
         * Sets the etcd version that this member announces, which must be at least 3.0.0. When joining an etcd cluster,
         * use the cluster's version. Defaults to 3.6.0.
         */
        public Builder serverVersion(ServerVersion version) {
            check(
                    !version.isBefore(ServerVersion.MIN_CLUSTER),
                    "the server version is " + version + ", but must be at least " + ServerVersion.MIN_CLUSTER);
            serverVersion = version;
            return this;
        }

        /**
         * Sets the policy for accepting unknown senders as remotes. By default, every sender is accepted unless it was
         * passed to {@code removePeer}. The transport accepts at most 16 such remotes, and removes a remote within a
         * minute after it becomes idle. The policy also decides where a peer that has moved may be dialed.
         */
        public Builder remotePolicy(RemotePolicy policy) {
            remotePolicy = requireNonNull(policy, "policy");
            return this;
        }

        /**
         * Enables receiving messages and snapshots for groups other than {@link Envelope#NO_GROUP}. If groups are
         * disabled, peers drop such messages instead of sending them. Disabled by default.
         */
        public Builder groups(boolean enabled) {
            groups = enabled;
            return this;
        }

        /**
         * Enables passing messages of unknown types to {@link RaftCallback#process}. For such a message, {@code
         * hasType()} is false, {@code getType()} misleadingly returns MsgHup, and the type is among the unknown fields.
         * By default, these messages are dropped and counted.
         */
        public Builder unknownTypes(boolean enabled) {
            unknownTypes = enabled;
            return this;
        }

        /**
         * Sets how long a group's heartbeat or heartbeat response may be delayed so that it can be written together
         * with those of other groups. A delay is useful if groups tick at different times. The range is 0 to 1 s.
         * Defaults to 0, which combines only messages that are already queued.
         */
        public Builder heartbeatCoalescing(Duration maxDelay) {
            heartbeatCoalescing =
                    inRange("the heartbeat coalescing delay", maxDelay, Duration.ZERO, Duration.ofSeconds(1));
            return this;
        }

        /**
         * Sets the receiver that stores incoming snapshot data. By default, snapshots sent with {@link
         * RaftTransport#sendSnapshot} are rejected.
         *
         * @param receiver the receiver, usually a {@link dev.rafthttp.spi.FileSnapshotStore}
         */
        public Builder snapshotReceiver(SnapshotReceiver receiver) {
            snapshots = new StagingDirectory(requireNonNull(receiver, "receiver"));
            return this;
        }

        /**
         * Sets the initial {@linkplain JettyRaftTransport#setSnapshotRate snapshot rate limit}. Defaults to 0, which means
         * unlimited.
         */
        public Builder snapshotRate(long bytesPerSecond) {
            snapshotRate = SnapshotRateLimiter.checkRate(bytesPerSecond);
            return this;
        }

        /**
         * Sets the inactivity timeout for snapshot transfers. A transfer fails if it makes no progress for this long,
         * including any time spent retrying. There is no limit on the total duration of a transfer. Defaults to 30 s.
         *
         * <p>The sender waits up to 20 times as long while the receiver reports that it is syncing the snapshot to
         * disk. It then waits for the receiver's Raft node without a limit, unless the receiver fails to confirm for
         * this long that the node holds the snapshot.
         *
         * <p>The receiver closes an upload that has been idle for this timeout. It keeps the partial file for up to an
         * hour, so that the sender can resume the upload.
         */
        public Builder snapshotTimeout(Duration timeout) {
            snapshotTimeout = inRange("the snapshot timeout", timeout, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /**
         * Enables TLS for listening, and presents the certificate when dialing {@code https} URLs. With a trusted CA
         * file, {@linkplain PeerTls#clientCertAuth clients must present a certificate}, and {@code http} URLs are never
         * dialed. The files are reloaded when they change. By default, the transport listens without TLS and verifies
         * {@code https} peers against the JVM's trust store.
         *
         * @throws IllegalArgumentException if a file is unreadable or invalid, or if there is no trusted CA file and
         *     {@link PeerTls.Builder#allowUnauthenticatedClients} was not called
         */
        public Builder tls(PeerTls files) {
            check(
                    files.certificate().isPresent(),
                    "cannot listen with TLS without a certificate; configure one,"
                            + " or use dialTls() for outbound TLS only");
            check(
                    files.clientCertAuth() || !restrictsCertificates(files),
                    "a CRL or member binding requires client certificate authentication; set a trusted CA file,"
                            + " and do not allow unauthenticated clients");
            check(
                    files.clientCertAuth() || files.allowsUnauthenticatedClients(),
                    "cannot authenticate clients without a trusted CA file, so anyone could act as a member; call"
                            + " PeerTls.Builder.trustedCa(), or allowUnauthenticatedClients() to accept that");
            tlsFiles = readable(files);
            listensWithTls = true;
            return this;
        }

        /**
         * Enables TLS with the application's own context, as an alternative to {@link #tls}. A dialed peer's
         * certificate must match the host in its URL. With client authentication, a sender's certificate must {@linkplain
         * MemberBinding#BY_HOST match the host} in one of its URLs too. Unlike with {@link #tls}, open streams are not
         * renewed when keys or trust change.
         *
         * @param context an initialized context, used for listening and dialing
         * @param clientCertAuth whether to require a trusted client certificate, and never to dial an {@code http} URL
         */
        public Builder sslContext(SSLContext context, boolean clientCertAuth) {
            return sslContext(context, clientCertAuth, clientCertAuth ? MemberBinding.BY_HOST : MemberBinding.NONE);
        }

        /**
         * Like {@link #sslContext(SSLContext, boolean)}, but chooses how client certificates are bound to members.
         *
         * @param binding {@link MemberBinding#BY_HOST}, which requires client authentication, or {@link
         *     MemberBinding#NONE}, which lets any trusted certificate act as any member. Others require {@link #tls}
         */
        public Builder sslContext(SSLContext context, boolean clientCertAuth, MemberBinding binding) {
            check(
                    !isByName(binding),
                    "cannot bind certificates by " + binding + " with an SSLContext; use tls() with PEM files");
            check(
                    clientCertAuth || binding.templates().isEmpty(),
                    "a member binding requires client certificate authentication");
            tlsContext = new TlsContext(requireNonNull(context, "context"), clientCertAuth, binding);
            listensWithTls = true;
            return this;
        }

        /**
         * Enables TLS only for dialing {@code https} URLs, as an alternative to {@link #tls}. The transport listens
         * without TLS, for example behind a TLS-terminating proxy.
         *
         * @param files settings without {@link PeerTls#clientCertAuth}, such as {@link PeerTls#trustOnly}. With a
         *     certificate and a trusted CA file, call {@link PeerTls.Builder#allowUnauthenticatedClients}. The files
         *     are reloaded when they change
         * @throws IllegalArgumentException if a file is unreadable or invalid
         */
        public Builder dialTls(PeerTls files) {
            check(
                    !files.clientCertAuth(),
                    "cannot require client certificates with dialTls(), whose listener has no TLS; use tls(),"
                            + " or call PeerTls.Builder.allowUnauthenticatedClients()");
            tlsFiles = readable(files);
            onlyDialsWithTls = true;
            return this;
        }

        /** Enables TLS only for dialing, like {@link #dialTls(PeerTls)}, but uses the application's own TLS context. */
        public Builder dialTls(SSLContext context) {
            tlsContext = new TlsContext(requireNonNull(context, "context"), false, MemberBinding.NONE);
            onlyDialsWithTls = true;
            return this;
        }

        /**
         * Connects to all peers through {@code CONNECT} tunnels of a forward proxy, which also resolves their names. By
         * default, no proxy is used; {@code HTTP_PROXY} and the JVM's proxy properties are ignored.
         *
         * @param url {@code http://host:port}, or {@code http://user:password@host:port} with percent-encoded
         *     credentials for Basic authentication. Credentials never appear in errors or logs
         */
        public Builder forwardProxy(URI url) {
            ProxyUrl.of(url);
            forwardProxy = url;
            return this;
        }

        /**
         * Sets when streams with {@link Dialect#PUSH} peers carry a CRC32C for each write. A mismatch closes the stream
         * before corrupt data reaches Raft. {@link Checksums#ON} cannot be combined with {@link Dialect#ETCD}. Defaults
         * to {@link Checksums#AUTO}.
         */
        public Builder checksums(Checksums mode) {
            checksums = requireNonNull(mode, "mode");
            return this;
        }

        /**
         * Enables compression of streams and snapshots with {@link Dialect#PUSH} peers that use the same algorithm.
         * Compressed sizes can leak information, even with TLS. Disabled by default.
         *
         * @param algorithm for example {@code new ZstdCompression()} from {@code rafthttp-zstd}
         */
        public Builder compression(Compression algorithm) {
            compression = new GuardedCompression(requireNonNull(algorithm, "algorithm"));
            return this;
        }

        /**
         * Sets how long a peer may be silent before it is reported as unreachable. The peer's streams are not closed
         * when this timeout expires. Defaults to 1.5 s.
         *
         * <p>The transport extends the timeout by three round-trip times. For {@link Dialect#ETCD} peers, the effective
         * timeout is at least 1.9 s.
         *
         * <p>Increase the timeout if links are slow or processes can pause for a long time. The dial timeout (1 s by
         * default) and the default {@link #streamTimeout} increase proportionally.
         */
        public Builder unreachableTimeout(Duration timeout) {
            unreachableTimeout = inRange("the unreachable timeout", timeout, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /**
         * Sets how long a push stream may be silent before it is closed. Any unacknowledged messages on the stream are
         * then in doubt. The transport extends the timeout to allow for three retransmissions. Defaults to 5 s.
         *
         * <p>The interval between link heartbeats and between acknowledgements is at most a third of this timeout, a
         * third of {@link #unreachableTimeout}, or 500 ms, whichever is shortest. Each member derives the interval from
         * its own settings, so if you lower these timeouts, lower them on all members.
         */
        public Builder streamTimeout(Duration timeout) {
            streamTimeout = inRange("the stream timeout", timeout, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /**
         * Sets the maximum age of a push stream that passes through an HTTP proxy. Proxies limit the duration of a
         * request (30 s in cloud load balancers, 60 s in Traefik), so the transport reopens each stream before it
         * reaches this age. No messages are lost when a stream is reopened. Defaults to 25 s.
         */
        public Builder proxiedStreamAge(Duration age) {
            proxiedStreamAge = inRange("the maximum age of proxied streams", age, MIN_TIMEOUT, MAX_TIMEOUT);
            return this;
        }

        /** Sets the time limit for {@link RaftTransport#close}, at least 1 ms. Defaults to 5 s. */
        public Builder closeTimeout(Duration timeout) {
            closeTimeout = inRange("the close timeout", timeout, Duration.ofMillis(1), MAX_TIMEOUT);
            return this;
        }

        /**
         * Lowers the message size limit. The limit does not apply to streamed snapshot data.
         *
         * <p>A message's size is normally its encoded length. If the decoded message needs more than twice that much
         * heap, for example because it contains thousands of tiny entries, its size is about half of its estimated heap
         * usage instead.
         *
         * @param bytes the limit, between 1 KiB and the default. The default is a quarter of the {@linkplain
         *     #maxMemoryBytes memory budget}, up to 512 MiB
         */
        public Builder maxMessageBytes(long bytes) {
            check(
                    bytes >= MIN_MESSAGE_BYTES,
                    "message size limit must be at least " + MIN_MESSAGE_BYTES + " bytes, but is " + bytes);
            maxMessageBytes = bytes;
            return this;
        }

        /**
         * Gives this transport a memory budget of its own. The budget covers all queued messages, messages being
         * written or decoded, and buffers. By default, all transports in the JVM share one budget: half the maximum
         * heap size, or less for heaps below 128 MiB.
         *
         * @param bytes from 1 MiB to the size of the default budget
         */
        public Builder maxMemoryBytes(long bytes) {
            memory = new MemoryBudget(MemoryBudget.checkSize(bytes));
            return this;
        }

        /**
         * Sets the connection and request limits of the transport's own server. Defaults to {@link
         * AccessLimits#DEFAULT}. If {@link #listen} is not called, the minimum body rate is the only limit that may be
         * changed.
         */
        public Builder accessLimits(AccessLimits limits) {
            access = requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Runs the callback on the node's own executor, as {@link RaftCallback} describes. By default, it runs on the
         * transport's threads, and must not block.
         *
         * @param executor usually the single thread that runs Raft
         */
        public Builder callbackExecutor(Executor executor) {
            callbackExecutor = requireNonNull(executor, "executor");
            return this;
        }

        /**
         * Sets the executor for the transport's own tasks. The transport never shuts it down. Defaults to a pool of up
         * to 200 daemon threads.
         *
         * @param executor must start new tasks while others block, like a cached pool or virtual threads. The client
         *     occupies one thread, each listen address two, and each snapshot transfer one
         */
        public Builder executor(Executor executor) {
            this.executor = requireNonNull(executor, "executor");
            return this;
        }

        /**
         * Sets the scheduler for all timers. The transport never shuts it down. Defaults to one daemon thread.
         *
         * @param scheduler must have a thread that no other task blocks, because timers write the link heartbeats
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
         * Creates a transport, which is idle until {@link RaftTransport#start}. Its threads have the context class
         * loader of the thread that calls this method.
         *
         * @param callback receives messages and notifications for the Raft node
         * @throws IllegalArgumentException if settings conflict
         */
        public JettyRaftTransport build(RaftCallback callback) {
            requireNonNull(callback, "callback");
            return newTransport(
                    (config, all) -> new TransportRuntime(config, callback, all, RelayHooks.NONE),
                    Optional.ofNullable(snapshots),
                    HttpConnections.DEFAULT);
        }

        ListeningTransport buildFor(
                ReportHandler reports, StagingDirectory directory, RelayHooks hooks, HttpConnections connections) {
            return newTransport(
                    (config, all) -> new TransportRuntime(config, reports, all, hooks),
                    Optional.of(directory),
                    connections);
        }

        private ListeningTransport newTransport(
                BiFunction<TransportConfig, List<TransportListener>, TransportRuntime> runtimes,
                Optional<StagingDirectory> directory,
                HttpConnections connections) {
            TransportConfig config = checkedConfig();
            Optional<TransportObserver> observer =
                    Optional.ofNullable(observers).map(factory -> factory.apply(config));
            List<TransportListener> all = new ArrayList<>(listeners);
            observer.ifPresent(all::add);
            observer.map(TransportObserver::listeners).ifPresent(all::addAll);
            ListeningTransport transport =
                    new ListeningTransport(runtimes.apply(config, all), connections, addresses, directory, observer);
            peers.forEach(transport::addPeer);
            return transport;
        }

        int messageLimit() {
            return maxMessageBytes == null ? memory.maxMessageBytes() : memory.checkMessageLimit(maxMessageBytes);
        }

        long memoryLimit() {
            return memory.maxBytes();
        }

        private TransportConfig checkedConfig() {
            check(!(listensWithTls && onlyDialsWithTls), "dialTls() cannot be combined with tls() or sslContext()");
            check(tlsFiles == null || tlsContext == null, "TLS files cannot be combined with an SSLContext");
            check(
                    checksums != Checksums.ON || peerDialect != Dialect.ETCD,
                    "cannot require checksums: the etcd dialect does not support them");
            check(
                    !addresses.isEmpty() || !ListeningTransport.needsOwnServer(access),
                    "cannot enforce connection limits without a listen address; call listen(), or set limits on the"
                            + " application server's connectors");
            memory.checkPeerLimit(peers.size());

            Timers timers = Timers.of(
                    unreachableTimeout,
                    requireNonNullElse(streamTimeout, Timers.defaultStreamTimeout(unreachableTimeout)),
                    snapshotTimeout,
                    proxiedStreamAge,
                    closeTimeout);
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
                    messageLimit(),
                    memory.newView(),
                    access,
                    snapshotRate,
                    Optional.ofNullable(tlsFiles),
                    Optional.ofNullable(tlsContext),
                    onlyDialsWithTls,
                    Optional.ofNullable(forwardProxy),
                    checksums,
                    Optional.ofNullable(compression),
                    Optional.ofNullable(executor),
                    Optional.ofNullable(scheduler),
                    Optional.ofNullable(callbackExecutor));
        }

        /**
         * Parses a peer URL. Rejects a URL with credentials before parsing it, because an exception from {@link
         * URI#create} would include the password.
         */
        private static URI peerUrl(String text) {
            check(!text.contains("@"), "peer URL \"" + PeerUrls.redact(text) + "\" must not contain user information");
            check(
                    text.contains("://"),
                    "invalid peer URL \"" + text + "\": expected http://HOST:PORT or https://HOST:PORT");
            return URI.create(text);
        }

        private static boolean restrictsCertificates(PeerTls files) {
            return files.crlFile().isPresent() || isByName(files.binding());
        }

        private static boolean isByName(MemberBinding binding) {
            List<String> names = binding.templates();
            return !names.isEmpty() && !names.equals(MemberBinding.BY_HOST.templates());
        }

        private static PeerTls readable(PeerTls files) {
            try {
                TlsMaterial.load(files);
                return files;
            } catch (TlsFilesException e) {
                throw new TlsFileException(e.errors().get(0).path(), e);
            }
        }

        private static Duration inRange(String what, Duration value, Duration min, Duration max) {
            check(
                    value.compareTo(min) >= 0 && value.compareTo(max) <= 0,
                    what + " is " + text(value) + ", but must be between " + text(min) + " and " + text(max));
            return value;
        }

        /** Formats a duration as Go does, for example {@code 1m0.5s}. */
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
