package dev.rafthttp.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.testkit.Timeouts;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class DeferredWritesTest {
    private record Write(Thread thread, int messages) {}

    @Test
    void shouldCoalesceSendsOfOneTurnIntoOneWrite() throws Exception {
        MemberId to = new MemberId(2);
        BlockingQueue<Write> writes = new LinkedBlockingQueue<>();
        PeerListener counting = new PeerListener() {
            @Override
            public void onEvent(PeerEvent event) {}

            @Override
            public void sent(Lane lane, MessageType type, int messages, long bytes) {
                writes.add(new Write(Thread.currentThread(), messages));
            }
        };
        try (JettyRaftTransport sender = member(1).listener(peer -> counting).build(any -> RaftCallback.ACCEPTED);
                JettyRaftTransport receiver = member(2).build(any -> RaftCallback.ACCEPTED)) {
            sender.start();
            receiver.start();
            receiver.addPeer(new MemberId(1), sender.urls());
            sender.addPeer(to, receiver.urls());
            await().until(() ->
                    sender.status().peers().get(0).lanes().get(Lane.MESSAGE).attached());
            Message response = Message.newBuilder()
                    .setType(MessageType.MsgAppResp)
                    .setFrom(1)
                    .setTo(2)
                    .build();

            // Retry, because the timer thread occasionally holds the lane. In that case, the write runs on the timer
            // thread rather than on this one.
            await().untilAsserted(() -> {
                writes.clear();
                IoThread.runTurn(() -> {
                    for (int i = 0; i < 100; i++) {
                        sender.send(response);
                    }
                });
                assertThat(writes.poll(30, SECONDS)).isEqualTo(new Write(Thread.currentThread(), 100));
            });
        }
    }

    private static JettyRaftTransport.Builder member(long id) {
        return JettyRaftTransport.builder(new MemberId(id), new ClusterId(1))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", 0);
    }
}
