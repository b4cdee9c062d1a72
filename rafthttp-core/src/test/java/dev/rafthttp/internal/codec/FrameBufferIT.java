package dev.rafthttp.internal.codec;

import static dev.rafthttp.internal.codec.FrameBufferTest.data;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.raftpb.Entry;
import org.junit.jupiter.api.Test;

/** Measures the allocations of a frame buffer. */
class FrameBufferIT {
    private final FrameBuffer buffer = new FrameBuffer();

    @Test
    void shouldAllocateLittleMemoryPerLargeEntry() {
        Entry entry = Entry.newBuilder().setData(data(1 << 20)).build();
        int size = entry.getSerializedSize();
        Runnable batch = () -> {
            for (int i = 0; i < 1_000; i++) {
                buffer.putEntry(entry, size);
                writeAll();
            }
        };
        batch.run();

        assertThat(Allocation.of(batch)).as("bytes allocated for 1000 entries").isLessThan(1_000 * 100);
    }

    @Test
    void shouldReuseArraysAcrossLargeBatches() {
        Entry medium = Entry.newBuilder().setData(data(4_096)).build();
        int size = medium.getSerializedSize();
        Runnable batch = () -> {
            for (int i = 0; i < 64; i++) {
                buffer.putEntry(medium, size);
            }
            writeAll();
        };
        batch.run();
        batch.run();

        assertThat(Allocation.of(batch)).isLessThan(FrameBuffer.ARRAY_BYTES / 8);
    }

    private void writeAll() {
        while (buffer.next() != null) {
            // Discard the buffer, as if it had been written.
        }
        buffer.clear();
    }
}
