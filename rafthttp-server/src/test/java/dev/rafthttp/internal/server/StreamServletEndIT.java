package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.testkit.LogLines;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the conditions under which the receiver closes a push stream. */
class StreamServletEndIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final UnaryOperator<TestConfig> QUICK = builder -> builder.streamTimeout(TIMEOUT)
            .linkHeartbeatInterval(Duration.ofMillis(50))
            .acknowledgements(Duration.ofMillis(20), Duration.ofMillis(50));

    private static final long LONGER_NANOS = TIMEOUT.toNanos() * 3 / 2;

    private ReceivingMember member = new ReceivingMember();

    private void restart(UnaryOperator<TestConfig> configured) {
        member.close();
        member = new ReceivingMember(configured);
    }

    private void blockMessage(long index) {
        member.raft.backpressure().holdWhen(message -> message.getIndex() == index);
    }

    private void awaitHeld() {
        await().until(() -> member.raft.backpressure().held() == 1);
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldAbortOldStreamWhenReplaced() throws Exception {
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer older = DialingPeer.onStream(member, StreamType.MESSAGE);
                DialingPeer otherLane = DialingPeer.onStream(member, StreamType.MSGAPP);
                DialingPeer newer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            assertThat(older.isAborted()).isTrue();

            newer.sendChunk(frames.of(frames.message(1)));
            newer.readAcksUpTo(1);
            otherLane.sendChunk(new Frames(StreamType.MSGAPP).linkHeartbeats(1));
            assertThat(otherLane.readAck()).isZero();
        }
    }

    @Test
    void shouldAbortReplacedStreamDuringBackpressure() throws Exception {
        blockMessage(1);
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer older = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            older.sendChunk(frames.of(frames.message(1), frames.message(2)));
            awaitHeld();
            try (DialingPeer newer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
                assertThat(older.isAborted()).isTrue();
                newer.sendChunk(frames.of(frames.message(3)));
                assertThat(member.raft.processed()).isEmpty();
                member.raft.backpressure().release();
                newer.readAcksUpTo(1);
            }
        }
        // Message 2 was still pending when its stream was replaced, so it is in doubt and not delivered.
        assertThat(member.raft.processed()).containsExactly(frames.message(1), frames.message(3));
    }

    @Test
    void shouldCompleteRequestsClosedDuringBackpressure() throws Exception {
        restart(builder -> QUICK.apply(builder).streamTimeout(Duration.ofMinutes(1)));
        blockMessage(1);
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer first = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            first.sendChunk(frames.of(frames.message(1)));
            awaitHeld();
            for (int i = 0; i < 5; i++) {
                try (DialingPeer next = DialingPeer.onStream(member, StreamType.MESSAGE)) {
                    next.sendChunk(frames.of(frames.message(2)));
                }
            }
        }
        await().until(() -> member.connections() == 0);
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldAbortSilentStream() throws Exception {
        restart(QUICK);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(new Frames(StreamType.MESSAGE).linkHeartbeats(1));
            assertThat(peer.isAborted()).isTrue();
        }
    }

    @Test
    void shouldAbortStreamStalledMidFrame() throws Exception {
        restart(QUICK);
        Frames frames = new Frames(StreamType.MESSAGE);
        byte[] frame = frames.of(frames.message(1));
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(Arrays.copyOf(frame, frame.length - 1));
            assertThat(peer.isAborted()).isTrue();
        }
        assertThat(member.raft.processed()).isEmpty();
    }

    @Test
    void shouldKeepStreamWithOnlyLinkHeartbeats() throws Exception {
        restart(QUICK);
        Frames frames = new Frames(StreamType.MSGAPP);
        long end = System.nanoTime() + LONGER_NANOS;
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            while (System.nanoTime() < end) {
                peer.sendChunk(frames.linkHeartbeats(1));
                assertThat(peer.readAck()).isZero();
            }
            peer.sendChunk(frames.of(frames.message(1)));
            peer.readAcksUpTo(1);
        }
    }

    @Test
    void shouldNotTimeOutDuringBackpressure() throws Exception {
        restart(QUICK);
        blockMessage(1);
        Frames frames = new Frames(StreamType.MSGAPP);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            peer.sendChunk(frames.of(frames.message(1)));
            awaitHeld();
            long end = System.nanoTime() + LONGER_NANOS;
            while (System.nanoTime() < end) {
                assertThat(peer.readAck()).isZero();
            }
            member.raft.backpressure().release();
            peer.readAcksUpTo(1);
            peer.sendChunk(frames.of(frames.message(2)));
            peer.readAcksUpTo(2);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldAbortCorruptStreamAndLogOffset(StreamType type) throws Exception {
        Frames frames = new Frames(type);
        byte[] frame = frames.of(frames.message(1));
        byte[] corrupt = type == StreamType.MSGAPP
                ? new byte[] {9}
                : ByteBuffer.allocate(10)
                        .putLong(2)
                        .put((byte) 0x0f)
                        .put((byte) 0xff)
                        .array();
        try (LogLines log = LogLines.named("dev.rafthttp.internal.health.PeerLog");
                DialingPeer peer = DialingPeer.onStream(member, type)) {
            peer.sendChunk(frame);
            peer.sendChunk(corrupt);

            assertThat(peer.isAborted()).isTrue();
            assertThat(member.raft.processed()).containsExactly(frames.message(1));
            assertThat(member.corrupted).containsExactly(type.lane());
            await().until(() -> !log.warnings().isEmpty());
            assertThat(log.warnings())
                    .singleElement(InstanceOfAssertFactories.STRING)
                    .contains(type.label() + " stream", "peer 2", "offset " + (frame.length + corrupt.length - 1));
        }
    }

    @Test
    void shouldAcceptNewStreamAfterCorruptStream() throws Exception {
        Frames frames = new Frames(StreamType.MSGAPP);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            peer.sendChunk(new byte[] {9});
            assertThat(peer.isAborted()).isTrue();
        }
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            peer.sendChunk(frames.of(frames.message(1)));
            peer.readAcksUpTo(1);
        }
    }

    @Test
    void shouldAbortStreamWhenFrameExceedsLimit() throws Exception {
        restart(builder -> builder.maxMessageBytes(1 << 10));
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(ByteBuffer.allocate(Long.BYTES).putLong(1 << 20).array());
            assertThat(peer.isAborted()).isTrue();
        }
        assertThat(member.corrupted).containsExactly(Lane.MESSAGE);
    }

    @Test
    void shouldAbortStreamEndingMidFrame() throws Exception {
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(new byte[] {0, 0, 0});
            peer.endBody();
            assertThat(peer.isAborted()).isTrue();
        }
        assertThat(member.corrupted).containsExactly(Lane.MESSAGE);
    }

    @Test
    void shouldAbortStreamWithMalformedChunkedEncoding() throws Exception {
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.send("no chunk\r\n");
            assertThat(peer.isAborted()).isTrue();
        }
    }

    @Test
    void shouldAbortAndRejectStreamsWhenPeerIsRemoved() throws Exception {
        try (DialingPeer messages = DialingPeer.onStream(member, StreamType.MESSAGE);
                DialingPeer msgApps = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            member.removePeer(ReceivingMember.PEER);

            assertThat(messages.isAborted()).isTrue();
            assertThat(msgApps.isAborted()).isTrue();
        }
        Response response = DialingPeer.exchange(member, Request.stream(StreamType.MESSAGE), new byte[0]);
        assertThat(response.body()).isEqualTo(RejectionReason.SENDER_NOT_FOUND.text() + "\n");
    }

    @Test
    void shouldAbortStreamOfRemovedPeerDuringBackpressure() throws Exception {
        blockMessage(1);
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            peer.sendChunk(frames.of(frames.message(1), frames.message(2)));
            awaitHeld();

            member.removePeer(ReceivingMember.PEER);

            assertThat(peer.isAborted()).isTrue();
            member.raft.backpressure().release();
            await().until(() -> !member.raft.processed().isEmpty());
        }
        assertThat(member.raft.processed()).containsExactly(frames.message(1));
    }

    @Test
    void shouldRejectStreamWhenPeerIsAlreadyClosed() throws Exception {
        member.peers.get(ReceivingMember.PEER).close();
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send(Request.stream(StreamType.MESSAGE).bytes());
            assertThat(peer.readHeaders().status()).isEqualTo(404);
        }
    }
}
