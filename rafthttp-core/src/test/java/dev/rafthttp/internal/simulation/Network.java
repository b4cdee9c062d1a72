package dev.rafthttp.internal.simulation;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.peer.AckWriter;
import dev.rafthttp.internal.peer.AcknowledgementReader;
import dev.rafthttp.internal.peer.Connector;
import dev.rafthttp.internal.peer.DialledStream;
import dev.rafthttp.internal.peer.InboundStream;
import dev.rafthttp.internal.peer.OutboundStream;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.Poster;
import dev.rafthttp.internal.peer.StreamReceiver;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import dev.rafthttp.spi.Reopening;
import dev.rafthttp.spi.StreamType;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What the client and server modules do for a peer, without HTTP: it dials streams in both dialects, and posts. */
final class Network {

    private final World world;
    private final Function<MemberId, Member> members;

    /** The ends of streams that a process knows of. */
    private final List<Socket> sockets = new ArrayList<>();

    private long partitionEnd;
    private long isolated;

    /** @param members gives the latest process of a member */
    Network(World world, Function<MemberId, Member> members) {
        this.world = world;
        this.members = members;
    }

    List<Socket> sockets() {
        sockets.removeIf(socket -> !socket.isOpen());
        return sockets;
    }

    /** Nothing reaches a member or leaves it for some time. Its connections never recover. */
    void isolate(Member member, long nanos) {
        isolated = member.id.value();
        partitionEnd = world.now() + nanos;
        sockets().forEach(this::silenceIfIsolated);
    }

    private void silenceIfIsolated(Socket socket) {
        if (world.now() < partitionEnd
                && (socket.owner.id.value() == isolated
                        || socket.other().owner.id.value() == isolated)) {
            socket.silence();
            socket.other().silence();
        }
    }

    /** @param request runs at the server, unless nobody listens there */
    private Socket connect(Member client, MemberId server, Consumer<Socket> request) {
        Socket near = Socket.connect(world, client, members.apply(server));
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

    Poster poster(Member client, MemberId server) {
        return (url, message, outcome) -> {
            if (!members.apply(server).isRunning()) {
                client.host.execute(() -> outcome.failed(new ConnectException("connection refused")));
                return;
            }
            outcome.begun();
            Socket near = connect(
                    client,
                    server,
                    far -> far.owner.takePost(client, message).whenComplete((taken, failure) -> {
                        far.send(
                                failure == null
                                        ? outcome::delivered
                                        : () -> outcome.refused(new PeerUnreachableException("refused: " + failure)));
                        far.close(new EOFException("the response is complete"));
                    }));
            Cancellable timeout =
                    client.host.schedule(() -> near.close(new IOException("idle timeout")), 2 * World.SECONDS);
            // Only the first outcome counts.
            near.onClose(cause -> {
                timeout.cancel();
                outcome.failed(cause);
            });
        };
    }

    Connector connector(Member client, Peer peer) {
        return new Connector() {
            @Override
            public DialledStream newStream(
                    StreamType type, URI url, DialledStream.Listener listener, CompletionStage<Void> turn) {
                return peer.dialect() == Dialect.PUSH
                        ? new Push(client, peer, type, listener)
                        : new Pull(client, peer, type, listener, turn);
            }

            @Override
            public Optional<Object> certificates(URI url) {
                return Optional.of(client.certificates);
            }

            @Override
            public void verifyCertificates(URI url, Consumer<Optional<RaftTransportException>> result) {
                boolean isAccepted = members.apply(peer.id()).isRunning();
                client.host.schedule(
                        () -> result.accept(
                                isAccepted ? Optional.empty() : Optional.of(new PeerUnreachableException("refused"))),
                        World.MILLIS);
            }
        };
    }

    /** Feeds a receiver from a socket. */
    private void receive(Socket socket, StreamReceiver receiver, Runnable end) {
        socket.readBy(new Socket.Reader() {
            @Override
            public boolean bytes(ByteBuffer arrived) {
                return socket.owner.readingFrom(receiver.type().lane(), () -> receiver.receive(arrived));
            }

            @Override
            public void end() {
                receiver.end();
                end.run();
            }
        });
    }

    private abstract class Dial implements DialledStream {
        final Member client;
        final Peer peer;
        final StreamType type;
        private final Listener listener;
        private @Nullable Socket socket;
        boolean granted;

        /** Closes what the peer has made of the stream; null until it is open. */
        private @Nullable Consumer<Throwable> accepted;

        Dial(Member client, Peer peer, StreamType type, Listener listener) {
            this.client = client;
            this.peer = peer;
            this.type = type;
            this.listener = listener;
        }

        /** At the server, whose peer the client is. */
        abstract void serve(Socket far, Peer sender);

        Socket near() {
            return Objects.requireNonNull(socket);
        }

        @Override
        public void open() {
            socket = connect(client, peer.id(), far -> {
                sockets.add(far);
                Peer sender = far.owner.peer(client.id);
                if (sender == null) {
                    far.close(new PeerUnreachableException("sender not found"));
                } else {
                    serve(far, sender);
                }
            });
            sockets.add(socket);
            socket.onClose(cause -> {
                if (accepted == null) {
                    listener.refused(new PeerUnreachableException("not accepted: " + cause));
                } else {
                    accepted.accept(listener.hasSuccessor() ? new Reopening() : cause);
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
                close(new PeerUnreachableException("no response within " + timeoutMillis + " ms"));
            }
        }

        @Override
        public void close(Throwable cause) {
            near().close(cause);
        }
    }

    private final class Push extends Dial {
        private @Nullable OutboundStream stream;

        Push(Member client, Peer peer, StreamType type, Listener listener) {
            super(client, peer, type, listener);
        }

        @Override
        void serve(Socket far, Peer sender) {
            boolean hasFullAcks = !world.chance(4);
            far.send(() -> attach(hasFullAcks));
            // A stream that has ended properly leaves its connection open for the last acknowledgement.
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
            StreamReceiver receiver = sender.accept(type, connection, far.owner.config.streamTimeout());
            AckWriter acks = receiver.acknowledgeTo(far::write, hasFullAcks, far.owner.config);
            far.onClose(receiver::close);
            receive(far, receiver, () -> {
                released[0] = true;
                receiver.close(new Reopening());
                acks.finish(() -> {
                    far.end();
                    far.close(new Reopening());
                });
            });
            acks.start();
        }

        private void attach(boolean hasFullAcks) {
            granted = true;
            OutboundStream attached = peer.attach(type, near(), true);
            stream = attached;
            AcknowledgementReader acks = new AcknowledgementReader(hasFullAcks, attached::acknowledged);
            near().readBy(new Socket.Reader() {
                @Override
                public boolean bytes(ByteBuffer arrived) {
                    acks.read(arrived);
                    return true;
                }

                @Override
                public void end() {
                    attached.responseEnded(new PeerUnreachableException("the peer ended the stream"));
                }
            });
            opened(attached::close);
        }

        @Override
        public void finish() {
            Objects.requireNonNull(stream).finish();
        }
    }

    private final class Pull extends Dial {
        private final CompletionStage<Void> turn;

        Pull(Member client, Peer peer, StreamType type, Listener listener, CompletionStage<Void> turn) {
            super(client, peer, type, listener);
            this.turn = turn;
        }

        @Override
        void serve(Socket far, Peer reader) {
            far.ignoreFin();
            far.send(() -> {
                granted = true;
                near().pause();
                turn.thenRun(this::accept);
            });
            reader.attach(type, far, false);
        }

        private void accept() {
            if (!near().isOpen()) {
                return;
            }
            try {
                StreamReceiver receiver = peer.accept(type, near(), client.config.readTimeout());
                receive(near(), receiver, () -> close(new EOFException("the peer ended the stream")));
                receiver.begin();
                opened(receiver::close);
                near().resume();
            } catch (PeerUnreachableException removed) {
                close(removed);
            }
        }
    }
}
