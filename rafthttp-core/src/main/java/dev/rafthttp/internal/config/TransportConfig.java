package dev.rafthttp.internal.config;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.internal.tls.TlsMaterial;
import dev.rafthttp.internal.tls.TlsValidationError;
import dev.rafthttp.internal.util.PeerUrls;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLContext;

/**
 * A transport's options, validated as a whole. {@code JettyRaftTransport.Builder} documents each of them, and {@link Builder} has
 * the defaults. Immutable.
 */
public record TransportConfig(
        MemberId memberId,
        ClusterId clusterId,
        List<URI> peerUrls,
        ServerVersion serverVersion,
        ServerVersion minClusterVersion,
        int queueMessages,
        long queueBytes,
        int pipelineInFlight,
        int pipelineQueue,
        int maxMessageBytes,
        int maxPostBytes,
        Duration linkHeartbeatInterval,
        Duration streamTimeout,
        Duration unreachableTimeout,
        Duration proxiedStreamAge,
        Duration ackInterval,
        Duration ackIdleInterval,
        Dialect peerDialect,
        Duration readTimeout,
        Duration pullRedial,
        Duration dialTimeout,
        Duration redialMin,
        Duration redialMax,
        Duration refusedRedial,
        Duration probeInterval,
        Duration slowDelay,
        Duration heartbeatCoalescing,
        boolean groups,
        boolean unknownTypes,
        Duration snapshotTimeout,
        long snapshotRate,
        int concurrentSnapshots,
        Duration closeTimeout,
        RemotePolicy remotePolicy,
        int maxRemotes,
        AccessLimits access,
        Optional<PeerTls> tls,
        Optional<TlsContext> tlsContext,
        boolean isListenerPlain,
        Optional<URI> forwardProxy,
        Checksums checksums,
        Optional<Compression> compression,
        Optional<Executor> executor,
        Optional<ScheduledExecutorService> scheduler) {

    /** A user's own context of TLS, and whether peers that dial need a certificate. */
    public record TlsContext(SSLContext context, boolean clientCertAuth) {}

    /** Each snapshot has up to eight connections, and a buffer of up to 9 MiB. */
    public static final int MAX_CONCURRENT_SNAPSHOTS = 16;

    /** In bytes per second. Each concurrent snapshot then still has the minimum rate that receivers demand by default. */
    public static final int MIN_SNAPSHOT_RATE = 32 << 10;

    private static final ServerVersion LOWEST_VERSION = new ServerVersion(3, 0, 0);

    /** What the scheduler can keep to. */
    private static final Duration SHORTEST = Duration.ofMillis(1);

    /** As good as never, and far from what overflows in nanoseconds. */
    private static final Duration LONGEST = Duration.ofDays(365);

    /**
     * Checks the whole, and the files of peer TLS, which are read for that. {@link #builder} has the defaults.
     *
     * @throws IllegalArgumentException if anything is out of its range, or a file cannot be used; its message names every
     *     error
     */
    public TransportConfig {
        peerUrls = peerUrls.stream().map(PeerUrls::withLowerCaseScheme).toList();
        List<String> errors = new ArrayList<>();
        for (URI url : peerUrls) {
            PeerUrls.errorIn(url).ifPresent(errors::add);
        }
        tls.map(TlsMaterial::errorsIn).orElse(List.of()).stream()
                .map(TlsValidationError::toString)
                .forEach(errors::add);
        if (tls.isPresent() && tlsContext.isPresent()) {
            errors.add("both the files of peer TLS and an SSLContext are set: expected at most one of them");
        }
        tls.ifPresent(files -> checkListener(errors, files, isListenerPlain));
        forwardProxy.ifPresent(url -> checkForwardProxy(errors, url));
        checkVersions(errors, serverVersion, minClusterVersion);
        range(errors, "queue messages", queueMessages, 1, 1 << 20);
        range(errors, "queue bytes", queueBytes, 1, 1L << 39);
        range(errors, "pipeline posts in flight", pipelineInFlight, 1, 64);
        range(errors, "pipeline queue", pipelineQueue, 1, 1 << 20);
        range(errors, "max message bytes", maxMessageBytes, 1 << 10, 1 << 30);
        range(errors, "max post bytes", maxPostBytes, 1 << 10, 1 << 30);
        range(errors, "max remotes", maxRemotes, 0, 1 << 16);
        range(errors, "link heartbeat interval", linkHeartbeatInterval);
        range(errors, "stream timeout", streamTimeout);
        range(errors, "unreachable timeout", unreachableTimeout);
        range(errors, "maximum age of a proxied stream", proxiedStreamAge);
        range(errors, "acknowledgement interval", ackInterval);
        range(errors, "idle acknowledgement interval", ackIdleInterval);
        range(errors, "read timeout", readTimeout);
        range(errors, "pull redial pause", pullRedial);
        range(errors, "dial timeout", dialTimeout);
        range(errors, "redial minimum", redialMin);
        range(errors, "redial maximum", redialMax);
        range(errors, "redial after refusal", refusedRedial);
        range(errors, "probe interval", probeInterval);
        range(errors, "slow delay", slowDelay);
        if (heartbeatCoalescing.isNegative() || heartbeatCoalescing.compareTo(Duration.ofSeconds(1)) > 0) {
            errors.add("heartbeat coalescing is " + heartbeatCoalescing + ", not in PT0S to PT1S");
        }
        range(errors, "snapshot timeout", snapshotTimeout);
        range(errors, "close timeout", closeTimeout);
        errorInSnapshotRate(snapshotRate).ifPresent(errors::add);
        range(errors, "concurrent snapshots", concurrentSnapshots, 1, MAX_CONCURRENT_SNAPSHOTS);
        atMost(errors, "redial minimum", redialMin, "the redial maximum", redialMax);
        atMost(errors, "acknowledgement interval", ackInterval, "the idle acknowledgement interval", ackIdleInterval);
        Duration halfTimeout = streamTimeout.dividedBy(2);
        atMost(
                errors,
                "idle acknowledgement interval",
                ackIdleInterval,
                "half the unreachable timeout",
                unreachableTimeout.dividedBy(2));
        atMost(errors, "link heartbeat interval", linkHeartbeatInterval, "half the stream timeout", halfTimeout);
        atMost(errors, "idle acknowledgement interval", ackIdleInterval, "half the stream timeout", halfTimeout);
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException("transport configuration: " + String.join("; ", errors));
        }
    }

    /** What is wrong with a rate limit for snapshots; empty if it is valid. */
    public static Optional<String> errorInSnapshotRate(long bytesPerSecond) {
        return bytesPerSecond == 0 || bytesPerSecond >= MIN_SNAPSHOT_RATE
                ? Optional.empty()
                : Optional.of("snapshot rate is " + bytesPerSecond + " bytes per second: expected at least "
                        + MIN_SNAPSHOT_RATE + ", or 0 for no limit");
    }

    private static void checkListener(List<String> errors, PeerTls files, boolean isPlain) {
        if (isPlain && files.clientCertAuth()) {
            errors.add(
                    "peers that dial must show a certificate, but TLS is only for dialling: a plain listener cannot check one");
        }
        if (!isPlain && !files.hasCertificate()) {
            errors.add("there is no certificate for listening with TLS: expected one, or TLS only for dialling");
        }
    }

    private static void checkForwardProxy(List<String> errors, URI url) {
        Optional<String> reason = "http".equalsIgnoreCase(url.getScheme())
                ? PeerUrls.reasonAgainst(url)
                : Optional.of("its scheme is not http");
        reason.ifPresent(
                why -> errors.add("forward proxy \"" + url + "\" is not of the form http://host:port: " + why));
    }

    private static void checkVersions(
            List<String> errors, ServerVersion serverVersion, ServerVersion minClusterVersion) {
        // WIRE: etcd from 3.0 on works with no member below 3.0. It also opens no stream to a member whose major.minor
        // is
        // below its own and not in its table: 2.1 to 2.3, and 3.0 to its own minor version.
        if (serverVersion.isBefore(LOWEST_VERSION)) {
            errors.add("server version is " + serverVersion + ", below " + LOWEST_VERSION
                    + ", the lowest that etcd members work with");
        }
        if (serverVersion.isBefore(minClusterVersion)) {
            errors.add("minimum cluster version is " + minClusterVersion + ", above the server version, "
                    + serverVersion + ": members with these versions would refuse each other");
        }
    }

    private static void range(List<String> errors, String what, long value, long min, long max) {
        if (value < min || value > max) {
            errors.add(what + " is " + value + ", not in " + min + " to " + max);
        }
    }

    private static void range(List<String> errors, String what, Duration value) {
        if (value.compareTo(SHORTEST) < 0 || value.compareTo(LONGEST) > 0) {
            errors.add(what + " is " + value + ", not in " + SHORTEST + " to " + LONGEST);
        }
    }

    private static void atMost(List<String> errors, String what, Duration value, String limitName, Duration limit) {
        if (value.compareTo(limit) > 0) {
            errors.add(what + " is " + value + ", above " + limitName + ", " + limit);
        }
    }

    /** Starts from the defaults, for one member of one cluster. */
    public static Builder builder(MemberId memberId, ClusterId clusterId) {
        return new Builder(memberId, clusterId);
    }

    /** Collects a configuration. Durations are from 1 ms to 365 days. Not thread-safe. */
    public static final class Builder {
        private final MemberId memberId;
        private final ClusterId clusterId;
        private List<URI> peerUrls = List.of();
        private ServerVersion serverVersion = new ServerVersion(3, 6, 0);
        private ServerVersion minClusterVersion = new ServerVersion(3, 0, 0);
        private int queueMessages = 4096;
        private long queueBytes = HeapLimits.OF_JVM.queueBytes();
        private int pipelineInFlight = 4;
        private int pipelineQueue = 64;
        private int maxMessageBytes = HeapLimits.OF_JVM.messageBytes();
        private int maxPostBytes = HeapLimits.OF_JVM.postBytes();
        private Duration linkHeartbeatInterval = Duration.ofMillis(500);
        private Duration streamTimeout = Duration.ofSeconds(5);
        private Duration unreachableTimeout = Duration.ofMillis(1500);
        private Duration proxiedStreamAge = Duration.ofSeconds(25);
        private Duration ackInterval = Duration.ofMillis(100);
        private Duration ackIdleInterval = Duration.ofMillis(500);
        private Dialect peerDialect = Dialect.PUSH;
        private Duration readTimeout = Duration.ofSeconds(5);
        private Duration pullRedial = Duration.ofMillis(100);
        private Duration dialTimeout = Duration.ofSeconds(1);
        private Duration redialMin = Duration.ofMillis(50);
        private Duration redialMax = Duration.ofSeconds(1);
        private Duration refusedRedial = Duration.ofSeconds(5);
        private Duration probeInterval = Duration.ofSeconds(3);
        private Duration slowDelay = Duration.ofMillis(40);
        private Duration heartbeatCoalescing = Duration.ZERO;
        private boolean groups;
        private boolean unknownTypes;
        private Duration snapshotTimeout = Duration.ofSeconds(30);
        private long snapshotRate;
        private int concurrentSnapshots = 4;
        private Duration closeTimeout = Duration.ofSeconds(5);
        private RemotePolicy remotePolicy = RemotePolicy.DENY;
        private int maxRemotes = 16;
        private AccessLimits access = AccessLimits.OF_JVM;
        private Optional<PeerTls> tls = Optional.empty();
        private Optional<TlsContext> tlsContext = Optional.empty();
        private boolean isListenerPlain;
        private Optional<URI> forwardProxy = Optional.empty();
        private Checksums checksums = Checksums.AUTO;
        private Optional<Compression> compression = Optional.empty();
        private Optional<Executor> executor = Optional.empty();
        private Optional<ScheduledExecutorService> scheduler = Optional.empty();

        private Builder(MemberId memberId, ClusterId clusterId) {
            this.memberId = memberId;
            this.clusterId = clusterId;
        }

        public Builder peerUrls(List<URI> urls) {
            this.peerUrls = List.copyOf(urls);
            return this;
        }

        public Builder serverVersion(ServerVersion version) {
            this.serverVersion = version;
            return this;
        }

        public Builder minClusterVersion(ServerVersion version) {
            this.minClusterVersion = version;
            return this;
        }

        public Builder queue(int messages, long bytes) {
            this.queueMessages = messages;
            this.queueBytes = bytes;
            return this;
        }

        public Builder limits(HeapLimits limits) {
            return maxMessageBytes(limits.messageBytes())
                    .maxPostBytes(limits.postBytes())
                    .queue(queueMessages, limits.queueBytes());
        }

        public Builder pipeline(int inFlight, int queue) {
            this.pipelineInFlight = inFlight;
            this.pipelineQueue = queue;
            return this;
        }

        public Builder maxMessageBytes(int bytes) {
            this.maxMessageBytes = bytes;
            return this;
        }

        public Builder maxPostBytes(int bytes) {
            this.maxPostBytes = bytes;
            return this;
        }

        public Builder linkHeartbeatInterval(Duration interval) {
            this.linkHeartbeatInterval = interval;
            return this;
        }

        public Builder streamTimeout(Duration timeout) {
            this.streamTimeout = timeout;
            return this;
        }

        public Builder unreachableTimeout(Duration timeout) {
            this.unreachableTimeout = timeout;
            return this;
        }

        public Builder proxiedStreamAge(Duration age) {
            this.proxiedStreamAge = age;
            return this;
        }

        public Builder acknowledgements(Duration flowing, Duration idle) {
            this.ackInterval = flowing;
            this.ackIdleInterval = idle;
            return this;
        }

        public Builder peerDialect(Dialect dialect) {
            this.peerDialect = dialect;
            return this;
        }

        public Builder pullStreams(Duration readTimeout, Duration redial) {
            this.readTimeout = readTimeout;
            this.pullRedial = redial;
            return this;
        }

        public Builder dialTimeout(Duration timeout) {
            this.dialTimeout = timeout;
            return this;
        }

        public Builder redial(Duration min, Duration max, Duration afterRefusal) {
            this.redialMin = min;
            this.redialMax = max;
            this.refusedRedial = afterRefusal;
            return this;
        }

        public Builder probeInterval(Duration interval) {
            this.probeInterval = interval;
            return this;
        }

        public Builder slowDelay(Duration longer) {
            this.slowDelay = longer;
            return this;
        }

        public Builder groups(boolean enabled) {
            this.groups = enabled;
            return this;
        }

        public Builder unknownTypes(boolean enabled) {
            this.unknownTypes = enabled;
            return this;
        }

        public Builder heartbeatCoalescing(Duration maxDelay) {
            this.heartbeatCoalescing = maxDelay;
            return this;
        }

        public Builder snapshotTimeout(Duration timeout) {
            this.snapshotTimeout = timeout;
            return this;
        }

        public Builder snapshotRate(long bytesPerSecond) {
            this.snapshotRate = bytesPerSecond;
            return this;
        }

        public Builder concurrentSnapshots(int count) {
            this.concurrentSnapshots = count;
            return this;
        }

        public Builder closeTimeout(Duration timeout) {
            this.closeTimeout = timeout;
            return this;
        }

        public Builder remotes(RemotePolicy policy, int max) {
            this.remotePolicy = policy;
            this.maxRemotes = max;
            return this;
        }

        public Builder access(AccessLimits limits) {
            this.access = limits;
            return this;
        }

        public Builder tls(PeerTls files) {
            this.tls = Optional.of(files);
            this.isListenerPlain = false;
            return this;
        }

        public Builder dialTls(PeerTls files) {
            if (tls.isPresent() && !isListenerPlain) {
                throw bothKinds();
            }
            this.tls = Optional.of(files);
            this.isListenerPlain = true;
            return this;
        }

        public Builder dialTls(SSLContext context) {
            if (tlsContext.isPresent() && !isListenerPlain) {
                throw bothKinds();
            }
            this.tlsContext = Optional.of(new TlsContext(context, false));
            this.isListenerPlain = true;
            return this;
        }

        /** The later call would silently take TLS away from the listener. */
        private static IllegalArgumentException bothKinds() {
            return new IllegalArgumentException(
                    "TLS is set for listening and dialling already: expected either that, or TLS only for dialling");
        }

        public Builder forwardProxy(URI url) {
            this.forwardProxy = Optional.of(url);
            return this;
        }

        public Builder sslContext(SSLContext context, boolean clientCertAuth) {
            this.tlsContext = Optional.of(new TlsContext(context, clientCertAuth));
            this.isListenerPlain = false;
            return this;
        }

        public Builder checksums(Checksums when) {
            this.checksums = when;
            return this;
        }

        public Builder compression(Compression algorithm) {
            this.compression = Optional.of(algorithm);
            return this;
        }

        public Builder executor(Executor executor) {
            this.executor = Optional.of(executor);
            return this;
        }

        public Builder scheduler(ScheduledExecutorService scheduler) {
            this.scheduler = Optional.of(scheduler);
            return this;
        }

        /**
         * Makes the configuration, which its constructor checks.
         *
         * @throws IllegalArgumentException if anything is out of its range, or a file cannot be used; its message names
         *     every error
         */
        public TransportConfig build() {
            return new TransportConfig(
                    memberId,
                    clusterId,
                    peerUrls,
                    serverVersion,
                    minClusterVersion,
                    queueMessages,
                    queueBytes,
                    pipelineInFlight,
                    pipelineQueue,
                    maxMessageBytes,
                    maxPostBytes,
                    linkHeartbeatInterval,
                    streamTimeout,
                    unreachableTimeout,
                    proxiedStreamAge,
                    ackInterval,
                    ackIdleInterval,
                    peerDialect,
                    readTimeout,
                    pullRedial,
                    dialTimeout,
                    redialMin,
                    redialMax,
                    refusedRedial,
                    probeInterval,
                    slowDelay,
                    heartbeatCoalescing,
                    groups,
                    unknownTypes,
                    snapshotTimeout,
                    snapshotRate,
                    concurrentSnapshots,
                    closeTimeout,
                    remotePolicy,
                    maxRemotes,
                    access,
                    tls,
                    tlsContext,
                    isListenerPlain,
                    forwardProxy,
                    checksums,
                    compression,
                    executor,
                    scheduler);
        }
    }
}
