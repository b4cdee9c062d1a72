package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.LogLines;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LogWriterTest {
    private static final int LINE_BYTES = 1024;

    private final CompletableFuture<Void> read = new CompletableFuture<>();
    private final List<Integer> written = new CopyOnWriteArrayList<>();
    private final AtomicInteger dropped = new AtomicInteger();
    private final LogWriter writer = LogWriter.start(
            line -> {
                read.join();
                written.add(ByteBuffer.wrap(line).getInt());
            },
            dropped::incrementAndGet);

    @Test
    void shouldDropAndCountLinesInsteadOfWaitingWhenNobodyReads() {
        int fitting = LogWriter.MAX_BYTES / LINE_BYTES;
        try (LogLines log = LogLines.of(LogWriter.class)) {
            IntStream.range(0, fitting + 7)
                    .forEach(number -> writer.add(
                            ByteBuffer.allocate(LINE_BYTES).putInt(number).array()));
            writer.flush(Duration.ofMillis(1));
            assertThat(dropped).hasValue(7);

            read.complete(null);
            writer.flush(Duration.ofMinutes(1));

            assertThat(written).isEqualTo(IntStream.range(0, fitting).boxed().toList());
            assertThat(log.texts()).singleElement().asString().startsWith("dropped 7 lines");
        }
    }
}
