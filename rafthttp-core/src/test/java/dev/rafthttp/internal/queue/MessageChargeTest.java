package dev.rafthttp.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.RetainedSize;
import dev.rafthttp.internal.codec.BlockEncoder;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.GroupEncoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Seed;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a message retains little more than its charge, while it is queued and while a stream writes it. */
class MessageChargeTest {
    private static final int PAGE_BYTES = 64 << 10;

    /** Sizes around which a value stops fitting in a page, or is referenced instead of copied. */
    private static final int[] EDGES = {0, PAGE_BYTES / 4, PAGE_BYTES / 3, PAGE_BYTES / 2, PAGE_BYTES, 2 * PAGE_BYTES};

    private final MemoryBudget budget = MemoryBudget.unlimited();
    private long lastIndex;

    static LongStream seeds() {
        long first = Seed.or(1);
        return LongStream.range(first, first + 100);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldRetainLittleMoreThanCharge(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        FrameEncoder encoder =
                random.nextInt(3) == 0 ? new MessageEncoder() : new MsgAppV2Encoder(1, 2, FrameLimits.DEFAULT);
        GroupEncoder groups = new GroupEncoder(encoder, 4);
        boolean hasGroups = random.nextBoolean();
        boolean hasChecksums = random.nextBoolean();
        boolean compresses = random.nextInt(4) == 0;
        FrameBuffer frames = new FrameBuffer();

        try (BlockEncoder blocks = new BlockEncoder(
                hasChecksums, compresses ? Optional.of(new CountedDeflate()) : Optional.empty(), budget)) {
            // A message that continues the previous one has a compact frame.
            for (int write = 0; write < 2; write++) {
                List<QueuedMessage> batch = batch(random, hasGroups ? random.nextInt(1, 3) : Envelope.NO_GROUP);
                assertWithinCharge(batch, List.of(batch), 0);

                for (QueuedMessage each : batch) {
                    if (hasGroups) {
                        groups.encode(each.envelope().group(), each.envelope().message(), frames);
                    } else {
                        encoder.encode(each.envelope().message(), frames);
                    }
                }
                int pieces = 0;
                for (ByteBuffer piece = frames.next(); piece != null; piece = frames.next()) {
                    if (Integer.bitCount(++pieces) == 1) {
                        if (hasChecksums || compresses) {
                            blocks.encode(piece, compresses);
                        }
                        // The stream drops the messages once they are encoded, but its caller need not.
                        assertWithinCharge(batch, List.of(batch, frames, groups, blocks), 2 * PAGE_BYTES);
                        blocks.written();
                    }
                }
                assertThat(pieces).isPositive();
                frames.clear();
            }
        }
    }

    private void assertWithinCharge(List<QueuedMessage> batch, List<?> roots, int streamBytes) throws Exception {
        long charged = budget.usedBytes()
                + batch.stream().mapToLong(each -> each.bytes).sum();
        assertThat(RetainedSize.of(roots, budget))
                .as("bytes retained by %d messages with a charge of %d", batch.size(), charged)
                .isLessThanOrEqualTo(charged + charged / 10 + 1024L * batch.size() + streamBytes);
    }

    /** Returns the messages of one write: a single large one, or small ones up to the size of a write. */
    private List<QueuedMessage> batch(SplittableRandom random, long group) {
        int entryBytes = random.nextInt(4) == 0
                ? random.nextInt(3 * PAGE_BYTES)
                : Math.max(0, EDGES[random.nextInt(EDGES.length)] + random.nextInt(-40, 260));
        int maxEntries = random.nextInt(3) == 0 ? 3 : (2 << 20) / (entryBytes + 400);
        int entries = random.nextInt(maxEntries + 1);
        boolean inUnknownField = random.nextInt(5) == 0;
        List<QueuedMessage> batch = new ArrayList<>();
        for (long bytes = 0; bytes < FrameBuffer.WRITE_BYTES && batch.size() < 100; ) {
            Message message = append(entries, entryBytes, inUnknownField);
            batch.add(new QueuedMessage(new Envelope(new MemberId(2), group, message)));
            bytes += message.getSerializedSize();
        }
        return batch;
    }

    private Message append(int entries, int entryBytes, boolean inUnknownField) {
        Message.Builder message = Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(1)
                .setTo(2)
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(lastIndex);
        for (int i = 0; i < entries; i++) {
            Entry.Builder entry = Entry.newBuilder().setTerm(1).setIndex(++lastIndex);
            ByteString data = ByteString.copyFrom(new byte[entryBytes]);
            if (inUnknownField) {
                UnknownFieldSet.Field field = UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(data)
                        .build();
                entry.setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(77, field).build());
            } else {
                entry.setData(data);
            }
            message.addEntries(entry);
        }
        return message.build();
    }
}
