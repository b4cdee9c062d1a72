package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.fixture.TestMember;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests two members that use etcd's dialect, in which each pulls the other's messages. */
class EtcdDialectIT {
    private final Map<Lane, Queue<Message>> atOne = inbox();
    private final Map<Lane, Queue<Message>> atTwo = inbox();
    private final TestMember one =
            new TestMember(1, (lane, message) -> atOne.get(lane).add(message));
    private final TestMember two =
            new TestMember(2, (lane, message) -> atTwo.get(lane).add(message));

    private static Map<Lane, Queue<Message>> inbox() {
        Map<Lane, Queue<Message>> inbox = new ConcurrentHashMap<>();
        for (Lane lane : Lane.values()) {
            inbox.put(lane, new ConcurrentLinkedQueue<>());
        }
        return inbox;
    }

    @AfterEach
    void close() {
        one.close();
        two.close();
    }

    private void introduce(Dialect ofTwo, Dialect ofOne) {
        one.transport().addPeer(two.id(), List.of(two.url()), ofTwo);
        two.transport().addPeer(one.id(), List.of(one.url()), ofOne);
    }

    private void awaitStreams() {
        await().until(() -> one.isAttached(two.id(), Lane.MSGAPP)
                && one.isAttached(two.id(), Lane.MESSAGE)
                && two.isAttached(one.id(), Lane.MSGAPP)
                && two.isAttached(one.id(), Lane.MESSAGE));
    }

    private static Message app(long from, long to, long index) {
        return TestMember.message(MessageType.MsgApp, from, to, index);
    }

    private static Message heartbeat(long from, long to, long index) {
        return TestMember.message(MessageType.MsgHeartbeat, from, to, index);
    }

    @Test
    void shouldDeliverEachMessageOnCorrectLane() {
        introduce(Dialect.ETCD, Dialect.ETCD);
        awaitStreams();

        for (int i = 0; i < 1000; i++) {
            one.transport().send(app(1, 2, i));
            one.transport().send(heartbeat(1, 2, i));
            two.transport().send(app(2, 1, i));
            two.transport().send(heartbeat(2, 1, i));
        }

        await().untilAsserted(() -> {
            assertIndexes(atTwo.get(Lane.MSGAPP), 1000);
            assertIndexes(atTwo.get(Lane.MESSAGE), 1000);
            assertIndexes(atOne.get(Lane.MSGAPP), 1000);
            assertIndexes(atOne.get(Lane.MESSAGE), 1000);
        });
        assertThat(atOne.get(Lane.PIPELINE)).isEmpty();
        assertThat(atTwo.get(Lane.PIPELINE)).isEmpty();
    }

    private static void assertIndexes(Queue<Message> messages, int count) {
        assertThat(messages).hasSize(count);
        assertThat(messages).extracting(Message::getIndex).isSorted();
    }

    @Test
    void shouldFallBackToPostsWhenPeerHasNotOpenedStream() {
        // Member 2 uses the push dialect, so it never opens a pull stream.
        introduce(Dialect.ETCD, Dialect.PUSH);

        // Retry, because a post is dropped if it cannot connect in time.
        await().until(() -> {
            one.transport().send(heartbeat(1, 2, 7));
            return !atTwo.get(Lane.PIPELINE).isEmpty();
        });
    }
}
