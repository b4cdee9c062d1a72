package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that an {@link Error} ends its exchange without leaking resources or affecting later requests. */
@ExpectedErrors({"OutOfMemoryError: injected", "StackOverflowError: injected"})
class ErrorsTest {
    private static final byte[] VOTE = Frames.message(MessageType.MsgVote, 7).toByteArray();
    private static final byte[] SNAPSHOT = SnapshotPosts.body(SnapshotPosts.MESSAGE, new byte[Quota.FREE_BYTES]);

    private ReceivingMember member = new ReceivingMember();

    @AfterEach
    void close() {
        member.close();
    }

    /** Creates a new error each time, because a reused one would accumulate suppressed exceptions. */
    private enum Failure implements Supplier<Error> {
        MEMORY {
            @Override
            public Error get() {
                return new OutOfMemoryError("injected");
            }
        },
        STACK {
            @Override
            public Error get() {
                return new StackOverflowError("injected");
            }
        }
    }

    static Stream<Arguments> requests() {
        List<Request> requests = List.of(
                Request.stream(StreamType.MSGAPP),
                Request.stream(StreamType.MESSAGE),
                Request.pull(StreamType.MSGAPP),
                Request.pull(StreamType.MESSAGE),
                Request.post(VOTE.length),
                SnapshotPosts.withLength(SNAPSHOT.length),
                new Request("GET", Protocol.MEMBERS_PATH));
        return requests.stream()
                .flatMap(request -> Stream.of(Failure.values()).map(failure -> Arguments.of(request, failure)));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void shouldRespondWith503WhenHeaderValidationThrowsError(Request request, Failure failure) throws Exception {
        member.failure = failure;
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(request.bytes());

            assertThat(peer.readHeaders().status()).isEqualTo(503);
            peer.readToEndOfConnection();
        }

        member.failure = null;
        assertWorks();
    }

    @ParameterizedTest
    @EnumSource
    void shouldRespondWith500WhenRaftThrowsError(Failure failure) throws Exception {
        member.raft.onProcess(message -> {
            throw failure.get();
        });

        assertThat(DialingPeer.exchange(member, Request.post(VOTE.length), VOTE).status())
                .isEqualTo(500);

        member.raft.onProcess(message -> {});
        assertWorks();
    }

    @ParameterizedTest
    @EnumSource
    void shouldRespondWith500WhenSnapshotReceiverThrowsError(Failure failure, @TempDir Path directory)
            throws Exception {
        member.snapshots = new TestReceiver(directory, (snapshot, data) -> {
            throw failure.get();
        });

        assertThat(DialingPeer.exchange(member, SnapshotPosts.withLength(SNAPSHOT.length), SNAPSHOT)
                        .status())
                .isEqualTo(500);

        assertWorks();
    }

    @Test
    void shouldCloseStreamWhenRaftThrowsFatalError() throws Exception {
        member.raft.onProcess(message -> {
            throw Failure.MEMORY.get();
        });
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(new Frames(StreamType.MESSAGE).of(Frames.message(MessageType.MsgVote, 7)));

            assertThat(peer.isAborted()).isTrue();
        }

        member.raft.onProcess(message -> {});
        assertWorks();
    }

    /** Asserts that no connection or memory has leaked and that a post succeeds. */
    private void assertWorks() throws IOException {
        await().untilAsserted(() -> assertThat(member.connections()).isZero());
        assertThat(member.received.usedBytes()).isZero();
        assertThat(DialingPeer.exchange(member, Request.post(VOTE.length), VOTE).status())
                .isEqualTo(204);
    }
}
