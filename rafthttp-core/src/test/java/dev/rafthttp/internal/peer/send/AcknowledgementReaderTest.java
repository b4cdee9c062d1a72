package dev.rafthttp.internal.peer.send;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class AcknowledgementReaderTest {
    private static final List<Long> NUMBERS = List.of(0L, 1L, 0x0102_0304_0506_0708L, 0xFFFF_FFFF_FFFF_FFFFL);

    private final List<Long> read = new ArrayList<>();
    private final AcknowledgementReader reader =
            new AcknowledgementReader(Extensions.NONE, ack -> read.add(ack.delivered()));

    @Test
    void shouldReadAllAcksWhenInputIsSplitAtAnyByte() {
        byte[] bytes = bytes();
        for (int split = 0; split <= bytes.length; split++) {
            read.clear();
            reader.read(ByteBuffer.wrap(bytes, 0, split));
            assertThat(read).as("before the split at %d", split).isEqualTo(NUMBERS.subList(0, split / Long.BYTES));
            reader.read(ByteBuffer.wrap(bytes, split, bytes.length - split));
            assertThat(read).as("after the split at %d", split).isEqualTo(NUMBERS);
        }
    }

    @Test
    void shouldReadAllAcksWhenFedByteByByte() {
        for (byte each : bytes()) {
            reader.read(ByteBuffer.wrap(new byte[] {each}));
        }

        assertThat(read).isEqualTo(NUMBERS);
    }

    @Test
    void shouldConsumeInputWhenAckIsIncomplete() {
        ByteBuffer in = ByteBuffer.wrap(bytes(), 0, 11);

        reader.read(in);

        assertThat(in.hasRemaining()).isFalse();
    }

    @Test
    void shouldReadThreeCountersWhenFullAcksAreNegotiated() {
        ByteBuffer bytes = ByteBuffer.allocate(6 * Long.BYTES);
        LongStream.of(1, 2, 3, 4, 5, -1).forEach(bytes::putLong);
        for (int split = 0; split <= bytes.capacity(); split++) {
            List<Acknowledgement> acks = new ArrayList<>();
            AcknowledgementReader full = new AcknowledgementReader(
                    new Extensions(true, false, false, false, Optional.empty(), Optional.empty()), acks::add);

            full.read(bytes.slice(0, split));
            assertThat(acks).hasSize(split / (3 * Long.BYTES));
            full.read(bytes.slice(split, bytes.capacity() - split));

            assertThat(acks).containsExactly(new Acknowledgement(1, 2, 3), new Acknowledgement(4, 5, -1));
        }
    }

    private static byte[] bytes() {
        ByteBuffer bytes = ByteBuffer.allocate(NUMBERS.size() * Long.BYTES);
        NUMBERS.forEach(bytes::putLong);
        return bytes.array();
    }

    @Test
    void shouldReadGroupListAndRejectOversizedList() {
        List<Acknowledgement> acks = new ArrayList<>();
        AcknowledgementReader groups = new AcknowledgementReader(
                new Extensions(true, false, true, false, Optional.empty(), Optional.empty()), acks::add);

        groups.read(ByteBuffer.allocate(44)
                .putLong(0, 5)
                .putInt(24, 2)
                .putLong(28, 7)
                .putLong(36, -1));
        groups.read(ByteBuffer.allocate(28).putLong(0, 6));

        assertThat(acks).containsExactly(new Acknowledgement(5, 0, 0, List.of(7L, -1L)), new Acknowledgement(6, 0, 0));
        assertThatThrownBy(() -> groups.read(ByteBuffer.allocate(28).putInt(24, 4097)))
                .hasMessageContaining("group count 4097 exceeds the limit of 4096");
    }
}
