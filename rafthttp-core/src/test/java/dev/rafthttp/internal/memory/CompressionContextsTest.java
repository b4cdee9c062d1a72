package dev.rafthttp.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.spi.Compression;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompressionContextsTest {
    @Test
    void shouldLimitNumberOfOpenContexts() {
        CompressionContexts contexts = new MemoryBudget(32 << 20).compressionContexts();
        Compression compression = contexts.counted(new CountedDeflate());
        List<Compression.Compressor> open = new ArrayList<>();
        while (contexts.isAvailable()) {
            open.add(compression.newCompressor());
        }

        assertThat(open).hasSize(16);
        open.forEach(Compression.Compressor::close);
        assertThat(contexts.isAvailable()).isTrue();
    }
}
