package dev.rafthttp.system.contract;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.sidecar.session.SessionApi;
import dev.rafthttp.sidecar.session.SessionSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sidecar's end of the session protocol, under the control of the checks. It has no transport: the node's messages
 * go to a listener. Thread-safe, and no method blocks; each connection has a thread for each direction.
 */
final class SimulatedSidecar implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SimulatedSidecar.class);

    private static final int MAX_MESSAGE_BYTES = 16 << 20;

    private final BiConsumer<Long, Message> listener;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger sessions = new AtomicInteger();
    private final AtomicInteger pings = new AtomicInteger();

    /** The snapshot connections of the current session. */
    private final List<Connection> transfers = new CopyOnWriteArrayList<>();

    private volatile @Nullable Connection session;
    private volatile Optional<Membership> membership = Optional.empty();

    /** One upgraded connection. */
    static final class Connection {
        private final SessionSocket socket;
        private final FromNode first;
        private final BlockingQueue<ToNode.Builder> queue = new LinkedBlockingQueue<>();
        private volatile boolean isMuted;
        private volatile boolean hasResult;

        private Connection(SessionSocket socket, FromNode first) {
            this.socket = socket;
            this.first = first;
        }

        /** Returns the frame that opened the connection. */
        FromNode first() {
            return first;
        }

        /** Queues a frame. A goodbye or a snapshot result is the last one. */
        void write(ToNode.Builder frame) {
            queue.add(frame);
        }

        /** Discards all further output, including pings. */
        void mute() {
            isMuted = true;
        }

        /** Returns whether the node has written the result of a fetched snapshot. */
        boolean hasResult() {
            return hasResult;
        }

        void close() {
            socket.close();
        }

        private void writeAll() throws IOException, InterruptedException {
            while (socket.isOpen()) {
                ToNode.Builder frame = queue.poll(1, TimeUnit.SECONDS);
                if (frame == null && first.hasHello()) {
                    frame = ToNode.newBuilder().setPing(Ping.getDefaultInstance());
                }
                if (frame != null && !isMuted) {
                    if (frame.hasGoodbye()) {
                        mute();
                    }
                    socket.write(frame);
                    if (frame.hasResult()) {
                        close();
                    }
                }
            }
        }
    }

    @FunctionalInterface
    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    /** @param listener receives each message and snapshot outside a group, with the ID of its recipient */
    SimulatedSidecar(BiConsumer<Long, Message> listener) {
        this.listener = listener;
    }

    void start(URI url) throws IOException {
        ServerSocketChannel server =
                ServerSocketChannel.open().bind(new InetSocketAddress(url.getHost(), url.getPort()));
        execute(() -> {
            try (server) {
                while (true) {
                    SocketChannel channel = server.accept();
                    execute(() -> serve(channel));
                }
            }
        });
    }

    private void execute(Task task) {
        threads.execute(() -> {
            try {
                task.run();
            } catch (IOException | InterruptedException e) {
                // The checks break connections on purpose.
                LOG.debug("connection ended: {}", e.toString());
            }
        });
    }

    private void serve(SocketChannel channel) throws IOException {
        try (channel) {
            SessionSocket socket = new SessionSocket(channel);
            if (!socket.readHeaders().startsWith("GET " + SessionApi.PATH + " ")) {
                socket.writeHeaders("HTTP/1.1 404 Not Found", "Content-Length: 0\r\n");
            } else {
                socket.writeHeaders("HTTP/1.1 101 Switching Protocols", "");
                serve(new Connection(socket, socket.read(FromNode.parser())));
            }
        }
    }

    private void serve(Connection connection) throws IOException {
        execute(connection::writeAll);
        if (connection.first.hasHello()) {
            open(connection, connection.first.getHello());
        } else {
            transfers.add(connection);
        }
        try {
            while (true) {
                FromNode frame = connection.socket.read(FromNode.parser());
                switch (frame.getFrameCase()) {
                    case MESSAGE -> onMessage(frame.getMessage());
                    case END -> onMessage(connection.first.getSendSnapshot().getMessage());
                    case MEMBERSHIP -> apply(connection, frame.getMembership());
                    case PING -> pings.incrementAndGet();
                    case RESULT -> {
                        connection.hasResult = true;
                        return;
                    }
                    default -> {}
                }
            }
        } finally {
            transfers.remove(connection);
        }
    }

    private synchronized void open(Connection connection, Hello hello) {
        endSession();
        connection.write(ToNode.newBuilder()
                .setWelcome(
                        Welcome.newBuilder().setSession(sessions.get() + 1L).setMaxMessageBytes(MAX_MESSAGE_BYTES)));
        if (hello.hasMembership()) {
            apply(connection, hello.getMembership());
        }
        session = connection;
        sessions.incrementAndGet();
    }

    private void apply(Connection connection, Membership next) {
        membership = Optional.of(next);
        connection.write(ToNode.newBuilder().setMembershipResult(Result.getDefaultInstance()));
    }

    private void onMessage(RaftMessage frame) throws IOException {
        if (frame.getGroup() == 0) {
            listener.accept(frame.getMember(), Message.parseFrom(frame.getRaftpb()));
        }
    }

    static ToNode.Builder goodbye(Goodbye.Reason reason, String detail) {
        return ToNode.newBuilder()
                .setGoodbye(Goodbye.newBuilder().setReason(reason).setDetail(detail));
    }

    static RaftMessage routed(Message message) {
        return RaftMessage.newBuilder()
                .setMember(message.getFrom())
                .setRaftpb(message.toByteString())
                .build();
    }

    /** Sends a message to the node. It is lost if there is no session. */
    void deliver(Message message) {
        write(ToNode.newBuilder().setMessage(routed(message)));
    }

    /** Queues a frame on the latest session. */
    void write(ToNode.Builder frame) {
        session().ifPresent(each -> each.write(frame));
    }

    /** Closes the session and its snapshot connections without a goodbye. */
    synchronized void endSession() {
        session().ifPresent(Connection::close);
        transfers.forEach(Connection::close);
    }

    /** Ends each snapshot transfer from the node with a result. An empty error means success. */
    void completeSnapshots(String error) {
        for (Connection transfer : List.copyOf(transfers)) {
            if (transfer.first.hasSendSnapshot() && transfers.remove(transfer)) {
                transfer.write(ToNode.newBuilder().setResult(Result.newBuilder().setError(error)));
            }
        }
    }

    /** Returns the connection on which the node is fetching a snapshot, if any. */
    Optional<Connection> fetch() {
        return transfers.stream().filter(each -> each.first.hasFetchSnapshot()).findFirst();
    }

    /** Returns the latest session, which may have ended. */
    Optional<Connection> session() {
        return Optional.ofNullable(session);
    }

    /** Returns the number of sessions that the node has opened. */
    int sessions() {
        return sessions.get();
    }

    int pings() {
        return pings.get();
    }

    /** Returns the latest membership that the node has set. */
    Optional<Membership> membership() {
        return membership;
    }

    @Override
    public void close() {
        // An interrupt closes the channel on which a thread is blocked.
        threads.shutdownNow();
    }
}
