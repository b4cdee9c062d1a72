package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupCodecTest {
    private static final MemberId SENDER = new MemberId(1);
    private static final FrameLimits LIMITS = new FrameLimits(1 << 20);

    private final FrameBuffer buffer = new FrameBuffer();

    /** Counts delivered messages. */
    static class Sink implements FrameDecoder.FrameSink {
        int count;

        @Override
        public boolean message(Message message, int encodedBytes) {
            return envelope(new Envelope(SENDER, Envelope.NO_GROUP, message), encodedBytes);
        }

        @Override
        public boolean envelope(Envelope envelope, int encodedBytes) {
            count++;
            return true;
        }

        @Override
        public void linkHeartbeat() {}
    }

    static FrameEncoder encoder(boolean isMsgApp) {
        return isMsgApp ? new MsgAppV2Encoder(1, 2, LIMITS) : new MessageEncoder();
    }

    static GroupDecoder decoder(boolean isMsgApp, int slots) {

        return new GroupDecoder(
                isMsgApp ? new MsgAppV2Decoder(2, 1, LIMITS) : new MessageDecoder(LIMITS), SENDER, slots);
    }

    static Message heartbeat(long from, long commit) {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(from)
                .setTo(2 * from)
                .setTerm(1)
                .setCommit(commit)
                .build();
    }

    private static Message app(long from, long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(from)
                .setTo(2 * from)
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(index)
                .addEntries(
                        Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(ByteString.copyFrom(new byte[128])))
                .setCommit(index)
                .build();
    }

    @ParameterizedTest
    @CsvSource({"true, 64", "true, 3", "false, 64", "false, 3"})
    void shouldRoundTripGroupsWhenInputIsSplitAndSinkPauses(boolean isMsgApp, int slots) {
        Random random = new Random(slots);
        FrameEncoder ordinary = encoder(isMsgApp);
        GroupEncoder groups = new GroupEncoder(ordinary, slots);
        Map<Long, List<Message>> sent = new HashMap<>();
        for (int i = 0; i < 3000; i++) {
            long group = -random.nextInt(20);
            List<Message> before = sent.computeIfAbsent(group, any -> new ArrayList<>());
            // Avoid sender ID 0 for ungrouped messages, because it would make a heartbeat look like a link heartbeat.
            long from = group == 0 ? 1 : before.size() / 40;
            Message message = isMsgApp || random.nextInt(20) == 0
                    ? app(from, before.size() + before.size() / 25)
                    : heartbeat(from, before.size() / 9);
            before.add(message);
            if (group == 0) {
                ordinary.encode(message, buffer);
                ordinary.encodeLinkHeartbeat(buffer);
            } else {
                groups.encode(group, message, buffer);
            }
        }
        groups.flush(buffer);

        Map<Long, List<Message>> received = new HashMap<>();
        AtomicBoolean isPaused = new AtomicBoolean();
        Sink sink = new Sink() {
            @Override
            public boolean envelope(Envelope envelope, int encodedBytes) {
                received.computeIfAbsent(envelope.group(), any -> new ArrayList<>())
                        .add(envelope.message());
                isPaused.set(random.nextInt(4) == 0);
                return !isPaused.get();
            }
        };
        GroupDecoder decoder = decoder(isMsgApp, slots);
        for (ByteBuffer wire = Wire.drain(buffer).asReadOnlyByteBuffer(); wire.hasRemaining(); ) {
            ByteBuffer piece = wire.slice(wire.position(), Math.min(wire.remaining(), 1 + random.nextInt(40)));
            wire.position(wire.position() + piece.remaining());
            do {
                decoder.decode(piece, sink);
            } while (isPaused.getAndSet(false));
        }

        assertThat(received).isEqualTo(sent);
        assertThat(decoder.isAtFrameBoundary()).isTrue();
    }

    @Test
    void shouldAddThreeBytesOfOverheadPerGroupFrame() {
        FrameEncoder alone = encoder(true);
        GroupEncoder groups = new GroupEncoder(encoder(true), 1000);
        long[] bytes = new long[2];
        for (long index = 0; index < 2; index++) {
            alone.encode(app(1, index), buffer);
            bytes[0] = Wire.drain(buffer).size();
            for (long group = 1; group <= 1000; group++) {
                groups.encode(group, app(group, index), buffer);
                bytes[1] = Wire.drain(buffer).size();
            }
        }

        assertThat(bytes[1] - bytes[0]).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({
        "false, 1001, invalid bind slot 1: expected 0 to 0",
        "false, 1000011001021002, invalid bind slot 2: expected 0 to 1",
        "false, 100000, bound to group 0",
        "false, 1000ffffffffffffffffff02, exceeds 64 bits",
        "false, 1100, invalid message slot 0",
        "false, 100007120000000000000000020803, cannot cache MsgApp of 2 bytes",
        "false, 100007120000000000000000020863, cannot cache type 99 of 2 bytes",
        "false, 100007130100, no cached heartbeat",
        "false, 1000071302, invalid repeat count 2",
        "false, 100007130102, invalid run gap 1",
        "false, 10000710010813020103, invalid run length 3",
        "true, 1000071200, on the msgapp stream",
        "true, 100007110000, link heartbeat in a group"
    })
    void shouldReportCauseWhenFrameIsInvalid(boolean isMsgApp, String hex, String error) {
        assertThatThrownBy(() -> decoder(isMsgApp, 2)
                        .decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex)), new Sink()))
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining(error);
    }
}
