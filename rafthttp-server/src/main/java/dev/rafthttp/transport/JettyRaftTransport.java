package dev.rafthttp.transport;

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
import dev.rafthttp.TransportStatus;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.server.ListeningTransport;
import dev.rafthttp.internal.util.PeerUrls;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.spi.Compression;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.spi.SnapshotStore;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.spi.relay.StreamControl;
import dev.rafthttp.spi.relay.StreamCoupler;
import dev.rafthttp.tls.PeerTls;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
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
 *             return RaftCallback.TAKEN;
 *         });
 * transport.start();
 * }</pre>
 *
 * <p>With {@link Builder#listen} it has a Jetty server of its own. Otherwise {@link #mountOn} puts its servlets into the user's
 * server. Any thread.
 */
public final class JettyRaftTransport implements RaftTransport {

    private final ListeningTransport transport;

    private JettyRaftTransport(ListeningTransport transport) {
        this.transport = transport;
    }

    /** Begins to configure the transport of one member of one cluster. Every option has a default. */
    public static Builder builder(MemberId member, ClusterId cluster) {
        return new Builder(member, cluster);
    }

    /** Where the transport listens, with the ports that were taken; empty before {@link #start}, or if it listens nowhere. */
    public List<URI> urls() {
        return transport.urls();
    }

    /**
     * Puts the transport's servlets, {@code /raft} and below, into a user's own server. Until {@link #start} they respond with 503.
     *
     * <p>The connections are that server's, so it has to limit them: of {@link Builder#access} only the minimum rate of bodies
     * applies, and a warning says so. Its connector also does the TLS handshake. If {@link Builder#tls} requires client
     * certificates, the connector must ask for them, and the transport checks them by its own files. Over HTTP/2, a stream that
     * ends resets only its own HTTP/2 stream.
     *
     * @param context must be at the root, because peers expect {@code /raft} there. The idle timeout of its server must be longer
     *     than {@link Builder#streamTimeout}
     */
    public void mountOn(ServletContextHandler context) {
        transport.mountOn(context);
    }

    /** Dials, fills and closes single streams, for a relay with a {@link Builder#coupler}. */
    public StreamControl streams() {
        return transport.streams();
    }

    /** How many connections {@link Builder#access} has closed, by reason, such as {@code slow_headers}. Counts of 0 are absent. */
    public SortedMap<String, Long> refusedConnections() {
        return transport.refusedConnections();
    }

    /** How many requests got a response with a status of 400 or above, by status. */
    public SortedMap<Integer, Long> refusedRequests() {
        return transport.refusedRequests();
    }

    @Override
    public void start() {
        transport.start();
    }

    @Override
    public void send(Envelope envelope) {
        transport.send(envelope);
    }

    @Override
    public void sendAll(List<Envelope> envelopes) {
        transport.sendAll(envelopes);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Message message, SeekableByteChannel data) {
        return transport.sendSnapshot(message, data);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Message message, Path data) {
        return transport.sendSnapshot(message, data);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Message message, InputStream data, long size) {
        return transport.sendSnapshot(message, data, size);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SeekableByteChannel data) {
        return transport.sendSnapshot(snapshot, data);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, Path data) {
        return transport.sendSnapshot(snapshot, data);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, InputStream data, long size) {
        return transport.sendSnapshot(snapshot, data, size);
    }

    @Override
    public void setSnapshotRate(long bytesPerSecond) {
        transport.setSnapshotRate(bytesPerSecond);
    }

    @Override
    public long snapshotRate() {
        return transport.snapshotRate();
    }

    @Override
    public void addPeer(MemberId id, List<URI> urls) {
        transport.addPeer(id, urls);
    }

    @Override
    public void addPeer(MemberId id, List<URI> urls, Dialect dialect) {
        transport.addPeer(id, urls, dialect);
    }

    @Override
    public void updatePeer(MemberId id, List<URI> urls) {
        transport.updatePeer(id, urls);
    }

    @Override
    public void removePeer(MemberId id) {
        transport.removePeer(id);
    }

    @Override
    public void addRemote(MemberId id, List<URI> urls) {
        transport.addRemote(id, urls);
    }

    @Override
    public Optional<Instant> activeSince(MemberId id) {
        return transport.activeSince(id);
    }

    @Override
    public int activePeers() {
        return transport.activePeers();
    }

    @Override
    public TransportStatus status() {
        return transport.status();
    }

    @Override
    public void pause(MemberId id) {
        transport.pause(id);
    }

    @Override
    public void resume(MemberId id) {
        transport.resume(id);
    }

    @Override
    public void close() {
        transport.close();
    }

    @Override
    public String toString() {
        return transport.toString();
    }

    /** The options of a transport. {@link #build} validates them as a whole. Durations are from 1 ms to 365 days. Not thread-safe. */
    public static final class Builder {

        private final TransportConfig.Builder config;
        private final List<InetSocketAddress> addresses = new ArrayList<>();
        private final Map<MemberId, List<URI>> peers = new LinkedHashMap<>();
        private final List<TransportListener> listeners = new ArrayList<>();
        private Consumer<ListeningTransport.Builder> snapshots = parts -> {};
        private @Nullable FileSnapshotStore uploads;
        private StreamCoupler coupler = StreamCoupler.NONE;
        private long receiveBytes = HeapLimits.OF_JVM.receiveBytes();

        private Builder(MemberId member, ClusterId cluster) {
            config = TransportConfig.builder(
                    Objects.requireNonNull(member, "member"), Objects.requireNonNull(cluster, "cluster"));
        }

        /**
         * Listens for peers at an address; several calls add several addresses. Default: nowhere.
         *
         * @param host a host name or address of this machine
         * @param port 0 to 65535; 0 takes a free port, which {@link JettyRaftTransport#urls} names
         */
        public Builder listen(String host, int port) {
            addresses.add(new InetSocketAddress(host, port));
            return this;
        }

        /**
         * Adds a peer, as {@link RaftTransport#addPeer(MemberId, List)} does later.
         *
         * @param urls one or more of the form {@code http://host:port} or {@code https://host:port}
         * @throws IllegalArgumentException if a URL has another form, or there is none
         */
        public Builder peer(MemberId id, String... urls) {
            peers.put(id, PeerUrls.check(Stream.of(urls).map(URI::create).toList()));
            return this;
        }

        /**
         * Stores the data of received snapshots, and then gives their messages to Raft. Default: such snapshots are refused.
         *
         * @param store a {@link FileSnapshotStore} also takes resumable uploads. Any other needs {@link #snapshotUploads} for that
         */
        public Builder snapshots(SnapshotStore store) {
            snapshots = parts -> parts.snapshots(store);
            return this;
        }

        /** Takes the snapshots that come with data, instead of {@link #snapshots}. Resumable uploads need {@link #snapshotUploads}. */
        public Builder snapshotReceiver(SnapshotReceiver receiver) {
            snapshots = parts -> parts.snapshotReceiver(receiver);
            return this;
        }

        /**
         * Keeps resumable uploads in the directory of a store, and within its quota, until they are complete. Default: the store of
         * {@link #snapshots} if that is a {@link FileSnapshotStore}; otherwise peers send each snapshot as one request.
         */
        public Builder snapshotUploads(FileSnapshotStore store) {
            uploads = Objects.requireNonNull(store, "store");
            return this;
        }

        /** The first value of {@link RaftTransport#setSnapshotRate}: 32 KiB per second or more. Default 0, no limit. */
        public Builder snapshotRate(long bytesPerSecond) {
            config.snapshotRate(bytesPerSecond);
            return this;
        }

        /** How many snapshots are sent at a time, to all peers together: 1 to 16. Further ones wait, and peers take turns. Default 4. */
        public Builder concurrentSnapshots(int count) {
            config.concurrentSnapshots(count);
            return this;
        }

        /** Adds a listener, such as one for metrics. Listeners are called in the order in which they were added. */
        public Builder listener(TransportListener listener) {
            listeners.add(Objects.requireNonNull(listener, "listener"));
            return this;
        }

        /** Couples this transport's streams to those of another one, in a relay. Default {@link StreamCoupler#NONE}. */
        public Builder coupler(StreamCoupler coupler) {
            this.coupler = coupler;
            return this;
        }

        /**
         * Uses TLS wherever this member listens, and shows its certificate to the peers whose URLs are {@code https}. The files are
         * read again when they change. Default: it listens without TLS, and verifies {@code https} peers as the JVM does.
         */
        public Builder tls(PeerTls files) {
            config.tls(files);
            return this;
        }

        /**
         * Uses TLS with the user's own keys and trust, instead of {@link #tls}. The certificate of a peer that is dialled must be for
         * the host in its URL. Unlike with {@link #tls}, the certificate of a peer that dials is not compared with the member that it
         * claims to be, and open streams stay open when the context's keys or trust change.
         *
         * @param context initialized; used for listening and for dialling
         * @param clientCertAuth whether peers that dial need a certificate that the context trusts
         */
        public Builder sslContext(SSLContext context, boolean clientCertAuth) {
            config.sslContext(Objects.requireNonNull(context, "context"), clientCertAuth);
            return this;
        }

        /**
         * Uses TLS only towards the peers whose URLs are {@code https}, instead of {@link #tls}. This member listens without TLS, as behind
         * a proxy that terminates it, and so cannot check who dials: {@link PeerTls#clientCertAuth} is refused.
         *
         * @param files {@link PeerTls#trusting} if this member needs no certificate. They are read again when they change
         * @throws IllegalArgumentException if {@link #tls} was called
         */
        public Builder dialTls(PeerTls files) {
            config.dialTls(Objects.requireNonNull(files, "files"));
            return this;
        }

        /**
         * The same with the user's own keys and trust, instead of {@link #sslContext}.
         *
         * @throws IllegalArgumentException if {@link #sslContext} was called
         */
        public Builder dialTls(SSLContext context) {
            config.dialTls(Objects.requireNonNull(context, "context"));
            return this;
        }

        /**
         * Reaches all peers through {@code CONNECT} tunnels of a forward proxy, which also resolves their names. Default: none. Environment
         * variables such as {@code HTTP_PROXY}, and the JVM's proxy properties, are ignored.
         *
         * @param url of the form {@code http://host:port}
         */
        public Builder forwardProxy(URI url) {
            config.forwardProxy(Objects.requireNonNull(url, "url"));
            return this;
        }

        /**
         * When streams to and from peers of {@link Dialect#PUSH} have a CRC32C over each write. A mismatch closes the stream before any of
         * the damaged bytes reach Raft. Default {@link Checksums#AUTO}: where there is no TLS.
         */
        public Builder checksums(Checksums when) {
            config.checksums(Objects.requireNonNull(when, "when"));
            return this;
        }

        /**
         * Compresses streams and snapshots to and from the peers of {@link Dialect#PUSH} that have the same algorithm; others are not
         * affected. Default: none. The sizes of compressed messages reveal something about their content, also under TLS:
         * see docs/design/security.md.
         *
         * @param algorithm such as {@code new ZstdCompression()} of {@code rafthttp-zstd}
         */
        public Builder compression(Compression algorithm) {
            config.compression(Objects.requireNonNull(algorithm, "algorithm"));
            return this;
        }

        /**
         * Runs all tasks on the user's executor, which the transport never shuts down. Default: a pool of up to 200 daemon threads.
         *
         * @param executor must start a task while others run or block, as a cached pool or virtual threads do. The client and each
         *     listening address keep a thread for their selector, and snapshots hold some while they are read and stored
         */
        public Builder executor(Executor executor) {
            config.executor(executor);
            return this;
        }

        /**
         * Runs all timers on the user's scheduler, which the transport never shuts down. Default: one daemon thread.
         *
         * @param scheduler must have a thread that no other task blocks: timers write the link heartbeats
         */
        public Builder scheduler(ScheduledExecutorService scheduler) {
            config.scheduler(scheduler);
            return this;
        }

        /** Sets {@link #maxMessageBytes}, {@link #maxPostBytes}, the bytes of a {@link #queue} and {@link #receiveBytes}. Default {@link HeapLimits#OF_JVM}. */
        public Builder limits(HeapLimits limits) {
            config.limits(limits);
            return receiveBytes(limits.receiveBytes());
        }

        /**
         * Limits the memory for everything that is being received: bodies, decoded messages, and messages that Raft has not taken
         * yet. A stream that exceeds the limit is closed, and a post gets 503. One peer may take half, and so may all posts together
         * whose sender no certificate proves. 1 byte or more. Default {@link HeapLimits#receiveBytes}.
         */
        public Builder receiveBytes(long bytes) {
            receiveBytes = bytes;
            return this;
        }

        /** Where peers reach this member. Default: none announced. */
        public Builder peerUrls(List<URI> urls) {
            config.peerUrls(urls);
            return this;
        }

        /** The version announced to peers: 3.0.0 or above, and not below the minimum of peers. Default 3.6.0. */
        public Builder serverVersion(ServerVersion version) {
            config.serverVersion(version);
            return this;
        }

        /** The lowest version of a peer that is accepted, and at most the own one. Default 3.0.0. */
        public Builder minClusterVersion(ServerVersion version) {
            config.minClusterVersion(version);
            return this;
        }

        /** Bounds of the queue of one lane to one peer: 1 to 1,048,576 messages, 1 byte or more. Default 4,096 and {@link HeapLimits#queueBytes}. */
        public Builder queue(int messages, long bytes) {
            config.queue(messages, bytes);
            return this;
        }

        /** Posts to one peer: how many at a time (1 to 64), and how many messages may wait (1 or more). Default 4 and 64. */
        public Builder pipeline(int inFlight, int queue) {
            config.pipeline(inFlight, queue);
            return this;
        }

        /** The largest message and frame, in bytes: 1 KiB to 1 GiB. Default {@link HeapLimits#messageBytes}. */
        public Builder maxMessageBytes(int bytes) {
            config.maxMessageBytes(bytes);
            return this;
        }

        /**
         * The largest body of {@code POST /raft}, and the largest message (not data) of {@code POST /raft/snapshot}, in
         * bytes: 1 KiB to 1 GiB. Default {@link HeapLimits#postBytes}.
         */
        public Builder maxPostBytes(int bytes) {
            config.maxPostBytes(bytes);
            return this;
        }

        /** How often a link heartbeat is written on each outbound stream; on an idle msgapp stream, a quarter as often. Default 500 ms. */
        public Builder linkHeartbeatInterval(Duration interval) {
            config.linkHeartbeatInterval(interval);
            return this;
        }

        /**
         * Silence after which a push stream is closed, which puts its last messages in doubt. Time for three retransmissions at the
         * measured round trip is added. At least twice the heartbeat and idle acknowledgement intervals. Default 5 s.
         */
        public Builder streamTimeout(Duration timeout) {
            config.streamTimeout(timeout);
            return this;
        }

        /**
         * Silence after which Raft is told that a peer is unreachable, while its streams stay open. Three round trips are added. At least
         * twice the idle acknowledgement interval. In etcd's dialect at least 38 % of the read timeout applies. Default 1.5 s.
         */
        public Builder unreachableTimeout(Duration timeout) {
            config.unreachableTimeout(timeout);
            return this;
        }

        /**
         * The age before which a push stream that passes an HTTP proxy is renewed, without a loss, because proxies end requests at a
         * fixed age. Default 25 s: cloud load balancers allow 30 s, Traefik 60 s.
         */
        public Builder proxiedStreamAge(Duration age) {
            config.proxiedStreamAge(age);
            return this;
        }

        /** How often at the least to acknowledge: while messages flow, and while none do. Default 100 ms and 500 ms. */
        public Builder acknowledgements(Duration flowing, Duration idle) {
            config.acknowledgements(flowing, idle);
            return this;
        }

        /** The dialect of peers that are added without saying theirs. Default {@link Dialect#PUSH}. */
        public Builder peerDialect(Dialect dialect) {
            config.peerDialect(dialect);
            return this;
        }

        /**
         * In etcd's dialect: silence after which a stream is taken for dead, and the shortest pause before it is dialled
         * again. Default 5 s and 100 ms, which are etcd's and the other end's as well.
         */
        public Builder pullStreams(Duration readTimeout, Duration redial) {
            config.pullStreams(readTimeout, redial);
            return this;
        }

        /**
         * How long connecting, and being accepted, may take, plus four measured round trips. Default 1 s. A dial after one that used up this time may take twice as long,
         * and at most four times.
         */
        public Builder dialTimeout(Duration timeout) {
            config.dialTimeout(timeout);
            return this;
        }

        /** Jittered exponential backoff of dialling: from, to, and after a permanent refusal. Default 50 ms, 1 s, 5 s. */
        public Builder redial(Duration min, Duration max, Duration afterRefusal) {
            config.redial(min, max, afterRefusal);
            return this;
        }

        /**
         * How often each peer is probed. Default 3 s.
         */
        public Builder probeInterval(Duration interval) {
            config.probeInterval(interval);
            return this;
        }

        /**
         * Whether this member receives messages and snapshots of groups other than {@link Envelope#NO_GROUP}. If not,
         * their senders drop them. Default false.
         */
        public Builder groups(boolean enabled) {
            config.groups(enabled);
            return this;
        }

        /**
         * Whether {@link RaftCallback#process} also gets messages whose type has an unknown number. Protobuf keeps that
         * number among the unknown fields: {@code hasType()} is false, and {@code getType()} returns MsgHup, which it is
         * not. Default false: they are dropped and counted.
         */
        public Builder unknownTypes(boolean enabled) {
            config.unknownTypes(enabled);
            return this;
        }

        /**
         * How long the heartbeat of a group, or its response, may wait for those of other groups, to share a write with them: 0 to 1 s. It pays
         * if the groups tick at different times. Default 0: only what is already queued is merged.
         */
        public Builder heartbeatCoalescing(Duration maxDelay) {
            config.heartbeatCoalescing(maxDelay);
            return this;
        }

        /** How much longer than usual messages to a peer must take to make it slow. Default 40 ms. */
        public Builder slowDelay(Duration longer) {
            config.slowDelay(longer);
            return this;
        }

        /**
         * How long a snapshot may make no progress, through all its retries: its data brings nothing, or the peer stores nothing. The
         * total time has no limit. A peer that says that it is still syncing, or waits for its Raft, gets twenty times as long. A
         * receiver keeps a silent upload open for this time, and its file for an hour. Default 30 s.
         */
        public Builder snapshotTimeout(Duration timeout) {
            config.snapshotTimeout(timeout);
            return this;
        }

        /** How long {@link RaftTransport#close} may take. Default 5 s. */
        public Builder closeTimeout(Duration timeout) {
            config.closeTimeout(timeout);
            return this;
        }

        /** Which unknown members become remotes, and how many at the most. Default {@link RemotePolicy#DENY} and 16. */
        public Builder remotes(RemotePolicy policy, int max) {
            config.remotes(policy, max);
            return this;
        }

        /** What senders may take of this member's peer port at the same time. Default {@link AccessLimits#OF_JVM}. */
        public Builder access(AccessLimits limits) {
            config.access(limits);
            return this;
        }

        /**
         * Makes the transport. Nothing runs before {@link RaftTransport#start}.
         *
         * @param callback the Raft node
         * @throws IllegalArgumentException if an option is out of its range, a file of TLS cannot be used, or this member is among
         *     its peers. The message names every validation error
         * @throws IllegalStateException if the version of Jetty is not supported; the message says how to get one that is
         */
        public JettyRaftTransport build(RaftCallback callback) {
            ListeningTransport.Builder parts = ListeningTransport.builder(
                            config.build(), Objects.requireNonNull(callback, "callback"))
                    .listeners(listeners)
                    .coupler(coupler)
                    .receiveBytes(receiveBytes);
            snapshots.accept(parts);
            if (uploads != null) {
                parts.snapshotUploads(uploads);
            }
            addresses.forEach(address -> parts.listen(address.getHostString(), address.getPort()));
            ListeningTransport transport = parts.build();
            try {
                peers.forEach(transport::addPeer);
            } catch (IllegalArgumentException e) {
                transport.close();
                throw e;
            }
            return new JettyRaftTransport(transport);
        }
    }
}
