package dev.rafthttp.conformance.member;

import com.google.protobuf.ByteString;
import dev.rafthttp.conformance.wire.HttpConnection;
import dev.rafthttp.conformance.wire.Request;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.FetchSnapshot;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Simulates the Raft node behind a sidecar. It exchanges messages over a session, and accepts every snapshot. */
public final class NodeRaft implements Raft {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Request UPGRADE =
            new Request("GET", "/v1/session").with("Connection", "Upgrade").with("Upgrade", "rafthttp-session");

    private final int port;
    private final Ids ids;
    private final Consumer<Delivery> delivered;
    private final BlockingQueue<Result> membershipResults = new LinkedBlockingQueue<>();
    private final ScheduledExecutorService pings = Executors.newSingleThreadScheduledExecutor();

    /** Held while the node is paused. */
    private final Semaphore reading = new Semaphore(1);

    private final StreamFollower session;
    private final Future<?> pinging;

    NodeRaft(int port, Ids ids, Consumer<Delivery> delivered) throws IOException, InterruptedException {
        this.port = port;
        this.ids = ids;
        this.delivered = delivered;
        session = new StreamFollower(port, UPGRADE, this::hello, this::receive);
        session.awaitAttached(TIMEOUT);
        pinging = pings.scheduleWithFixedDelay(this::ping, 0, 1, TimeUnit.SECONDS);
    }

    private StreamFollower.Source hello(HttpConnection connection) throws IOException {
        InputStream in = StreamFollower.body(connection, 101);
        connection.write(encode(FromNode.newBuilder()
                .setHello(Hello.newBuilder().setMember(ids.member()).setCluster(ids.cluster()))));
        long id = expect(ToNode.FrameCase.WELCOME, read(in)).getWelcome().getSession();
        return () -> nextMessage(in, id);
    }

    private byte[] nextMessage(InputStream in, long sessionId) throws IOException {
        while (true) {
            ToNode frame = read(in);
            if (frame.hasMessage()) {
                return frame.getMessage().getRaftpb().toByteArray();
            } else if (frame.hasSnapshotOffer()) {
                return fetch(sessionId, frame.getSnapshotOffer());
            } else if (frame.hasMembershipResult()) {
                membershipResults.add(frame.getMembershipResult());
            }
        }
    }

    /** Accepts a snapshot, and returns its MsgSnap as the peer sent it. */
    private byte[] fetch(long sessionId, SnapshotOffer offer) throws IOException {
        ByteString data = ByteString.EMPTY;
        try (HttpConnection connection = HttpConnection.to(port)) {
            connection.send(UPGRADE);
            InputStream in = StreamFollower.body(connection, 101);
            connection.write(encode(FromNode.newBuilder()
                    .setFetchSnapshot(
                            FetchSnapshot.newBuilder().setSession(sessionId).setId(offer.getId()))));
            for (ToNode frame = read(in); !frame.hasEnd(); frame = read(in)) {
                data = data.concat(expect(ToNode.FrameCase.CHUNK, frame).getChunk());
            }
            connection.write(encode(FromNode.newBuilder().setResult(Result.getDefaultInstance())));
        }
        Message.Builder message = Message.parseFrom(offer.getMessage().getRaftpb()).toBuilder();
        if (offer.getInline() && !data.isEmpty()) {
            message.getSnapshotBuilder().setData(data);
        }
        return message.build().toByteArray();
    }

    private static ToNode read(InputStream in) throws IOException {
        ToNode frame = ToNode.parseDelimitedFrom(in);
        if (frame == null) {
            throw new EOFException("the sidecar closed the connection");
        }
        return frame;
    }

    private static ToNode expect(ToNode.FrameCase kind, ToNode frame) throws IOException {
        if (frame.getFrameCase() != kind) {
            throw new IOException("expected a " + kind + " frame, but got " + frame);
        }
        return frame;
    }

    private static byte[] encode(FromNode.Builder frame) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        frame.build().writeDelimitedTo(bytes);
        return bytes.toByteArray();
    }

    private void ping() {
        try {
            session.write(encode(FromNode.newBuilder().setPing(Ping.getDefaultInstance())));
        } catch (IOException ended) {
            // The reading thread opens another session.
        }
    }

    private void receive(byte[] message) {
        reading.acquireUninterruptibly();
        reading.release();
        delivered.accept(Delivery.message(message));
    }

    /** Stops reading, which forces the implementation to apply backpressure. */
    public void pause() {
        reading.acquireUninterruptibly();
    }

    public void resume() {
        reading.release();
    }

    /** Submits a message for the implementation to send. */
    public void send(byte[] message) throws IOException {
        session.write(encode(FromNode.newBuilder()
                .setMessage(RaftMessage.newBuilder()
                        .setMember(Message.parseFrom(message).getTo())
                        .setRaftpb(ByteString.copyFrom(message)))));
    }

    @Override
    public boolean exposesMessages() {
        return true;
    }

    @Override
    public boolean canRemove() {
        return true;
    }

    @Override
    public void removeOther(long term) throws IOException, InterruptedException {
        session.write(encode(FromNode.newBuilder()
                .setMembership(Membership.newBuilder()
                        .addMembers(Member.newBuilder().setId(ids.other()).setStatus(Member.Status.STATUS_REMOVED)))));
        Result result = membershipResults.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (result == null || !result.getError().isEmpty()) {
            throw new IOException("failed to remove member: " + (result == null ? "no response" : result.getError()));
        }
    }

    @Override
    public void close() throws IOException {
        pinging.cancel(false);
        pings.shutdown();
        session.close();
    }
}
