package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RecordingListener;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Timeouts;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code sendAll} over real sockets. {@code BatchTest} covers the number of writes. */
class SendListTest {
    private static final int QUEUE = 4096;

    private final RecordingCallback receiver = new RecordingCallback();
    private final RecordingListener listener = new RecordingListener();
    private final JettyRaftTransport one = member(1).listener(listener).build(new RecordingCallback());
    private final JettyRaftTransport two = member(2).build(receiver);

    private static JettyRaftTransport.Builder member(long id) {
        return JettyRaftTransport.builder(new MemberId(id), new ClusterId(0xcafe))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", 0);
    }

    @BeforeEach
    void connect() {
        one.start();
        two.start();
        two.addPeer(new MemberId(1), one.urls());
        one.addPeer(new MemberId(2), two.urls());
        await().until(() ->
                listener.count("attached", Lane.MESSAGE) > 0 && listener.count("attached", Lane.MSGAPP) > 0);
    }

    @AfterEach
    void close() {
        one.close();
        two.close();
    }

    @Test
    void shouldPreserveLaneOrderInMixedList() {
        List<Message> batch = LongStream.rangeClosed(1, 20)
                .boxed()
                .flatMap(i -> Stream.of(
                        TestMessages.heartbeat(i),
                        TestMessages.app(i),
                        TestMessages.app(i).toBuilder().setTo(9).build()))
                .toList();

        one.sendAll(batch.stream().map(Envelope::of).toList());

        await().until(() -> receiver.processed().size() == 40);
        for (MessageType type : List.of(MessageType.MsgHeartbeat, MessageType.MsgApp)) {
            assertThat(receiver.processed())
                    .filteredOn(message -> message.getType() == type)
                    .map(TestMessages::label)
                    .containsExactlyElementsOf(batch.stream()
                            .filter(message -> message.getType() == type && message.getTo() == 2)
                            .map(TestMessages::label)
                            .toList());
        }
    }

    /**
     * The test does not assert that messages are dropped, because that depends on the socket buffer sizes and on
     * concurrent writers.
     */
    @Test
    void shouldAccountForAllMessagesWhenListOverflowsQueue() {
        List<Message> batch =
                LongStream.rangeClosed(1, 3 * QUEUE).mapToObj(TestMessages::app).toList();

        one.sendAll(batch.stream().map(Envelope::of).toList());

        await().until(() -> receiver.processed().size()
                        + listener.count("dropped", Lane.MSGAPP, MessageType.MsgApp, DropReason.QUEUE_FULL)
                == batch.size());
        assertThat(receiver.processed())
                .map(Message::getIndex)
                .isNotEmpty()
                .isSorted()
                .doesNotHaveDuplicates();
    }
}
