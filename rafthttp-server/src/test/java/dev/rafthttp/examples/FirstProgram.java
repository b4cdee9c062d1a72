package dev.rafthttp.examples;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

public class FirstProgram {
    public static void main(String[] args) throws InterruptedException {
        CountDownLatch received = new CountDownLatch(1);
        try (RaftTransport one = member(1, 2, received);
                RaftTransport two = member(2, 1, received)) {
            two.start();
            one.start();
            Message.Builder heartbeat = Message.newBuilder().setType(MessageType.MsgHeartbeat);
            do { // A message may be lost, so Raft repeats it.
                one.send(heartbeat.setFrom(1).setTo(2).build());
            } while (!received.await(1, TimeUnit.SECONDS));
        }
    }

    static RaftTransport member(int id, int peer, CountDownLatch received) {
        return JettyRaftTransport.builder(new MemberId(id), new ClusterId(0xcafe))
                .listen("127.0.0.1", 12380 + id)
                .peer(new MemberId(peer), "http://127.0.0.1:" + (12380 + peer))
                .build(envelope -> {
                    System.out.println(
                            "member " + id + " received " + envelope.message().getType());
                    received.countDown();
                    return RaftCallback.ACCEPTED;
                });
    }
}
