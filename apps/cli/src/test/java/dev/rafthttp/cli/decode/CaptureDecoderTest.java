package dev.rafthttp.cli.decode;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.StreamType;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Decodes captures larger than the heap, which the build limits to 1 GiB. */
class CaptureDecoderTest {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    private final Counter counter = new Counter();

    @Test
    void shouldDecodeStreamLargerThanHeap() {
        byte[] frame = frame(Message.newBuilder()
                .setType(MessageType.MsgApp)
                .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[1 << 20])))
                .build());
        long frames = HEAP_BYTES / frame.length + 2;

        decode(CaptureDecoder.ofStream(StreamType.MESSAGE, 0, 0, List.of(), Optional.empty(), counter), frame, frames);

        assertThat(counter.messages).isEqualTo(frames);
        assertThat(counter.messageBytes).isEqualTo(frames * frame.length);
    }

    @Test
    void shouldCountSnapshotDataLargerThanHeap() {
        byte[] header = frame(Message.newBuilder().setType(MessageType.MsgSnap).build());
        byte[] piece = Arrays.copyOf(header, 1 << 20);
        long pieces = HEAP_BYTES / piece.length + 2;

        decode(CaptureDecoder.ofSnapshot(counter), piece, pieces);

        assertThat(counter.messages).isEqualTo(1);
        assertThat(counter.dataBytes).isEqualTo(pieces * piece.length - header.length);
    }

    private static void decode(CaptureDecoder decoder, byte[] piece, long times) {
        try (decoder) {
            for (long i = 0; i < times; i++) {
                decoder.decode(ByteBuffer.wrap(piece));
            }
            decoder.end();
        }
    }

    private static byte[] frame(Message message) {
        int size = message.getSerializedSize();
        return ByteBuffer.allocate(Long.BYTES + size)
                .putLong(size)
                .put(message.toByteArray())
                .array();
    }

    /** Counts decoded messages and bytes. */
    private static final class Counter implements CaptureDecoder.Listener {
        private long messages;
        private long messageBytes;
        private long dataBytes;

        @Override
        public void message(long offset, long bytes, long group, Message message) {
            messages++;
            messageBytes += bytes;
        }

        @Override
        public void linkHeartbeat(long offset, long bytes) {
            throw new AssertionError("unexpected link heartbeat at offset " + offset);
        }

        @Override
        public void snapshotData(long offset, long bytes) {
            dataBytes = bytes;
        }
    }
}
