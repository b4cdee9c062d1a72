package dev.rafthttp.system.microraft;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes more than a member's heap. {@code -Dheap.mib=5120} writes 5 GiB in each case. */
@Tag("stress")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ServiceHeapIT {
    private static final long BYTES = Long.getLong("heap.mib", 600) << 20;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @ParameterizedTest
    @CsvSource({"4096, 0", "65536, 0", "1048576, 0", "4096, 32", "65536, 32", "1048576, 32"})
    void shouldStayWithinSmallHeapWithAndWithoutOneFollower(int valueBytes, int groups) throws IOException {
        try (ServiceProcesses service = new ServiceProcesses(directory, groups)) {
            ServiceProcesses.IDS.forEach(service::start);
            service.lead(1);
            service.executeAtAll("write " + valueBytes + " " + (groups == 0 ? 8 : 0));

            service.awaitWrites(BYTES / 2 / valueBytes);
            service.kill(3);
            service.awaitWrites(BYTES / 2 / valueBytes);
            service.start(3);

            service.assertConverges();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 65536})
    void shouldCatchUpWithLargeStateWhileWritesContinue(int valueBytes) throws IOException {
        try (ServiceProcesses service = new ServiceProcesses(directory, 0)) {
            service.heap = "756m";
            ServiceProcesses.IDS.forEach(service::start);
            service.lead(1);
            service.kill(3);
            service.execute(1, "write 65536 1600");
            service.awaitWrites(4000);
            service.execute(1, "pause");
            service.execute(1, "write " + valueBytes + " " + (valueBytes == 100 ? 0 : 1600));
            service.awaitWrites(valueBytes == 100 ? 60_000 : 100);

            service.start(3);

            service.awaitCaughtUp();
            service.assertConverges();
        }
    }

    /** The state has 100 MB, in values of 1,000 bytes. */
    @ParameterizedTest
    @CsvSource({"1, 0", "1048576, 0", "200000000, 0", "1, 32"})
    void shouldCatchUpUnderWritesHoweverSnapshotIsCut(int chunkBytes, int groups) throws IOException {
        try (ServiceProcesses service = new ServiceProcesses(directory, groups)) {
            service.heap = chunkBytes > 1 << 20 ? "1500m" : "800m";
            service.chunkBytes = chunkBytes;
            ServiceProcesses.IDS.forEach(service::start);
            service.lead(1);
            service.kill(3);
            service.execute(1, "write 1000 100000");
            service.awaitWrites(210_000);

            service.start(3);

            service.awaitCaughtUp();
            service.assertConverges();
        }
    }
}
