package dev.rafthttp.sidecar.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.ToNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an inbox shared by several peers. Their streams and the node are simulated on one thread. */
class NodeQueueTest {
    private static final int MESSAGES = 100;
    private static final int BYTES = 1 << 20;

    private final List<Envelope> dropped = new ArrayList<>();
    private final NodeQueue.Counters counters = new NodeQueue.Counters();
    private final MemoryBudget budget = new MemoryBudget(8L * BYTES);
    private final NodeQueue inbox = new NodeQueue(MESSAGES, budget, counters, dropped::add);
    private final FrameBuffer buffer = new FrameBuffer();
    private final Stream flood = new Stream(1);
    private final Stream other = new Stream(2);

    /** A simulated stream that numbers its messages and pauses under backpressure. */
    private final class Stream {
        private final MemberId peer;
        private long sent;
        private CompletionStage<Void> last = RaftCallback.ACCEPTED;

        Stream(long peer) {
            this.peer = new MemberId(peer);
        }

        boolean isBackpressured() {
            return !last.toCompletableFuture().isDone();
        }

        void send(int size) {
            last = inbox.put(new Envelope(peer, 0, message(peer, sent++, size)));
        }

        /** Sends up to {@code count} messages. */
        void send(int count, int size) {
            for (int i = 0; i < count && !isBackpressured(); i++) {
                send(size);
            }
        }

        void fill(int size) {
            send(Integer.MAX_VALUE, size);
        }

        List<Message> among(List<Message> messages) {
            return messages.stream().filter(m -> m.getFrom() == peer.value()).toList();
        }
    }

    private static Message message(MemberId from, long index, int size) {
        return Message.newBuilder()
                .setType(MessageType.MsgReadIndex)
                .setFrom(from.value())
                .setIndex(index)
                .setContext(ByteString.copyFrom(new byte[size]))
                .build();
    }

    private List<Message> take(int capacity) {
        List<Message> taken = new ArrayList<>();
        while (bytes(taken) < capacity) {
            NodeConnection.Output output = inbox.poll();
            if (output == null) {
                break;
            }
            output.encode(buffer);
            ByteString written = ByteString.EMPTY;
            for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
                written = written.concat(ByteString.copyFrom(piece));
            }
            buffer.clear();
            output.onComplete(true);
            try (InputStream in = written.newInput()) {
                for (ToNode frame = ToNode.parseDelimitedFrom(in);
                        frame != null;
                        frame = ToNode.parseDelimitedFrom(in)) {
                    taken.add(Message.parseFrom(frame.getMessage().getRaftpb()));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return taken;
    }

    private static long bytes(List<Message> messages) {
        return messages.stream().mapToLong(Message::getSerializedSize).sum();
    }

    @Test
    void shouldAllowSinglePeerToUseFullCapacity() {
        flood.fill(10);

        assertThat(inbox.size()).isEqualTo(MESSAGES + 1);
        assertThat(inbox.backpressured()).isOne();
        assertThat(take(1)).hasSize(MESSAGES + 1);
        assertThat(flood.isBackpressured()).isFalse();
    }

    @Test
    void shouldNotDelayMessageWhenAnotherPeerFloodsQueue() {
        flood.fill(1000);
        other.send(10);

        assertThat(other.among(take(1))).hasSize(1);
        assertThat(other.isBackpressured()).isFalse();
    }

    @Test
    void shouldChargeForwardedMessageToForwardingPeer() {
        for (int i = 0; i < MESSAGES; i++) {
            inbox.put(new Envelope(flood.peer, 0, message(other.peer, i, 1000)));
        }
        take(1);
        other.send(10);

        assertThat(take(1)).contains(message(other.peer, 0, 10));
    }

    /** Small messages reach the count limit first, and large messages reach the byte limit first. */
    @ParameterizedTest
    @ValueSource(ints = {1000, 100_000})
    void shouldDequeueEqualBytesPerPeer(int size) {
        List<Message> taken = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            flood.fill(size);
            other.fill(5000);
            taken.addAll(take(10_000));
        }

        double ratio = (double) bytes(other.among(taken)) / bytes(flood.among(taken));
        assertThat(ratio).isBetween(0.66, 1.5);
    }

    @Test
    void shouldAcceptLargeMessageWhileAnotherPeerFillsQueue() {
        flood.fill(1000);
        other.send(2 * BYTES);

        assertThat(budget.usedBytes()).isLessThan(BYTES);
        assertThat(other.among(take(20_000))).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldPreserveLimitsAndPerPeerOrder(long seed) {
        Random random = new Random(seed);
        List<Stream> streams = IntStream.rangeClosed(1, 7).mapToObj(Stream::new).toList();
        List<Message> taken = new ArrayList<>();
        for (int step = 0; step < 3000; step++) {
            Stream stream = streams.get(random.nextInt(streams.size()));
            // Simulates a pipeline request, which may arrive while the stream is paused.
            stream.send(random.nextInt(100));
            stream.send(random.nextInt(20), 1 << random.nextInt(16));
            if (random.nextBoolean()) {
                taken.addAll(take(1 << random.nextInt(18)));
            }
            assertThat(budget.usedBytes()).isLessThanOrEqualTo(BYTES + streams.size() * 16L * 1024);
        }
        taken.addAll(take(Integer.MAX_VALUE));

        assertThat(budget.usedBytes()).isZero();
        assertThat(counters.taken().sum()).isEqualTo(taken.size());
        for (Stream stream : streams) {
            assertThat(stream.isBackpressured()).isFalse();
            assertThat(stream.among(taken).stream().map(Message::getIndex).toList())
                    .isEqualTo(LongStream.range(0, stream.sent).boxed().toList());
        }
    }

    @Test
    void shouldDiscardAndCountAllMessagesWhenClosed() {
        flood.fill(10);
        other.fill(10);
        inbox.close(Session.detached());

        for (Stream stream : List.of(flood, other)) {
            CompletableFuture<Void> stage = stream.last.toCompletableFuture();
            assertThatThrownBy(() -> stage.getNow(null)).hasCauseInstanceOf(RejectedExecutionException.class);
        }
        other.send(10);
        assertThat(take(Integer.MAX_VALUE)).isEmpty();
        assertThat(counters.discarded().sum()).isEqualTo(flood.sent + other.sent);
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"MsgApp", "MsgProp"})
    void shouldPrioritizeHeartbeatsOverDataFromSamePeer(MessageType data) {
        long sent = 0;
        while (inbox.backpressured() == 0) {
            inbox.put(new Envelope(
                    flood.peer,
                    0,
                    message(flood.peer, sent++, 50_000).toBuilder()
                            .setType(data)
                            .build()));
        }
        take(1);
        List<Message> heartbeats = LongStream.range(0, 10)
                .mapToObj(index -> message(flood.peer, index, 0).toBuilder()
                        .setType(MessageType.MsgHeartbeat)
                        .build())
                .toList();

        heartbeats.forEach(
                each -> assertThat(inbox.put(new Envelope(flood.peer, 0, each)).toCompletableFuture())
                        .isDone());

        assertThat(take(10_000)).startsWith(heartbeats.toArray(Message[]::new));
        assertThat(take(Integer.MAX_VALUE))
                .extracting(Message::getIndex)
                .isSorted()
                .contains(sent - 1);
    }

    private boolean putInGroup(long group, MessageType type, int size) {
        Message message =
                message(flood.peer, group, size).toBuilder().setType(type).build();
        int droppedBefore = dropped.size();
        assertThat(inbox.put(new Envelope(flood.peer, group, message))).isCompleted();
        return dropped.size() == droppedBefore;
    }

    @Test
    void shouldServeOtherGroupsWhenOneGroupFloodsQueue() {
        while (putInGroup(1, MessageType.MsgApp, 50_000)) {
            assertThat(budget.usedBytes()).isLessThan(budget.maxBytes());
        }
        take(1);

        for (long group = 2; group < 2 + 5 * MESSAGES; group++) {
            assertThat(putInGroup(group, group % 2 == 0 ? MessageType.MsgApp : MessageType.MsgHeartbeat, 10))
                    .isTrue();
        }
        other.send(10);

        assertThat(other.isBackpressured()).isFalse();

        assertThat(take(Integer.MAX_VALUE).stream().limit(5 * MESSAGES / 2))
                .allMatch(message -> message.getContext().size() == 10);
    }

    @Test
    void shouldBoundMemoryWhenEveryMessageHasDifferentGroup() {
        long admitted = LongStream.rangeClosed(1, BYTES)
                .takeWhile(group -> putInGroup(group, MessageType.MsgHeartbeat, 0))
                .count();

        assertThat(admitted).isBetween(budget.maxBytes() / 512, budget.maxBytes() / 200);
    }
}
