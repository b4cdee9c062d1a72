package dev.rafthttp.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that, in steady state, the encoder allocates nothing and the decoder allocates only the decoded messages.
 */
class CodecAllocationIT {
    private static final long LEADER = 0x8e9e05c52164694dL;
    private static final long FOLLOWER = 3;
    private static final int ENTRIES = 20_000;
    private static final int DATA_BYTES = 128;

    /** Size of one socket read. */
    private static final int INPUT_BYTES = 32 << 10;

    /**
     * The maximum number of warm-up runs. Some allocations disappear only after JIT compilation, which can take a while
     * on a busy machine.
     */
    private static final int WARM_UPS = 200;

    private static final FrameSink IGNORE = new FrameSink() {
        @Override
        public boolean message(Message message, int encodedBytes) {
            return true;
        }

        @Override
        public void linkHeartbeat() {}
    };

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 1000000", "64, 1", "64, 1000000"})
    void shouldAllocateNothingWhenEncodingAppEntries(int entries, int frames) {
        List<Message> messages = replication(entries);
        FrameBuffer buffer = new FrameBuffer();
        encode(messages, new MsgAppV2Encoder(LEADER, FOLLOWER, FrameLimits.DEFAULT), frames, buffer);

        long allocated = Allocation.of(
                () -> encode(messages, new MsgAppV2Encoder(LEADER, FOLLOWER, FrameLimits.DEFAULT), frames, buffer));

        assertNegligible(allocated);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1_000_000})
    void shouldCopyNothingWhenEncodingMessages(int frames) {
        List<Message> messages = replication(1);
        FrameBuffer buffer = new FrameBuffer();
        encode(messages, new MessageEncoder(), frames, buffer);

        long allocated = Allocation.of(() -> encode(messages, new MessageEncoder(), frames, buffer));

        // Subtract the unknown-field iterators that protobuf-java 3.25 allocates for each message and entry, even when
        // there are no unknown fields.
        assertNegligible(allocated - 64L * messages.size());
    }

    /** Asserts that nothing was allocated per message or per batch. One additional buffer array is tolerated. */
    private static void assertNegligible(long allocated) {
        assertThat(allocated).isLessThan(2L * FrameBuffer.ARRAY_BYTES);
    }

    /** Compares the decoder's allocations with those needed to build the same messages using reused builders. */
    @ParameterizedTest
    @ValueSource(ints = {1, 64})
    void shouldAllocateOnlyMessagesWhenDecodingAppEntries(int entries) {
        List<Message> messages = replication(entries);
        FrameBuffer buffer = new FrameBuffer();
        MsgAppV2Encoder encoder = new MsgAppV2Encoder(LEADER, FOLLOWER, FrameLimits.DEFAULT);
        messages.forEach(message -> encoder.encode(message, buffer));
        byte[] stream = Wire.drain(buffer).toByteArray();
        ByteBuffer input = ByteBuffer.wrap(stream);
        long baseline = Allocation.of(() -> messages.forEach(new Rebuilder()::rebuild));

        MsgAppV2Decoder decoder = new MsgAppV2Decoder(FOLLOWER, LEADER, FrameLimits.DEFAULT);
        Runnable decoding = () -> {
            for (int start = 0; start < stream.length; start += INPUT_BYTES) {
                decoder.decode(
                        input.limit(Math.min(stream.length, start + INPUT_BYTES))
                                .position(start),
                        IGNORE);
            }
        };
        // When an entry spans two reads, the decoder allocates an extra protobuf stream and array for it.
        long reads = stream.length / INPUT_BYTES + 1L;
        long limit = baseline + reads * 512;
        long allocated = Allocation.of(decoding);
        for (int attempt = 0; allocated >= limit && attempt < WARM_UPS; attempt++) {
            allocated = Allocation.of(decoding);
        }

        assertThat(allocated).isGreaterThan(baseline / 2).isLessThan(limit);
    }

    private static void encode(List<Message> messages, FrameEncoder encoder, int frames, FrameBuffer buffer) {
        int inBatch = 0;
        for (Message message : messages) {
            encoder.encode(message, buffer);
            if (++inBatch == frames || buffer.size() >= FrameBuffer.WRITE_BYTES) {
                drain(buffer);
                inBatch = 0;
            }
        }
        drain(buffer);
    }

    private static void drain(FrameBuffer buffer) {
        for (ByteBuffer piece = buffer.next(); piece != null; piece = buffer.next()) {
            piece.position(piece.limit());
        }
        buffer.clear();
    }

    private static List<Message> replication(int entries) {
        ByteString data = ByteString.copyFrom(new byte[DATA_BYTES]);
        List<Message> messages = new ArrayList<>();
        long index = 1;
        for (int i = 0; i < ENTRIES / entries; i++) {
            Message.Builder message = Message.newBuilder()
                    .setType(MessageType.MsgApp)
                    .setFrom(LEADER)
                    .setTo(FOLLOWER)
                    .setTerm(7)
                    .setLogTerm(7)
                    .setIndex(index)
                    .setCommit(index);
            for (int j = 0; j < entries; j++) {
                message.addEntries(Entry.newBuilder()
                        .setType(EntryType.EntryNormal)
                        .setTerm(7)
                        .setIndex(++index)
                        .setData(data));
            }
            messages.add(message.build());
        }
        return messages;
    }

    /** Copies a message with the minimum possible allocation. */
    private static final class Rebuilder {
        private final Message.Builder message = Message.newBuilder();
        private final Entry.Builder entry = Entry.newBuilder();
        private final List<Entry> entries = new ArrayList<>();
        private final byte[] data = new byte[DATA_BYTES];

        Message rebuild(Message original) {
            for (int i = 0; i < original.getEntriesCount(); i++) {
                Entry each = original.getEntries(i);
                entries.add(entry.clear()
                        .setType(each.getType())
                        .setTerm(each.getTerm())
                        .setIndex(each.getIndex())
                        .setData(ByteString.copyFrom(data))
                        .build());
            }
            Message rebuilt = message.clear()
                    .setType(original.getType())
                    .setFrom(original.getFrom())
                    .setTo(original.getTo())
                    .setTerm(original.getTerm())
                    .setLogTerm(original.getLogTerm())
                    .setIndex(original.getIndex())
                    .addAllEntries(entries)
                    .setCommit(original.getCommit())
                    .build();
            entries.clear();
            return rebuilt;
        }
    }
}
