package dev.rafthttp.internal.simulation;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.peer.dial.BatchSender;
import dev.rafthttp.internal.peer.dial.Connector;
import dev.rafthttp.internal.peer.dial.DialedStream;
import dev.rafthttp.internal.peer.receive.AcknowledgementWriter;
import dev.rafthttp.internal.peer.receive.BatchReceiver;
import dev.rafthttp.internal.peer.receive.InboundStream;
import dev.rafthttp.internal.peer.receive.RequestId;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.internal.peer.send.AcknowledgementReader;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.peer.send.Poster;
import dev.rafthttp.internal.protocol.Batch;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.Incarnation;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.spi.TransportListener;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A simulated network that dials streams in both dialects and sends posts. Replaces the HTTP client and server modules.
 */
final class Network {

    private final World world;
    private final Checker checker;
    private final Function<MemberId, Member> members;

    /** Stream sockets that have been opened by a client or accepted by a server. */
    private final List<Socket> sockets = new ArrayList<>();

    /** The kind of proxy in front of a member. */
    enum Proxy {
        NONE,
        /** Buffers requests and therefore blocks push streams, like nginx. */
        BUFFERING,
        /** Resets each push stream after {@link #PROXY_MAX_AGE}, like Traefik. */
        AGING
    }

    static final Duration PROXY_MAX_AGE = Duration.ofSeconds(3);

    private final ReplayingProxy proxy;
    private final Map<MemberId, Proxy> proxies = new HashMap<>();

    /** Batch streams that are open on the sending side. */
    private final Set<DialedStream> batches = new HashSet<>();

    /** Batch posts that were started during a partition. Their streams are broken but have not timed out yet. */
    private final List<Socket> silencedPosts = new ArrayList<>();

    /** The dials whose SYN was lost, and which wait to retransmit it. */
    private final List<Dial> connecting = new ArrayList<>();

    private long extraLatency;
    private boolean losesPosts;
    private boolean hasGroups;
    private long partitionEnd;
    private long isolated;

    /** Creates a network that looks up each member's current process in {@code members}. */
    Network(World world, Checker checker, Function<MemberId, Member> members) {
        this.checker = checker;
        this.world = world;
        this.members = members;
        this.proxy = new ReplayingProxy(world, checker, members);
    }

    List<Socket> sockets() {
        sockets.removeIf(socket -> !socket.isOpen());
        return sockets;
    }

    void setProxy(MemberId member, Proxy proxy) {
        proxies.put(member, proxy);
    }

    private Proxy proxyOf(MemberId member) {
        return proxies.getOrDefault(member, Proxy.NONE);
    }

    /** Sets the additional one-way latency of new connections. */
    void setExtraLatency(long nanos) {
        extraLatency = nanos;
    }

    /** Sets whether the push streams use the groups extension. The setting applies to all streams. */
    void setHasGroups(boolean has) {
        hasGroups = has;
    }

    boolean losesPosts() {
        return losesPosts;
    }

    /** Sets whether batch and snapshot posts and their responses are occasionally lost or corrupted. */
    void setLosesPosts(boolean loses) {
        losesPosts = loses;
    }

    /** Returns the number of open stream endpoints, counting two per batch stream. */
    int openEnds() {
        return sockets().size() + 2 * batches.size();
    }

    boolean hasSilencedPosts() {
        return silencedPosts.stream().anyMatch(Socket::isOpen);
    }

    /**
     * Isolates a member from the network for the given time. Connections broken by the partition remain broken after it
     * ends.
     */
    void isolate(Member member, long nanos) {
        isolated = member.id.value();
        partitionEnd = world.now() + nanos;
        sockets().forEach(this::silenceIfIsolated);
    }

    private boolean isPartitioned(MemberId one, MemberId other) {
        return world.now() < partitionEnd && (one.value() == isolated || other.value() == isolated);
    }

    private void silenceIfIsolated(Socket socket) {
        if (isPartitioned(socket.owner.id, socket.other().owner.id)) {
            socket.silence();
            socket.other().silence();
        }
    }

    /** Opens a connection and runs {@code request} on the server, if the server is running. */
    Socket connect(Member client, MemberId server, Consumer<Socket> request) {
        Socket near = Socket.connect(
                world,
                client,
                members.apply(server),
                extraLatency + 50 * World.MICROS + world.random.nextLong(4 * World.MILLIS));
        Socket far = near.other();
        silenceIfIsolated(near);
        near.send(() -> {
            if (far.owner.isRunning()) {
                request.accept(far);
            } else {
                far.close(new ConnectException("connection refused"));
            }
        });
        return near;
    }

    /** Forwards a non-streaming request through the proxy. {@code far} is the socket of the receiving member. */
    void pass(Socket far, ReplayingProxy.Exchange exchange) {
        proxy.pass(exchange, far.owner, losesPosts, response -> {
            if (far.isOpen()) {
                far.send(response);
            }
        });
    }

    Poster poster(Link link) {
        Member client = link.owner;
        MemberId server = link.to;
        return (url, message, outcome) -> {
            if (!members.apply(server).isRunning()) {
                client.host.execute(() -> outcome.failed(new ConnectException("connection refused")));
                return;
            }
            outcome.begun();
            ReplayingProxy.Exchange exchange = new ReplayingProxy.Exchange(
                    client.id,
                    client.nextRequest(),
                    link.peer.identity().incarnation(),
                    (receiver, respond) -> receiver.deliverPost(client, message).whenComplete((taken, failure) -> {
                        link.acceptedPosts += failure == null ? 1 : 0;
                        respond.accept(() -> {
                            link.peer.identity().incarnationAnnounced(receiver.node.incarnation());
                            if (failure == null) {
                                outcome.delivered();
                            } else {
                                outcome.rejected(PeerException.unreachable("rejected: " + failure));
                            }
                        });
                    }),
                    outcome::rejected);
            Socket near = connect(
                    client,
                    server,
                    far -> proxy.pass(exchange, far.owner, losesPosts, response -> {
                        far.send(response);
                        far.close(new EOFException("the response is complete"));
                    }));
            Cancellable timeout =
                    client.host.schedule(() -> near.close(new IOException("idle timeout")), 2 * World.SECONDS);
            outcome.abortable(near::close);
            // Fail the post when the connection closes. This has no effect if the post has already completed.
            near.onClose(cause -> {
                timeout.cancel();
                outcome.failed(cause);
            });
        };
    }

    private record Generation(int number) implements Connector.Certificates {}

    Connector connector(Member client, Peer peer) {
        return new Connector() {
            @Override
            public DialedStream newStream(StreamType type, URI url, DialedStream.Listener listener) {
                return peer.dialect() == Dialect.PUSH
                        ? new Push(client, peer, type, listener)
                        : new Pull(client, peer, type, listener);
            }

            @Override
            public DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener) {
                return new Batches(client, peer, type, listener).sender;
            }

            @Override
            public void restartConnects() {
                for (Dial dial : List.copyOf(connecting)) {
                    if (dial.peer.equals(peer)) {
                        checker.saw("hanging dial restarted");
                        dial.retransmission.cancel();
                        dial.open();
                    }
                }
            }

            @Override
            public void probe(URI url, long timeoutNanos, Consumer<OptionalLong> result) {
                long roundTrip = 2 * extraLatency + World.MILLIS;
                boolean isUp = members.apply(peer.id()).isRunning();
                client.host.schedule(
                        () -> result.accept(isUp ? OptionalLong.of(roundTrip) : OptionalLong.empty()), roundTrip);
            }

            @Override
            public Certificates certificates(URI url) {
                return new Generation(client.certificates);
            }
        };
    }

    /**
     * Negotiates a stream's extensions. Each side decides independently whether it uses TLS, because a proxy may
     * terminate TLS between them.
     */
    private Extensions negotiate(Member writer, Member reader, boolean isStandby) {
        Extensions usual = Extensions.offer(writer.config, world.chance(3));
        Extensions offer = isStandby ? usual.withStandby() : usual;
        List<String> offered = new ArrayList<>(tokens(offer));
        if (!hasGroups && world.chance(4)) {
            offered.remove(Protocol.FULL_ACKS);
        }
        Extensions picked = Extensions.pick(reader.config, world.chance(3), offered::contains);
        world.require(offer.retain(tokens(picked)::contains).equals(picked), () -> "writer did not agree to " + picked);
        tokens(picked).forEach(checker::saw);
        Peer atWriter = writer.peer(reader.id);
        if (atWriter != null) {
            atWriter.streams()
                    .limitsAnnounced(Objects.requireNonNull(reader.peer(writer.id))
                            .streams()
                            .ownLimits());
        }
        return picked;
    }

    private static List<String> tokens(Extensions extensions) {
        return List.of(extensions.header().orElse("base").split(", "));
    }

    /** Passes the bytes that arrive on the socket to the receiver. */
    private void receive(Socket socket, StreamReceiver receiver, Runnable end) {
        socket.readBy(new Socket.Reader() {
            @Override
            public boolean bytes(ByteBuffer arrived) {
                return receiver.receive(arrived);
            }

            @Override
            public void end() {
                receiver.end();
                end.run();
            }
        });
    }

    private abstract class Dial implements DialedStream {
        final Member client;
        final Peer peer;
        final StreamType type;
        final Listener listener;
        final boolean isStandby;
        private @Nullable Socket socket;
        private Cancellable retransmission = Cancellable.NONE;
        boolean granted;

        /** Closes the stream that is attached to the local {@link Peer}. Null until the stream is open. */
        private @Nullable Consumer<Throwable> accepted;

        Dial(Member client, Peer peer, StreamType type, Listener listener) {
            this.client = client;
            this.peer = peer;
            this.type = type;
            this.listener = listener;
            this.isStandby = !listener.handover().isDone();
        }

        /** Handles the request on the server. {@code sender} is the server's {@code Peer} for the client. */
        abstract void serve(Socket far, Peer sender);

        Socket near() {
            return Objects.requireNonNull(socket);
        }

        @Override
        public void open() {
            // A process that starts later may have another address, which this connect would never reach.
            Member addressed = members.apply(peer.id());
            sendSyn(world.chance(2) ? addressed : null, World.SECONDS);
        }

        private void sendSyn(@Nullable Member addressed, long retransmitNanos) {
            connecting.remove(this);
            if (isPartitioned(client.id, peer.id())
                    || (addressed != null && !addressed.equals(members.apply(peer.id())))) {
                connecting.add(this);
                retransmission = client.host.schedule(() -> sendSyn(addressed, 2 * retransmitNanos), retransmitNanos);
            } else {
                sendRequest();
            }
        }

        @Override
        public boolean isConnecting() {
            return connecting.contains(this);
        }

        private void sendRequest() {
            socket = connect(client, peer.id(), far -> {
                if (peer.dialect() == Dialect.PUSH && proxyOf(peer.id()) == Proxy.BUFFERING) {
                    return;
                }
                sockets.add(far);
                Peer sender = far.owner.peer(client.id);
                if (sender == null) {
                    far.close(PeerException.unreachable("sender not found"));
                } else {
                    sender.identity().requested(client.node.incarnation());
                    serve(far, sender);
                }
            });
            sockets.add(socket);
            socket.onClose(cause -> {
                if (accepted == null) {
                    listener.rejected(PeerException.unreachable("not accepted: " + cause));
                } else {
                    boolean isReplaced = peer.dialect() == Dialect.ETCD && listener.hasSuccessor();
                    accepted.accept(isReplaced ? PeerException.gracefulClose() : cause);
                    listener.lost();
                }
            });
        }

        void opened(Consumer<Throwable> close) {
            accepted = close;
            listener.opened();
        }

        @Override
        public void dialTimedOut(long timeoutMillis) {
            if (!granted) {
                close(PeerException.unreachable("no response within " + timeoutMillis + " ms"));
            }
        }

        @Override
        public void close(Throwable cause) {
            if (connecting.remove(this)) {
                retransmission.cancel();
                client.host.execute(() -> listener.rejected(PeerException.unreachable("not connected: " + cause)));
            } else if (socket != null) {
                socket.close(cause);
            }
        }
    }

    private final class Push extends Dial {
        private final RequestId dial = client.nextRequest();
        private @Nullable OutboundStream stream;

        Push(Member client, Peer peer, StreamType type, Listener listener) {
            super(client, peer, type, listener);
        }

        @Override
        void serve(Socket far, Peer sender) {
            Extensions agreed = negotiate(client, far.owner, isStandby);
            if (isProxied()) {
                world.after(PROXY_MAX_AGE.toNanos(), () -> {
                    far.reset();
                    near().reset();
                });
            }
            far.send(() -> {
                peer.identity().incarnationAnnounced(far.owner.node.incarnation());
                attach(agreed);
            });
            // After the stream ends gracefully, the connection remains open so that the final acknowledgement can be
            // sent.
            boolean[] released = {false};
            InboundStream connection = new InboundStream() {
                @Override
                public void close(Throwable cause) {
                    if (!released[0]) {
                        far.close(cause);
                    }
                }

                @Override
                public void resume() {
                    far.resume();
                }
            };
            StreamReceiver receiver = sender.streams()
                    .accept(
                            type,
                            PeerParts.attachment(sender),
                            connection,
                            far.owner.config.timers().streamTimeout(),
                            dial,
                            agreed);
            AcknowledgementWriter acks = receiver.acknowledgeTo(far::write, far.owner.config);
            far.onClose(receiver::close);
            receive(far, receiver, () -> {
                released[0] = true;
                receiver.close(PeerException.gracefulClose());
                acks.finish(() -> {
                    far.end();
                    far.close(PeerException.gracefulClose());
                });
            });
            acks.start();
        }

        private void attach(Extensions agreed) {
            granted = true;
            near().hasChecksums = agreed.hasChecksums();
            OutboundStream attached = peer.streams().attach(type, near(), agreed, listener);
            stream = attached;
            AcknowledgementReader acks = new AcknowledgementReader(agreed, attached::acknowledged);
            near().readBy(new Socket.Reader() {
                @Override
                public boolean bytes(ByteBuffer arrived) {
                    acks.read(arrived);
                    return true;
                }

                @Override
                public void end() {
                    attached.responseEnded(PeerException.unreachable("the peer ended the stream"));
                    near().close(new EOFException("the exchange is complete"));
                }
            });
            opened(attached::close);
        }

        @Override
        public boolean isProxied() {
            return proxyOf(peer.id()) == Proxy.AGING;
        }

        @Override
        public boolean mayBeBlockedByProxy() {
            return !granted && !isConnecting();
        }

        @Override
        public void finish() {
            Objects.requireNonNull(stream).finish();
        }
    }

    private final class Batches implements BatchSender.Transport, DialedStream.Listener {
        private final Member client;
        private final Peer peer;
        private final StreamType type;
        private final DialedStream.Listener listener;
        private final boolean isStandby;
        private final BatchSender sender;
        private final RequestId dial;
        private final String id = Long.toHexString(world.random.nextLong());
        private Extensions agreed = Extensions.NONE;
        private @Nullable Incarnation receiver;

        Batches(Member client, Peer peer, StreamType type, DialedStream.Listener listener) {
            this.client = client;
            this.peer = peer;
            this.type = type;
            this.listener = listener;
            this.isStandby = !listener.handover().isDone();
            this.dial = client.nextRequest();
            this.sender = new BatchSender(
                    client.environment(TransportListener.NONE), peer.id(), peer.streams()::attach, type, this, this);
        }

        @Override
        public Cancellable post(Batch batch, BatchSender.Outcome outcome) {
            if (batch.body().remaining() > 48 << 10) {
                client.host.execute(() -> outcome.failed(new FrameTooLargeException("413")));
                return Cancellable.NONE;
            }
            ReplayingProxy.Exchange exchange = new ReplayingProxy.Exchange(
                    client.id,
                    batch.position() == Batch.Position.FIRST ? dial : null,
                    receiver,
                    (server, respond) -> serve(server, respond, batch, outcome),
                    outcome::failed);
            Socket near = connect(client, peer.id(), far -> pass(far, exchange));
            near.onClose(cause -> outcome.failed(PeerException.unreachable("no response: " + cause)));
            if (!near.isHealthy()) {
                silencedPosts.add(near);
            }
            if (losesPosts && world.chance(15)) {
                // The reset may occur before or after the batch arrives.
                world.after(world.random.nextLong(5 * World.MILLIS), near::reset);
            }
            return () -> near.close(new IOException("aborted"));
        }

        private void serve(Member server, Consumer<Runnable> send, Batch batch, BatchSender.Outcome outcome) {
            BatchReceiver.Responder responder = new BatchReceiver.Responder() {
                @Override
                public void respond(Batch.Response response) {
                    send.accept(() -> {
                        if (batch.position() == Batch.Position.FIRST) {
                            receiver = server.node.incarnation();
                            peer.identity().incarnationAnnounced(receiver);
                            outcome.negotiated(agreed, receiver);
                        }

                        outcome.responded(response);
                    });
                }

                @Override
                public void reject(RejectionReason reason, String why) {
                    world.require(reason != RejectionReason.OFFSET_MISMATCH || why.contains("backpressure"), () -> why);
                    send.accept(() -> outcome.rejected(PeerException.unreachable(why)));
                }
            };
            Optional<Peer> from = Optional.ofNullable(server.peer(client.id));
            from.flatMap(known -> known.streams().batches(type, id))
                    .or(() -> from.filter(known -> batch.position() == Batch.Position.FIRST)
                            .map(known -> {
                                agreed = negotiate(client, server, isStandby);
                                return known.streams()
                                        .acceptBatches(type, PeerParts.attachment(known), id, dial, agreed);
                            }))
                    .ifPresentOrElse(
                            stream -> stream.receive(maybeCorrupt(batch), responder),
                            () -> responder.reject(RejectionReason.UNKNOWN_STREAM, "unknown"));
        }

        private Batch maybeCorrupt(Batch batch) {
            if (!losesPosts || !agreed.hasChecksums() || !batch.body().hasRemaining() || !world.chance(60)) {
                return batch;
            }
            byte[] body = new byte[batch.body().remaining()];
            batch.body().duplicate().get(body);
            world.flipBit(body);
            return new Batch(batch.offset(), batch.position(), ByteBuffer.wrap(body));
        }

        @Override
        public void opened() {
            batches.add(sender);
            listener.opened();
        }

        @Override
        public void lost() {
            batches.remove(sender);
            listener.lost();
        }

        @Override
        public void rejected(RaftTransportException cause) {
            listener.rejected(cause);
        }

        @Override
        public void expired() {
            listener.expired();
        }

        @Override
        public void acknowledged(long roundTripNanos) {
            listener.acknowledged(roundTripNanos);
        }

        @Override
        public CompletableFuture<Void> handover() {
            return listener.handover();
        }

        @Override
        public boolean hasSuccessor() {
            return listener.hasSuccessor();
        }
    }

    private final class Pull extends Dial {
        Pull(Member client, Peer peer, StreamType type, Listener listener) {
            super(client, peer, type, listener);
        }

        @Override
        void serve(Socket far, Peer reader) {
            far.ignoreFin();
            far.send(() -> {
                granted = true;
                peer.identity().incarnationAnnounced(far.owner.node.incarnation());
                near().pause();
                listener.handover().minimalCompletionStage().thenRun(this::accept);
            });
            reader.streams().limitsAnnounced(peer.streams().ownLimits());
            reader.streams().attach(type, far, false);
        }

        private void accept() {
            if (!near().isOpen()) {
                return;
            }
            try {
                StreamReceiver receiver = peer.streams()
                        .accept(
                                type,
                                PeerParts.attachment(peer),
                                near(),
                                client.config.timers().readTimeout());
                receive(near(), receiver, () -> close(new EOFException("the peer ended the stream")));
                receiver.begin();
                opened(receiver::close);
                near().resume();
            } catch (PeerException removed) {
                close(removed);
            }
        }
    }
}
