package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests invalid input, fed both all at once and byte by byte. Also covers {@link MessageDecoder}. */
class MsgAppV2DecoderErrorTest {
    private static final int LIMIT = 1000;
    private static final FrameLimits LIMITS = new FrameLimits(LIMIT);

    /** A valid 10-byte message frame that precedes the invalid input. */
    private static final String GOOD_MESSAGE = "0000000000000002" + "2007";

    private final RecordingSink sink = new RecordingSink();

    @ParameterizedTest
    @CsvSource({
        "00000000000003e9, 1001",
        "0000000080000000, 2147483648",
        "00000000ffffffff, 4294967295",
        "0000000100000000, 4294967296",
        "7fffffffffffffff, 9223372036854775807",
        "8000000000000000, 9223372036854775808",
        "ffffffffffffffff, 18446744073709551615",
        "ffffffffffffffec, 18446744073709551596",
    })
    void shouldReportLengthAndLimitWhenMessageIsTooLarge(String length, String decimal) {
        for (boolean byteByByte : new boolean[] {false, true}) {
            assertThatThrownBy(() -> decode(new MessageDecoder(LIMITS), GOOD_MESSAGE + length, byteByByte))
                    .isInstanceOf(FrameTooLargeException.class)
                    .hasMessage("message of %s bytes at offset 10 exceeds the limit of 1000 bytes".formatted(decimal));
            assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), "0002" + length, byteByByte))
                    .isInstanceOf(FrameTooLargeException.class)
                    .hasMessage("message of %s bytes at offset 2 exceeds the limit of 1000 bytes".formatted(decimal));
        }
    }

    @Test
    void shouldAcceptMessageAtSizeLimit() {
        Message message = messageOf(LIMIT);
        FrameBuffer buffer = new FrameBuffer();
        new MessageEncoder().encode(message, buffer);
        decode(new MessageDecoder(LIMITS), hex(Wire.drain(buffer)), false);
        new MsgAppV2Encoder(1, 2, FrameLimits.DEFAULT).encode(message, buffer);
        decode(newMsgAppV2Decoder(), hex(Wire.drain(buffer)), false);

        assertThat(sink.messages()).containsExactly(message, message);
    }

    @ParameterizedTest
    @CsvSource({
        "000000000000007e, 126",
        "4000000000000000, 4611686018427387904",
        "8000000000000000, 9223372036854775808",
        "ffffffffffffffff, 18446744073709551615",
    })
    void shouldReportCountAndLimitWhenEntryCountIsTooLarge(String count, String decimal) {
        for (boolean byteByByte : new boolean[] {false, true}) {
            assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), "0001" + count, byteByByte))
                    .isInstanceOf(FrameTooLargeException.class)
                    .hasMessage("%s entries at offset 2 exceed the limit of 1000 bytes".formatted(decimal));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "00000000000003e1, 993",
        "7fffffffffffffff, 9223372036854775807",
        "ffffffffffffffff, 18446744073709551615"
    })
    void shouldReportLengthAndLimitWhenEntryIsTooLarge(String length, String decimal) {
        for (boolean byteByByte : new boolean[] {false, true}) {
            assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), "01" + "0000000000000001" + length, byteByByte))
                    .isInstanceOf(FrameTooLargeException.class)
                    .hasMessage(
                            "entry of %s bytes at offset 9 (plus 8 bytes earlier in the frame) exceeds"
                                    + " the limit of 1000 bytes",
                            decimal);
        }
    }

    @Test
    void shouldReportLengthAndLimitWhenTotalEntrySizeIsTooLarge() {
        String entry = "0000000000000190" + "22" + "8d03" + "00".repeat(397);
        assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), "01" + "0000000000000003" + entry.repeat(3), false))
                .isInstanceOf(FrameTooLargeException.class)
                .hasMessage(
                        "entry of 400 bytes at offset 825 (plus 824 bytes earlier in the frame) exceeds the limit of"
                                + " 1000 bytes");
    }

    /**
     * An AppEntries frame can be larger than the message that it encodes. The encoder must not emit a frame that the
     * decoder would reject as too large.
     */
    @Test
    void shouldUseMsgAppFrameWhenAppEntriesFrameExceedsLimit() {
        Message.Builder message =
                Message.newBuilder().setType(MessageType.MsgApp).setFrom(1).setTo(2);
        while (message.build().getSerializedSize() <= LIMIT - 4) {
            message.addEntries(Entry.newBuilder().setTerm(1));
        }
        FrameBuffer buffer = new FrameBuffer();
        new MsgAppV2Encoder(1, 2, FrameLimits.DEFAULT).encode(message.build(), buffer);
        ByteString tooLarge = Wire.drain(buffer);
        assertThat(tooLarge.byteAt(0)).isEqualTo((byte) MsgAppV2Frame.APP_ENTRIES);
        assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), hex(tooLarge), false))
                .isInstanceOf(FrameTooLargeException.class);

        buffer.clear();
        new MsgAppV2Encoder(1, 2, LIMITS).encode(message.build(), buffer);
        ByteString whole = Wire.drain(buffer);
        assertThat(whole.byteAt(0)).isEqualTo((byte) MsgAppV2Frame.MSG_APP);
        decode(newMsgAppV2Decoder(), hex(whole), false);

        assertThat(sink.messages().get(0).getEntriesList()).isEqualTo(message.getEntriesList());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 0x7F, 0x80, 0xFF})
    void shouldReportOffsetOfUnknownFrameType(int type) {
        String input = "0000" + HexFormat.of().toHexDigits((byte) type);
        for (boolean byteByByte : new boolean[] {false, true}) {
            assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), input, byteByByte))
                    .isInstanceOfSatisfying(
                            CorruptFrameException.class,
                            e -> assertThat(e.offset()).isEqualTo(2))
                    .hasMessage("corrupt frame at offset 2: unknown frame type %d", type);
        }
    }

    /** The version of protobuf-java decides whether the offset is that of the tag's start or its end. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReportOffsetWithinTagWhenTagIsUnterminated(boolean byteByByte) {
        String frame = "02" + "000000000000000c" + "1001" + "ff".repeat(10) + "00".repeat(20);
        long tagOffset = 1 + Long.BYTES + 2;

        assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), frame, byteByByte))
                .isInstanceOfSatisfying(
                        CorruptFrameException.class, e -> assertThat(e.offset()).isBetween(tagOffset, tagOffset + 10))
                .hasCauseInstanceOf(InvalidProtocolBufferException.class);
    }

    /** Each case is an invalid body and the offset at which the parser detects the error. */
    @ParameterizedTest
    @CsvSource({
        "00, 1, field number zero",
        "07, 1, wire type 7",
        "0e, 1, wire type 6",
        "0c, 1, unmatched end-group tag",
        "1001 0c 1001, 3, end-group tag between fields",
        "0b, 1, unterminated group",
        "10, 1, missing varint",
        "10 ff, 2, truncated varint",
        "62 05 00, 2, truncated bytes",
        "62 ff ff ff ff 07, 6, bytes of 2 GiB",
        "62 ff ff ff ff 0f, 6, bytes of negative length",
        "3a 02 10, 2, truncated entry",
        "3a 01 10, 3, truncated field in entry",
        "3a 03 22 05 00, 4, data overruns entry",
        "4a 04 12 02 0a 05, 6, ConfState overruns metadata",
        "72 80 80 80 80 08, 6, a response of negative length",
    })
    void shouldReportOffsetWhenBodyIsMalformed(String spaced, int at, String description) {
        String body = spaced.replace(" ", "");
        String length = HexFormat.of().toHexDigits((long) body.length() / 2);
        for (boolean byteByByte : new boolean[] {false, true}) {
            // The trailing bytes must not be parsed as part of the body.
            String frame = length + body + "00".repeat(20);
            long messageOffset = (long) GOOD_MESSAGE.length() / 2 + Long.BYTES + at;
            assertThatThrownBy(() -> decode(new MessageDecoder(LIMITS), GOOD_MESSAGE + frame, byteByByte))
                    .as(description)
                    .isInstanceOfSatisfying(
                            CorruptFrameException.class,
                            e -> assertThat(e.offset()).isEqualTo(messageOffset))
                    .hasMessageStartingWith("corrupt frame at offset " + messageOffset + ": ")
                    .hasCauseInstanceOf(InvalidProtocolBufferException.class);
            assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), "00" + "02" + frame, byteByByte))
                    .as(description)
                    .isInstanceOfSatisfying(
                            CorruptFrameException.class,
                            e -> assertThat(e.offset()).isEqualTo(2 + Long.BYTES + at));
        }
        assertThat(sink.messages()).allMatch(message -> message.getTerm() == 7);
    }

    @Test
    void shouldReportOffsetWhenSecondEntryIsCorrupt() {
        String good = "0000000000000002" + "1001";
        String bad = "0000000000000003" + "1001" + "10";
        for (boolean byteByByte : new boolean[] {false, true}) {
            assertThatThrownBy(() -> decode(newMsgAppV2Decoder(), "01" + "0000000000000002" + good + bad, byteByByte))
                    .isInstanceOfSatisfying(
                            CorruptFrameException.class,
                            e -> assertThat(e.offset()).isEqualTo(9 + 10 + 8 + 3));
        }
        assertThat(sink.frames()).isEmpty();
    }

    @Test
    void shouldRejectDeeplyNestedResponses() {
        Message message = Message.getDefaultInstance();
        for (int depth = 0; depth < 150; depth++) {
            message = Message.newBuilder().addResponses(message).build();
        }
        FrameBuffer buffer = new FrameBuffer();
        new MessageEncoder().encode(message, buffer);
        String frame = hex(Wire.drain(buffer));

        assertThatThrownBy(() -> decode(new MessageDecoder(LIMITS), frame, false))
                .isInstanceOf(CorruptFrameException.class)
                .hasMessageContaining("nesting");
    }

    private static MsgAppV2Decoder newMsgAppV2Decoder() {
        return new MsgAppV2Decoder(2, 1, LIMITS);
    }

    private static Message messageOf(int bytes) {
        Message message = Message.newBuilder()
                .setContext(ByteString.copyFrom(new byte[bytes - 3]))
                .build();
        assertThat(message.getSerializedSize()).isEqualTo(bytes);
        return message;
    }

    private void decode(FrameDecoder decoder, String hex, boolean byteByByte) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        if (byteByByte) {
            for (int i = 0; i < bytes.length; i++) {
                decoder.decode(ByteBuffer.wrap(bytes, i, 1), sink);
            }
        } else {
            decoder.decode(ByteBuffer.wrap(bytes), sink);
        }
    }

    private static String hex(ByteString bytes) {
        return HexFormat.of().formatHex(bytes.toByteArray());
    }

    /** The offset is not asserted because it varies between protobuf versions. */
    @Test
    void shouldRejectElevenByteVarint() {
        String frame = HexFormat.of().toHexDigits(12L) + "10" + "ff".repeat(10) + "01";

        assertThatThrownBy(() -> decode(new MessageDecoder(LIMITS), frame, false))
                .isInstanceOf(CorruptFrameException.class);
    }
}
