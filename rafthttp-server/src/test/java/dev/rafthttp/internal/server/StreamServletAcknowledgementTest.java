package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.raftpb.Message;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the content and timing of acknowledgements on push streams. */
class StreamServletAcknowledgementTest {
    /** Longer than any test, which effectively disables timer-driven acknowledgements. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    private ReceivingMember member;

    private void start(Duration flowing, Duration idle) {
        UnaryOperator<TestConfig> configured = builder -> builder.acknowledgements(flowing, idle)
                .streamTimeout(NEVER.multipliedBy(2))
                .unreachableTimeout(NEVER.multipliedBy(2));
        member = new ReceivingMember(configured);
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldAcknowledgeLinkHeartbeatImmediately() throws Exception {
        start(NEVER, NEVER);
        Frames frames = new Frames(StreamType.MSGAPP);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            peer.sendChunk(frames.linkHeartbeats(1));
            assertThat(peer.readAck()).isZero();

            peer.sendChunk(frames.of(frames.message(1), frames.message(2)));
            peer.sendChunk(frames.linkHeartbeats(1));
            assertThat(peer.readAck()).isEqualTo(2);
        }
    }

    @Test
    void shouldAcknowledgeMessagesPeriodically() throws Exception {
        start(Duration.ofMillis(20), NEVER);
        Frames frames = new Frames(StreamType.MSGAPP);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            for (int i = 1; i <= 5; i++) {
                peer.sendChunk(frames.of(frames.message(i)));
                assertThat(peer.readAck()).isEqualTo(i);
            }
        }
    }

    @Test
    void shouldKeepAcknowledgingDuringBackpressure() throws Exception {
        start(Duration.ofMillis(20), Duration.ofMillis(40));
        member.raft.backpressure().holdWhen(message -> message.getIndex() == 2);
        Frames frames = new Frames(StreamType.MSGAPP);
        try (DialingPeer peer = DialingPeer.onStream(member, StreamType.MSGAPP)) {
            peer.sendChunk(frames.of(frames.message(1), frames.message(2), frames.message(3)));
            peer.readAcksUpTo(1);
            for (int i = 0; i < 10; i++) {
                assertThat(peer.readAck()).isEqualTo(1);
            }
            member.raft.backpressure().release();
            peer.readAcksUpTo(3);
        }
    }

    @Test
    void shouldAcknowledgeHeartbeatsWhenOtherLaneIsBlocked() throws Exception {
        start(NEVER, NEVER);
        member.raft.backpressure().holdWhen(message -> true);
        Frames apps = new Frames(StreamType.MSGAPP);
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer held = DialingPeer.onStream(member, StreamType.MSGAPP);
                DialingPeer free = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            held.sendChunk(apps.of(apps.message(1)));
            for (int i = 0; i < 10; i++) {
                free.sendChunk(frames.linkHeartbeats(1));
                assertThat(free.readAck()).isZero();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"full-acks, true", "'later, full-acks', true", "later, false", ", false"})
    void shouldCountRejectionsAndHeartbeatsOnlyWithFullAcks(@Nullable String offer, boolean isFull) throws Exception {
        start(NEVER, NEVER);
        Frames frames = new Frames(StreamType.MESSAGE);
        Message misdirected = frames.message(2).toBuilder().setTo(9).build();
        Request request = Request.stream(StreamType.MESSAGE).without("Expect");
        try (DialingPeer peer = new DialingPeer(member.url())) {
            peer.send((offer == null ? request : request.with(Protocol.EXTENSIONS, offer)).bytes());
            assertThat(peer.readHeaders().fields().get("x-rafthttp-extensions")).isEqualTo(isFull ? "full-acks" : null);

            for (int round = 1; round <= 2; round++) {
                peer.sendChunk(
                        frames.of(frames.message(1), misdirected, misdirected, frames.message(3), frames.message(4)));
                peer.sendChunk(frames.linkHeartbeats(1));

                assertThat(peer.readAck()).as("delivered").isEqualTo(3L * round);
                if (isFull) {
                    assertThat(peer.readAck()).as("rejected").isEqualTo(2L * round);
                    assertThat(peer.readAck()).as("link heartbeats").isEqualTo(round);
                }
            }
        }
    }
}
