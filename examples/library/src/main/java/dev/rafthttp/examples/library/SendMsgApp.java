package dev.rafthttp.examples.library;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Sends a log entry from a leader to a follower, and the response back. There is no Raft library here: the program
 * writes the messages that Raft would. In production, each member would run in its own process.
 */
public final class SendMsgApp {
    static final ClusterId CLUSTER = new ClusterId(0xcafe);
    static final MemberId LEADER = new MemberId(1);
    static final MemberId FOLLOWER = new MemberId(2);

    private final BlockingQueue<Message> leaderInbox = new LinkedBlockingQueue<>();
    private final BlockingQueue<Message> followerInbox = new LinkedBlockingQueue<>();

    public static void main(String[] args) throws InterruptedException {
        SendMsgApp nodes = new SendMsgApp();
        try (JettyRaftTransport leader = start(LEADER, nodes.callback(LEADER));
                JettyRaftTransport follower = start(FOLLOWER, nodes.callback(FOLLOWER))) {
            nodes.exchange(leader, follower, Map.of(LEADER, leader.urls(), FOLLOWER, follower.urls()));
        }
    }

    /** Embeds the library, on a free port. */
    private static JettyRaftTransport start(MemberId id, RaftCallback callback) {
        JettyRaftTransport transport =
                JettyRaftTransport.builder(id, CLUSTER).listen("127.0.0.1", 0).build(callback);
        transport.start();
        return transport;
    }

    /** Returns a member's callback. It must not block, so it only queues each message. */
    RaftCallback callback(MemberId id) {
        BlockingQueue<Message> inbox = id.equals(LEADER) ? leaderInbox : followerInbox;
        return envelope -> {
            inbox.add(envelope.message());
            return RaftCallback.ACCEPTED;
        };
    }

    /** Uses only {@link RaftTransport}, so it also runs behind sidecars. */
    void exchange(RaftTransport leader, RaftTransport follower, Map<MemberId, List<URI>> members)
            throws InterruptedException {
        leader.setPeers(members);
        follower.setPeers(members);

        Message append = Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(1)
                .setTo(2)
                .setTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(1).setData(ByteString.copyFromUtf8("hello")))
                .build();
        Entry entry = sendUntilReceived(leader, append, followerInbox).getEntries(0);
        String data = entry.getData().toStringUtf8();
        System.out.println("member 2 received MsgApp with entry " + entry.getIndex() + ": " + data);

        Message response = Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(2)
                .setTo(1)
                .setTerm(1)
                .setIndex(entry.getIndex())
                .build();
        long index = sendUntilReceived(follower, response, leaderInbox).getIndex();
        System.out.println("member 1 received MsgAppResp for entry " + index);
    }

    /** Repeats a message as Raft would, because the transport never resends one that was lost. */
    private static Message sendUntilReceived(RaftTransport sender, Message message, BlockingQueue<Message> inbox)
            throws InterruptedException {
        Message received;
        do {
            sender.send(message);
            received = inbox.poll(1, TimeUnit.SECONDS);
        } while (received == null);
        return received;
    }
}
