package example;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The smoke test shared by all consumer projects. Two members exchange messages on both lanes in both dialects. */
public final class TwoMembers {
    private static final MemberId A = MemberId.parse("a");
    private static final MemberId B = MemberId.parse("b");

    private TwoMembers() {}

    /** Throws {@link AssertionError} unless all messages arrive unchanged. */
    public static void exchangeMessages() throws InterruptedException {
        for (Dialect dialect : Dialect.values()) {
            BlockingQueue<Message> atB = new LinkedBlockingQueue<>();
            try (JettyRaftTransport a = member(A, new LinkedBlockingQueue<>());
                    JettyRaftTransport b = member(B, atB)) {
                b.addPeer(A, a.urls(), dialect);
                a.addPeer(B, b.urls(), dialect);
                awaitStreams(a);

                Message heartbeat = Message.newBuilder()
                        .setType(MessageType.MsgHeartbeat)
                        .setFrom(0xa)
                        .setTo(0xb)
                        .setTerm(1)
                        .build();
                Message append = heartbeat.toBuilder()
                        .setType(MessageType.MsgApp)
                        .addEntries(Entry.newBuilder().setTerm(1).setIndex(1).setData(ByteString.copyFromUtf8("x=1")))
                        .build();
                deliver(heartbeat, a, atB);
                deliver(append, a, atB);
            }
        }
    }

    /**
     * Resends the message until it arrives, as Raft would. A message can be lost if a stream times out on a busy
     * machine.
     */
    private static void deliver(Message message, JettyRaftTransport sender, BlockingQueue<Message> inbox)
            throws InterruptedException {
        for (int tries = 0; tries < 60; tries++) {
            inbox.clear();
            sender.send(message);
            // Compare the string forms in order to exercise toString(), which uses protobuf reflection and therefore
            // fails if there is a version or module conflict.
            if (message.toString().equals(String.valueOf(inbox.poll(1, TimeUnit.SECONDS)))) {
                return;
            }
        }
        throw new AssertionError("message was not delivered: " + message + "; sender status: " + sender.status());
    }

    private static JettyRaftTransport member(MemberId id, BlockingQueue<Message> inbox) {
        JettyRaftTransport transport = JettyRaftTransport.builder(id, ClusterId.parse("cafe"))
                .listen("127.0.0.1", 0)
                .build(envelope -> {
                    inbox.add(envelope.message());
                    return RaftCallback.ACCEPTED;
                });
        transport.start();
        return transport;
    }

    /**
     * Waits until both streams are attached. Otherwise, messages would be sent over the pipeline and the streaming code
     * would not be tested.
     */
    private static void awaitStreams(JettyRaftTransport transport) throws InterruptedException {
        for (int tries = 0; !isAttached(transport, Lane.MESSAGE) || !isAttached(transport, Lane.MSGAPP); tries++) {
            if (tries == 6_000) {
                throw new AssertionError("timed out waiting for streams: " + transport.status());
            }
            Thread.sleep(10);
        }
    }

    private static boolean isAttached(JettyRaftTransport transport, Lane lane) {
        return transport.status().peers().get(0).lanes().get(lane).attached();
    }
}
