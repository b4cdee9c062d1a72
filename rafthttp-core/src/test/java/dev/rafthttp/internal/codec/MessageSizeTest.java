package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rafthttp.fixture.RandomMessages;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MessageSizeTest {
    static final int COUNT = 20_000;

    static ByteString repeated(String hex) {
        byte[] one = HexFormat.of().parseHex(hex);
        ByteString.Output all = ByteString.newOutput();
        for (int i = 0; i < COUNT; i++) {
            all.write(one, 0, one.length);
        }
        return all.toByteString();
    }

    static ByteString field(int number, ByteString content) throws IOException {
        ByteString.Output all = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(all);
        out.writeBytes(number, content);
        out.flush();
        return all.toByteString();
    }

    @Test
    void shouldEstimateAboutTwiceEncodedSizeForTypicalEntries() {
        Message.Builder app = Message.newBuilder();
        for (int i = 0; i < 64; i++) {
            app.addEntries(
                    Entry.newBuilder().setTerm(7).setIndex(1_000_000 + i).setData(ByteString.copyFrom(new byte[128])));
        }
        ByteString encoded = app.build().toByteString();

        assertThat(MessageSize.heapBytesToParse(Message.getDescriptor(), encoded, 0, Long.MAX_VALUE))
                .isLessThan(2L * encoded.size() + 200);
        assertThat(MessageSize.of(app.build())).isEqualTo(encoded.size());
    }

    @Test
    void shouldUseHalfOfDecodedSizeWhenItFarExceedsEncodedSize() throws IOException {
        Message message = Message.parseFrom(repeated("3a00"));

        assertThat(MessageSize.of(message)).isBetween(COUNT * 30, COUNT * 70);
        assertThat(MessageSize.of(Message.parseFrom(repeated("a00601")))).isBetween(COUNT * 5, COUNT * 20);
    }

    @Test
    void shouldUseEncodedLengthWhenEntryHasLargeUnknownField() throws IOException {
        int raftRsContext = 6;
        Message message = Message.parseFrom(field(7, field(raftRsContext, ByteString.copyFrom(new byte[1_300_000]))));

        assertThat(MessageSize.of(message)).isEqualTo(message.getSerializedSize());
    }

    @Test
    void shouldNotEstimateLargerSizeOnReceiverThanOnSender() {
        long seed = Seed.or(17);
        RandomMessages messages = new RandomMessages(seed);
        for (int i = 0; i < 5_000; i++) {
            Message message = messages.next();

            assertThat(MessageSize.heapBytesToParse(Message.getDescriptor(), message.toByteString(), 0, Long.MAX_VALUE))
                    .as(Seed.howToRepeat(seed))
                    .isLessThanOrEqualTo(MessageSize.heapBytes(message));
        }
    }

    @Test
    void shouldStopEstimatingWhenLimitIsExceeded() {
        ByteString encoded = repeated("3a00");

        assertThatThrownBy(() -> MessageSize.heapBytesToParse(Message.getDescriptor(), encoded, 0, 100_000))
                .isInstanceOf(FrameTooLargeException.class)
                .hasMessageMatching("decoded message would exceed the limit of 100000 bytes"
                        + " \\(estimated size: 1000\\d\\d bytes after reading \\d{3,4} encoded bytes\\)");
    }

    @Test
    void shouldNotThrowWhenInputIsMalformed() {
        long seed = Seed.or(16);
        Random random = new Random(seed);
        RandomMessages messages = new RandomMessages(seed);
        for (int i = 0; i < 2_000; i++) {
            byte[] bytes = messages.next().toByteArray();
            for (int change = random.nextInt(3); bytes.length > 0 && change >= 0; change--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            }
            ByteString corrupted = ByteString.copyFrom(bytes, 0, random.nextInt(bytes.length + 1));

            long estimate = MessageSize.heapBytesToParse(Message.getDescriptor(), corrupted, 0, Long.MAX_VALUE);

            assertThat(estimate).as(Seed.howToRepeat(seed)).isGreaterThanOrEqualTo(corrupted.size());
            assertAllRead(corrupted, estimate);
        }
    }

    /**
     * Asserts that the estimator reads a valid message to the end, by appending an entry and verifying that the
     * estimate includes it.
     */
    private static void assertAllRead(ByteString bytes, long estimate) {
        try {
            Message.parseFrom(bytes);
        } catch (InvalidProtocolBufferException corrupt) {
            return;
        }
        ByteString more = bytes.concat(ByteString.copyFrom(new byte[] {0x3a, 0}));
        assertThat(MessageSize.heapBytesToParse(Message.getDescriptor(), more, 0, Long.MAX_VALUE))
                .isEqualTo(estimate + 2 + MessageSize.ENTRY_BYTES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"message", "msgappv2 message", "msgappv2 entry"})
    void shouldNotRetainFrameWhenLargeFieldIsOverwritten(String kind) throws IOException {
        boolean isEntry = kind.endsWith("entry");
        int number = isEntry ? Entry.DATA_FIELD_NUMBER : Message.CONTEXT_FIELD_NUMBER;
        ByteString last = ByteString.copyFromUtf8("x");
        ByteString body = field(number, ByteString.copyFrom(new byte[100_000])).concat(field(number, last));
        ByteBuffer frame = ByteBuffer.allocate(body.size() + 32);
        if (isEntry) {
            frame.put((byte) 1).putLong(1);
        } else if (!kind.equals("message")) {
            frame.put((byte) 2);
        }
        frame.putLong(body.size()).put(body.toByteArray());
        if (isEntry) {
            frame.putLong(0);
        }
        FrameDecoder decoder = kind.equals("message")
                ? new MessageDecoder(FrameLimits.DEFAULT)
                : new MsgAppV2Decoder(1, 2, FrameLimits.DEFAULT);
        RecordingSink sink = new RecordingSink();

        decoder.decode(frame.flip(), sink);

        Message message = sink.messages().get(0);
        ByteString kept = isEntry ? message.getEntries(0).getData() : message.getContext();
        assertThat(kept).isEqualTo(last);
        // The buffer's capacity reveals the size of the backing array.
        assertThat(kept.asReadOnlyByteBuffer().capacity()).isLessThan(100);
    }
}
