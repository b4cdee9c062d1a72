package dev.rafthttp.sidecar;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.admin.state.NoSnapshots;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.IO;

/**
 * Warms up the message path: two temporary sidecars exchange the messages of a join. They have none of the real
 * member's settings, credentials or instruments, and write no file. Confined to one thread.
 *
 * <p>Their ports are on loopback, where every local user can reach them. A random cluster ID therefore serves as the
 * password of all ports.
 */
public final class WarmUpExchange implements AutoCloseable {
    private static final URI ANY_PORT = URI.create("http://127.0.0.1:0");
    private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

    /** The sidecar parses small and larger messages differently. */
    private static final List<Integer> ENTRY_BYTES = List.of(4, 400);

    /** A sidecar pings its node every second, so one message may take as long as the command allows the warm-up. */
    private static final int MAX_PINGS = 15;

    private final SecureRandom random = new SecureRandom();
    private final ClusterId cluster = new ClusterId(randomId());
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    record Node(long id, URI peerUrl, InetSocketAddress api, WarmUpSession session) {}

    WarmUpExchange() {}

    /** Runs the exchange. Fails early if the thread is interrupted. */
    public static void run() throws IOException {
        try (WarmUpExchange exchange = new WarmUpExchange()) {
            exchange.join();
        }
    }

    private long randomId() {
        return random.nextLong(1, Long.MAX_VALUE);
    }

    private void join() throws IOException {
        long leaderId = randomId();
        long followerId = randomId();
        Node leader = start(leaderId, followerId);
        Node follower = start(followerId, leaderId);
        // A new member responds to the leader before it learns the membership.
        addPeer(leader, follower);
        replicate(leader, follower);
        addPeer(follower, leader);
        replicate(leader, follower);
    }

    Node start(long id, long peer) throws IOException {
        SidecarOptions.Self self = new SidecarOptions.Self(new MemberId(id), List.of(ANY_PORT), List.of());
        SnapshotReceiver snapshots = new NoSnapshots();
        SidecarOptions options = new SidecarOptions(
                new SidecarOptions.Cluster(cluster, self, List.of(), Map.of(), Dialect.PUSH, ServerVersion.DEFAULT),
                TransportSettings.DEFAULT.with(
                        builder -> builder.remotePolicy((remote, urls) -> remote.value() == peer)),
                ApiSettings.plain(ANY_PORT),
                snapshots.directory(),
                0,
                CLOSE_TIMEOUT);
        Sidecar sidecar = new Sidecar(
                options,
                Instruments.of(Optional.of(self.id())),
                new Sidecar.Environment(
                        System::nanoTime, Optional.of(this::requireClusterId), directories -> snapshots));
        resources.push(sidecar::kill);
        if (Thread.currentThread().isInterrupted()) {
            // Starting takes long, and cannot be interrupted.
            throw new InterruptedIOException("aborted");
        }
        sidecar.start();

        InetSocketAddress api = new InetSocketAddress(ANY_PORT.getHost(), sidecar.apiPort());
        SocketChannel channel = SocketChannel.open(api);
        resources.push(channel);
        WarmUpSession session = new WarmUpSession(channel.setOption(StandardSocketOptions.TCP_NODELAY, true));
        session.upgrade(cluster);
        session.write(FromNode.newBuilder()
                .setHello(Hello.newBuilder()
                        .setMember(id)
                        .setCluster(cluster.value())
                        .setMerge(true)));
        if (!session.read().hasWelcome()) {
            throw new IOException("the temporary sidecar rejected the session");
        }
        return new Node(id, sidecar.peerUrls().get(0), api, session);
    }

    /** Closes the connection of a request without the cluster ID, which a response could disclose. */
    private Request requireClusterId(Request request, HttpFields.Mutable responseHeaders) {
        if (!cluster.toString().equals(request.getHeaders().get(Protocol.CLUSTER_ID))) {
            request.getConnectionMetaData().getConnection().getEndPoint().close();
            throw new HttpException.RuntimeException(HttpStatus.FORBIDDEN_403);
        }
        return request;
    }

    private static void addPeer(Node node, Node peer) throws IOException {
        Member.Builder member = Member.newBuilder().setId(peer.id).addUrls(peer.peerUrl.toString());
        node.session.write(
                FromNode.newBuilder().setMembership(Membership.newBuilder().addMembers(member)));
    }

    private static void replicate(Node leader, Node follower) throws IOException {
        deliver(leader, follower, message(MessageType.MsgHeartbeat));
        deliver(follower, leader, message(MessageType.MsgHeartbeatResp));
        long index = 1;
        for (int bytes : ENTRY_BYTES) {
            Entry.Builder entry =
                    Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(ByteString.copyFrom(new byte[bytes]));
            deliver(
                    leader,
                    follower,
                    message(MessageType.MsgApp).setLogTerm(1).setIndex(index).addEntries(entry));
            index++;
            deliver(follower, leader, message(MessageType.MsgAppResp).setIndex(index));
        }
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder().setType(type).setTerm(1);
    }

    /** Sends a message until it arrives. On a busy machine, the first dial may time out and lose it. */
    private static void deliver(Node from, Node to, Message.Builder message) throws IOException {
        ByteString encoded = message.setFrom(from.id).setTo(to.id).build().toByteString();
        FromNode.Builder ping = FromNode.newBuilder().setPing(Ping.getDefaultInstance());
        for (int pings = 0; pings < MAX_PINGS; pings++) {
            to.session.write(ping);
            from.session.write(FromNode.newBuilder()
                    .setMessage(RaftMessage.newBuilder().setMember(to.id).setRaftpb(encoded)));
            if (receivesBeforePing(to, message.getType())) {
                return;
            }
        }
        throw new IOException(message.getType() + " did not arrive after " + MAX_PINGS + " attempts");
    }

    private static boolean receivesBeforePing(Node node, MessageType type) throws IOException {
        while (true) {
            ToNode frame = node.session.read();
            if (frame.hasPing()) {
                return false;
            }
            if (frame.hasMessage()
                    && Message.parseFrom(frame.getMessage().getRaftpb()).getType() == type) {
                return true;
            }
        }
    }

    @Override
    public void close() {
        resources.forEach(IO::close);
    }
}
