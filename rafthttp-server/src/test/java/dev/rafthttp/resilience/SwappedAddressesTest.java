package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.fixture.TestMember;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a sender that still uses the old addresses of two members after they have swapped addresses. */
class SwappedAddressesTest {
    private static final int MESSAGES = 20;

    private final Queue<Message> atOthers = new ConcurrentLinkedQueue<>();
    private final TestMember one = new TestMember(1, (lane, message) -> {});
    private final TestMember two = new TestMember(2, (lane, message) -> atOthers.add(message));
    private final TestMember three = new TestMember(3, (lane, message) -> atOthers.add(message));

    @AfterEach
    void close() {
        one.close();
        two.close();
        three.close();
    }

    @ParameterizedTest
    @EnumSource
    void shouldRejectAllTrafficForAnotherMember(Dialect dialect) {
        one.transport().addPeer(two.id(), List.of(three.url()), dialect);
        one.transport().addPeer(three.id(), List.of(two.url()), dialect);
        // Members 2 and 3 open no pull streams, so in etcd's dialect member 1 posts to the swapped addresses.
        two.transport().addPeer(one.id(), List.of(one.url()), Dialect.PUSH);
        three.transport().addPeer(one.id(), List.of(one.url()), Dialect.PUSH);

        // Send sequentially, so that the pipeline never overflows.
        for (long i = 1; i <= MESSAGES; i++) {
            one.transport().send(TestMember.message(MessageType.MsgVote, 1, 2, i));
            long rejected = i;
            await().until(() -> droppedToTwo(Lane.PIPELINE, DropReason.REJECTED)
                            + droppedToTwo(Lane.MESSAGE, DropReason.STREAM_LOST)
                            + droppedToTwo(Lane.MESSAGE, DropReason.UNREACHABLE)
                    == rejected);
        }

        assertThat(one.transport()
                        .sendSnapshot(
                                Envelope.of(TestMember.message(MessageType.MsgSnap, 1, 2, 1)),
                                SnapshotSource.of(ByteString.copyFrom(new byte[1000])))
                        .toCompletableFuture())
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableOfType(ExecutionException.class)
                .havingCause()
                .matches(FailureReason.WRONG_MEMBER::matches);
        assertThat(atOthers).isEmpty();
        assertThat(one.statusOf(two.id()).lanes().values())
                .allSatisfy(lane -> assertThat(lane.delivered()).isZero());
        // The actual recipient counts each post and the snapshot as dropped.
        long rejected = droppedToTwo(Lane.PIPELINE, DropReason.REJECTED);
        assertThat(rejected).as("posts and the snapshot").isEqualTo(dialect == Dialect.ETCD ? MESSAGES + 1 : 1);
        assertThat(three.statusOf(one.id()).inboundDropped())
                .containsExactly(Map.entry(DropReason.TO_MISMATCH, rejected));
    }

    /** Returns the number of dropped messages from member 1 to member 2. */
    private long droppedToTwo(Lane lane, DropReason reason) {
        return one.statusOf(two.id()).lanes().get(lane).dropped().getOrDefault(reason, 0L);
    }
}
