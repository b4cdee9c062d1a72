package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.fixture.MessageValues;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that decoders reserve memory for a message before decoding it, and that they enforce the limit on the
 * decoded size.
 */
class DecodingBudgetTest {
    static final int MIB = 1 << 20;
    static final FrameLimits LIMITS = new FrameLimits(8 * MIB);

    private final RecordingSink sink = new RecordingSink();

    @Test
    void shouldRejectExcessiveEntryCountBeforeDecoding() {
        MsgAppV2Decoder decoder = new MsgAppV2Decoder(2, 1, LIMITS);

        assertThatThrownBy(() -> decoder.decode(ByteBuffer.wrap(bytes("01%016x".formatted(1_000_000))), sink))
                .isInstanceOf(FrameTooLargeException.class)
                .hasMessage("1000000 entries at offset 1 exceed the limit of 16842752 bytes for a decoded frame");
    }

    @Test
    void shouldRejectMessageWhenDecodedSizeExceedsLimit() {
        ByteString.Output body = ByteString.newOutput();
        for (int i = 0; i < 300_000; i++) {
            body.write(0x3a);
            body.write(0);
        }
        FrameDecoder decoder = new MessageDecoder(LIMITS);

        assertThatThrownBy(() -> decoder.decode(frame(body.toByteString()), sink))
                .isInstanceOf(FrameTooLargeException.class)
                .hasMessageContaining("limit of " + LIMITS.maxDecodedBytes() + " bytes");
    }

    @Test
    void shouldNotAccumulateSizeAcrossLargeLinkHeartbeats() {
        FrameDecoder decoder = new MessageDecoder(LIMITS);
        ByteString heartbeat = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setContext(ByteString.copyFrom(new byte[MIB]))
                .build()
                .toByteString();

        for (int i = 0; i < 20; i++) {
            decoder.decode(frame(heartbeat), sink);
        }

        assertThat(sink.linkHeartbeats()).isEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldResumeDecodingAfterSinkDeniesResources(boolean msgApp) {
        Message.Builder builder =
                Message.newBuilder().setType(MessageType.MsgApp).setFrom(1).setTo(2);
        for (int size : List.of(10, 30_000, MIB, 10)) {
            builder.addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[size])));
        }
        Message message = builder.build();
        FrameBuffer encoded = new FrameBuffer();
        (msgApp ? new MsgAppV2Encoder(1, 2, LIMITS) : new MessageEncoder()).encode(message, encoded);
        FrameDecoder decoder = msgApp ? new MsgAppV2Decoder(2, 1, LIMITS) : new MessageDecoder(LIMITS);
        DenyingSink denying = new DenyingSink();

        for (ByteBuffer piece = encoded.next(); piece != null; piece = encoded.next()) {
            do {
                denying.denied = false;
                decoder.decode(piece, denying);
            } while (denying.denied);
            assertThat(piece.hasRemaining()).isFalse();
        }

        assertThat(sink.messages()).singleElement().matches(decoded -> MessageValues.areEqual(message, decoded));
        assertThat(denying.reserved).isBetween((long) message.getSerializedSize(), MessageSize.heapBytes(message));
        assertThat(denying.allowsLongSteps).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {MIB, 3 * MIB, 4 * MIB + 1, 5 * MIB, 7 * MIB})
    void shouldGrowBufferToFullSizeFromAtMostHalf(int size) {
        ByteString body = Message.newBuilder()
                .setType(MessageType.MsgProp)
                .setContext(ByteString.copyFrom(new byte[size]))
                .build()
                .toByteString();
        ByteBuffer input = frame(body);
        FrameDecoder decoder = new MessageDecoder(LIMITS);
        DenyingSink denying = new DenyingSink();

        while (sink.messages().isEmpty()) {
            decoder.decode(input.limit(Math.min(input.capacity(), input.position() + 16_384)), denying);
            assertThat(denying.reserved).matches(bytes -> bytes <= body.size() / 2 || bytes >= body.size());
        }
    }

    /** A sink that denies each resource request the first time and grants it when it is retried. */
    private final class DenyingSink implements FrameDecoder.FrameSink {
        private long reserved;
        private boolean allowsLongSteps;
        private boolean denied;

        @Override
        public boolean reserve(long totalBytes, int copiedBytes) {
            denied = totalBytes > reserved;
            reserved = Math.max(reserved, totalBytes);
            return !denied;
        }

        @Override
        public boolean allowLongStep() {
            denied = !allowsLongSteps;
            allowsLongSteps = true;
            return !denied;
        }

        @Override
        public boolean message(Message message, int encodedBytes) {
            return sink.message(message, encodedBytes);
        }

        @Override
        public void linkHeartbeat() {}
    }

    private static ByteBuffer frame(ByteString body) {
        ByteBuffer frame = ByteBuffer.allocate(Long.BYTES + body.size());
        return frame.putLong(body.size()).put(body.asReadOnlyByteBuffer()).flip();
    }

    static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex);
    }
}
