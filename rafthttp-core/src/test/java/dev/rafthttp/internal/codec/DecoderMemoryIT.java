package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.error.CorruptFrameException;
import dev.rafthttp.internal.memory.MessageSize;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Jvm;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that decoders allocate in proportion to the bytes received, not the declared length. */
class DecoderMemoryIT {
    /** Fixed limits, independent of the heap size. */
    private static final FrameLimits LIMITS = new FrameLimits(512 << 20);

    private static final int DECLARED = 500 << 20;
    private static final int FRAME_HEADER = Long.BYTES;

    /** Allowance for the initial 64 KiB body buffer and for allocations caused by class loading. */
    private static final long SLACK = 1 << 20;

    /** Length prefix of a 500 MiB frame. */
    private static final String BODY = HexFormat.of().toHexDigits((long) DECLARED);

    private static final String ENTRIES =
            HexFormat.of().toHexDigits(LIMITS.maxDecodedBytes() / MessageSize.ENTRY_BYTES);

    @Test
    void shouldNotPreallocateDeclaredMessageLength() {
        assertThat(allocatedBy(newMessageDecoder(), BODY + "2007")).isLessThan(SLACK);
    }

    @ParameterizedTest
    @ValueSource(strings = {"02", "01" + "0000000000000001"})
    void shouldNotPreallocateDeclaredMsgAppOrEntryLength(String before) {
        assertThat(allocatedBy(newMsgAppV2Decoder(), before + BODY + "1007")).isLessThan(SLACK);
    }

    @Test
    void shouldNotPreallocateDeclaredEntryCount() {
        String entry = "0000000000000002" + "1007";
        assertThat(allocatedBy(newMsgAppV2Decoder(), "01" + ENTRIES + entry.repeat(3)))
                .isLessThan(SLACK);
    }

    @ParameterizedTest
    @ValueSource(strings = {"22" + "ffffff7f", "22" + "80808001", "12" + "ffffffff07"})
    void shouldNotPreallocateWhenFieldLengthExceedsBody(String field) {
        String body = "0000000000000008" + field + "00".repeat(8 - field.length() / 2);
        FrameDecoder decoder = newMsgAppV2Decoder();
        long allocated = Allocation.of(() -> {
            try {
                decoder.decode(ByteBuffer.wrap(HexFormat.of().parseHex("02" + body)), new RecordingSink());
            } catch (CorruptFrameException e) {
                assertThat(e.offset()).isGreaterThan(8);
            }
        });
        assertThat(allocated).isLessThan(SLACK);
    }

    /** The buffer doubles as it grows, so the total allocation is at most four times the received size. */
    @Test
    void shouldAllocateProportionallyWhenLargeMessageArrivesInChunks() {
        int arrived = 16 << 20;
        ByteBuffer piece = ByteBuffer.allocate(4 << 10);
        FrameDecoder decoder = newMessageDecoder();
        decoder.decode(ByteBuffer.wrap(HexFormat.of().parseHex(BODY)), new RecordingSink());

        long allocated = Allocation.of(() -> {
            RecordingSink sink = new RecordingSink();
            for (int fed = 0; fed < arrived; fed += piece.capacity()) {
                decoder.decode(piece.clear(), sink);
            }
        });

        assertThat(allocated).isBetween((long) arrived, 4L * arrived + SLACK);
    }

    /**
     * If a body has the same size as the previous one, the decoder allocates a single array, and the decoded message
     * references that array without copying it.
     */
    @Test
    void shouldAllocateOnceWhenPreviousBodyHadSameSize() {
        ByteString data = ByteString.copyFrom(new byte[1 << 20]);
        Message message = Message.newBuilder().setContext(data).build();
        FrameBuffer buffer = new FrameBuffer();
        new MessageEncoder().encode(message, buffer);
        byte[] frame = Wire.drain(buffer).toByteArray();
        FrameDecoder decoder = newMessageDecoder();
        feedInPieces(decoder, frame);

        long allocated = Allocation.of(() -> feedInPieces(decoder, frame));

        assertThat(allocated).isBetween((long) data.size(), data.size() + SLACK / 2);
    }

    @Test
    void shouldRetainOnlyReceivedBytesWhenHeapIsSmall() throws Exception {
        // The 64 MiB heap must hold 100 partially received 500 MiB bodies while another stream delivers 6 MiB messages.
        String output = Jvm.main(List.of("-Xmx64m"), SmallHeap.class, List.of()).check();

        assertThat(output).contains("100 streams waiting, 50 messages of 6291456 bytes delivered");
    }

    private static long allocatedBy(FrameDecoder decoder, String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        RecordingSink sink = new RecordingSink();
        long allocated = Allocation.of(() -> {
            for (int i = 0; i < bytes.length; i++) {
                decoder.decode(ByteBuffer.wrap(bytes, i, 1), sink);
            }
        });
        assertThat(decoder.isAtFrameBoundary()).isFalse();
        assertThat(sink.frames()).isEmpty();
        return allocated;
    }

    private static void feedInPieces(FrameDecoder decoder, byte[] frame) {
        RecordingSink sink = new RecordingSink();
        int pieceBytes = 32 << 10;
        for (int start = 0; start < frame.length; start += pieceBytes) {
            decoder.decode(ByteBuffer.wrap(frame, start, Math.min(pieceBytes, frame.length - start)), sink);
        }
        assertThat(sink.frames()).hasSize(1);
    }

    private static MessageDecoder newMessageDecoder() {
        return new MessageDecoder(LIMITS);
    }

    private static MsgAppV2Decoder newMsgAppV2Decoder() {
        return new MsgAppV2Decoder(2, 1, LIMITS);
    }

    /** Runs in a JVM whose heap is only slightly larger than the received data. */
    static final class SmallHeap {
        private static final int STREAMS = 100;
        private static final int ARRIVED_BYTES = 100 << 10;
        private static final int MESSAGE_BYTES = 6 << 20;
        private static final int MESSAGES = 50;

        public static void main(String[] args) {
            List<FrameDecoder> waiting = new ArrayList<>();
            RecordingSink sink = new RecordingSink();
            for (int i = 0; i < STREAMS; i++) {
                FrameDecoder decoder = newMessageDecoder();
                ByteBuffer header =
                        ByteBuffer.allocate(FRAME_HEADER + ARRIVED_BYTES).putLong(0, DECLARED);
                decoder.decode(header, sink);
                waiting.add(decoder);
            }
            FrameDecoder decoder = newMessageDecoder();
            byte[] piece = new byte[32 << 10];
            int delivered = 0;
            for (int i = 0; i < MESSAGES; i++) {
                decoder.decode(ByteBuffer.allocate(FRAME_HEADER).putLong(0, MESSAGE_BYTES), sink);
                // The body is a single unknown field: a tag and a length, followed by zeros.
                decoder.decode(ByteBuffer.wrap(HexFormat.of().parseHex("7a" + "fbffff02")), sink);
                for (int left = MESSAGE_BYTES - 5; left > 0; left -= piece.length) {
                    decoder.decode(ByteBuffer.wrap(piece, 0, Math.min(piece.length, left)), sink);
                }
                delivered += sink.messages().size();
                sink.frames().clear();
            }
            System.out.printf(
                    "%d streams waiting, %d messages of %d bytes delivered%n",
                    waiting.size(), delivered, MESSAGE_BYTES);
        }
    }
}
