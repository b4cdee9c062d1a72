package dev.rafthttp.internal.peer.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedSink;
import dev.rafthttp.fixture.TestConfig;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.peer.PeerHarness;
import dev.rafthttp.internal.peer.PeerParts;
import dev.rafthttp.internal.peer.send.OutboundStream;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import dev.rafthttp.internal.protocol.StreamLimits;
import dev.rafthttp.raftpb.Message;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the {@code quiet} extension with default timeouts by looping the peer's output back to its input. */
class QuietStreamTest {
    private static final Extensions QUIET =
            new Extensions(true, true, false, false, Optional.empty(), Optional.empty());

    private TransportConfig config = PeerFixture.config(QuietStreamTest::defaults);
    private PeerHarness harness = new PeerHarness(QuietStreamTest::defaults, false);
    private final List<Loopback> loops = new ArrayList<>();
    private boolean isSilent;

    @ParameterizedTest
    @CsvSource({"MSGAPP, 5", "MESSAGE, 20"})
    void shouldAckEachLinkHeartbeatWhenIdle(StreamType type, int inTenSeconds) {
        Loopback loop = start(type);
        pass(10_000);

        assertThat(loop.receiver.linkHeartbeats()).isEqualTo(inTenSeconds);
        assertThat(loop.acks).isEqualTo(inTenSeconds);
        assertHealthy();
    }

    @Test
    void shouldCapLinkHeartbeatIntervalAtTwoSeconds() {
        configure(builder -> builder.streamTimeout(Duration.ofMinutes(1)).linkHeartbeatInterval(Duration.ofSeconds(1)));
        Loopback loop = start(StreamType.MSGAPP);
        pass(10_000);

        assertThat(loop.receiver.linkHeartbeats()).isEqualTo(5);
    }

    @Test
    void shouldPiggybackLinkHeartbeatsOnRaftHeartbeats() {
        Loopback loop = start(StreamType.MESSAGE);
        for (int i = 0; i < 100; i++) {
            pass(50);
            send(TestMessages.heartbeat(i));
            pass(50);
        }

        assertThat(loop.sink.writes()).hasSize(100);
        assertThat(loop.receiver.linkHeartbeats()).isEqualTo(19);
        assertThat(loop.acks).isEqualTo(19);
        assertHealthy();
    }

    @Test
    void shouldWriteLinkHeartbeatOnNextTickWhenNoMessageIsSent() {
        Loopback loop = start(StreamType.MESSAGE);
        pass(450);
        send(TestMessages.heartbeat(1));

        pass(100);
        assertThat(loop.receiver.linkHeartbeats()).isZero();
        pass(100);
        assertThat(loop.receiver.linkHeartbeats()).isOne();
    }

    @ParameterizedTest
    @CsvSource({"MESSAGE, 7, 0", "MESSAGE, 8, 8", "MSGAPP, 1, 1"})
    void shouldDelayAcksForSmallNumberOfHeartbeats(StreamType type, int count, int acknowledged) {
        start(type);
        for (int i = 0; i < count; i++) {
            send(type == StreamType.MSGAPP ? TestMessages.app(i) : TestMessages.heartbeat(i));
        }

        pass(200);
        assertThat(harness.status(type.lane()).delivered()).isEqualTo(acknowledged);
        pass(500);
        assertThat(harness.status(type.lane()).delivered()).isEqualTo(count);
    }

    @ParameterizedTest
    @CsvSource({
        "MSGAPP, 500, 500",
        "MSGAPP, 100, 500",
        "MSGAPP, 2500, 750",
        "MSGAPP, 500, 100",
        "MESSAGE, 100, 750",
        "MESSAGE, 2500, 750"
    })
    void shouldNotReportUnreachableWhenStreamIsIdleOrBackpressured(
            StreamType type, long heartbeatMillis, long ackMillis) {
        configure(builder -> defaults(builder)
                .linkHeartbeatInterval(Duration.ofMillis(heartbeatMillis))
                .acknowledgements(Duration.ofMillis(100), Duration.ofMillis(ackMillis)));
        Loopback loop = start(type);
        pass(20_000);
        assertHealthy();

        harness.raft.backpressure().holdWhen(message -> true);
        send(type == StreamType.MSGAPP ? TestMessages.app(1) : TestMessages.heartbeat(1));
        pass(20_000);
        assertThat(harness.raft.backpressure().held()).isOne();
        assertThat(loop.receiver.delivered()).isZero();
        assertHealthy();
    }

    @Test
    void shouldNotDelayUnreachableReportWhenBothStreamsAreSilent() {
        start(StreamType.MSGAPP, StreamType.MESSAGE);
        pass(3_000);
        isSilent = true;

        pass(1_400);
        assertThat(harness.raft.unreachable()).isEmpty();
        pass(300);
        assertThat(harness.raft.unreachable()).containsExactly(PeerHarness.ID);
    }

    private static TestConfig defaults(TestConfig builder) {
        return builder.streamTimeout(Duration.ofSeconds(5));
    }

    private void configure(UnaryOperator<TestConfig> changes) {
        config = PeerFixture.config(changes);
        harness = new PeerHarness(changes, false);
    }

    private Loopback start(StreamType... types) {
        harness.peer.start();
        for (StreamType type : types) {
            loops.add(new Loopback(type));
        }
        return loops.get(0);
    }

    private void send(Message message) {
        harness.peer.send(Envelope.of(TestMessages.fromPeer(message)));
        harness.settle();
    }

    private void pass(long millis) {
        for (long left = millis; left > 0; left -= 10) {
            harness.pass(10);
            loops.forEach(Loopback::transfer);
        }
    }

    private void assertHealthy() {
        assertThat(harness.raft.unreachable()).isEmpty();
        assertThat(loops).allMatch(loop -> loop.sink.closeCause() == null && !loop.receiver.isClosed());
    }

    /** Feeds an outbound stream into an inbound stream. */
    private final class Loopback {
        final ScriptedSink sink = new ScriptedSink();
        final StreamReceiver receiver;
        int acks;
        private int read;

        Loopback(StreamType type) {
            // Encode as the remote member, because the frames are read back as inbound.
            FrameEncoder encoder = type == StreamType.MSGAPP
                    ? new MsgAppV2Encoder(TestMessages.REMOTE, TestMessages.LOCAL, FrameLimits.DEFAULT)
                    : new MessageEncoder();
            OutboundStream stream =
                    PeerParts.writer(harness.peer, type).newStream(sink, encoder, true, QUIET, StreamLimits.UNSTATED);
            PeerParts.writer(harness.peer, type).attach(stream);
            receiver = harness.peer
                    .streams()
                    .accept(
                            type,
                            PeerParts.attachment(harness.peer),
                            new ScriptedInbound(),
                            config.timers().streamTimeout(),
                            null,
                            QUIET);
            AcknowledgementWriter.Output output = (bytes, completion) -> {
                acks++;
                if (!isSilent) {
                    stream.acknowledged(new Acknowledgement(bytes.getLong(), bytes.getLong(), bytes.getLong()));
                }
                completion.succeeded();
            };
            receiver.acknowledgeTo(output, config).start();
        }

        void transfer() {
            byte[] all = sink.bytes();
            if (read < all.length) {
                ByteBuffer in = ByteBuffer.wrap(all).position(read);
                receiver.receive(in);
                read = in.position();
                harness.settle();
            }
        }
    }
}
