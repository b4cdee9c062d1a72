package dev.rafthttp.conformance.member;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.Result;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.session.Welcome;
import dev.rafthttp.testkit.NodeSocket;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Simulates the Raft node behind a sidecar. It exchanges messages over a session, and accepts every snapshot. */
public final class NodeRaft implements Raft {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final NodeSocket.Address address;
    private final Ids ids;
    private final Consumer<Delivery> delivered;
    private final BlockingQueue<Result> membershipResults = new LinkedBlockingQueue<>();

    /** Held while the node is paused. */
    private final Semaphore reading = new Semaphore(1);

    private final NodeSocket session;
    private final Welcome welcome;

    NodeRaft(int port, Ids ids, Consumer<Delivery> delivered) throws IOException, InterruptedException {
        address = NodeSocket.Address.of(URI.create("http://127.0.0.1:" + port));
        this.ids = ids;
        this.delivered = delivered;
        session = await("the node API")
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> NodeSocket.open(address), opened -> true);
        welcome = session.attach(Hello.newBuilder()
                .setMember(ids.member())
                .setCluster(ids.cluster())
                .build());
        Thread reader = new Thread(this::read, "node-reader");
        reader.setDaemon(true);
        reader.start();
    }

    private void read() {
        try (session) {
            while (true) {
                ToNode frame = session.read();
                if (frame.hasMessage()) {
                    receive(frame.getMessage().getRaftpb().toByteArray());
                } else if (frame.hasSnapshotOffer()) {
                    receive(fetch(frame.getSnapshotOffer()));
                } else if (frame.hasMembershipResult()) {
                    membershipResults.add(frame.getMembershipResult());
                }
            }
        } catch (IOException ended) {
            // Expected when the member stops. An earlier end fails the next case that needs the node.
        }
    }

    /** Accepts a snapshot, and returns its MsgSnap as the peer sent it. */
    private byte[] fetch(SnapshotOffer offer) throws IOException {
        ByteString.Output data = ByteString.newOutput();
        try (NodeSocket transfer = NodeSocket.open(address)) {
            transfer.beginFetch(welcome, offer).finishFetch(data, "");
        }
        Message.Builder message = Message.parseFrom(offer.getMessage().getRaftpb()).toBuilder();
        if (offer.getInline() && data.size() > 0) {
            message.getSnapshotBuilder().setData(data.toByteString());
        }
        return message.build().toByteArray();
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
        session.write(FromNode.newBuilder()
                .setMessage(RaftMessage.newBuilder()
                        .setMember(Message.parseFrom(message).getTo())
                        .setRaftpb(ByteString.copyFrom(message)))
                .build());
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
        session.write(FromNode.newBuilder()
                .setMembership(Membership.newBuilder()
                        .addMembers(Member.newBuilder().setId(ids.other()).setStatus(Member.Status.STATUS_REMOVED)))
                .build());
        Result result = membershipResults.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (result == null || !result.getError().isEmpty()) {
            throw new IOException("failed to remove member: " + (result == null ? "no response" : result.getError()));
        }
    }

    @Override
    public void close() throws IOException {

        session.close();
    }
}
