package dev.rafthttp.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.bench.measure.Usage.Reading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class UsageTest {
    @TempDir
    private Path threads;

    private void thread(String id, long voluntary, long nonvoluntary) throws IOException {
        Path directory = Files.createDirectories(threads.resolve(id));
        Files.writeString(
                directory.resolve("status"),
                "Name:\tjava\nThreads:\t9\nvoluntary_ctxt_switches:\t" + voluntary + "\nnonvoluntary_ctxt_switches:\t"
                        + nonvoluntary + "\n");
    }

    private Usage usage() {
        return new Usage(ProcessHandle.current(), threads);
    }

    @Test
    void shouldSumContextSwitchesAcrossThreads() throws IOException {
        thread("10", 100, 1);
        thread("11", 20, 2);

        assertThat(usage().read().switches()).isEqualTo(123);
    }

    @Test
    void shouldRetainContextSwitchesOfExitedThread() throws IOException {
        thread("10", 100, 0);
        thread("11", 20, 2);
        Usage usage = usage();
        Reading before = usage.read();
        Files.delete(threads.resolve("11/status"));
        Files.delete(threads.resolve("11"));
        thread("10", 130, 5);
        thread("12", 7, 0);

        assertThat(usage.read().minus(before).switches()).isEqualTo(42);
    }

    @Test
    void shouldSkipThreadWithoutStatusFile() throws IOException {
        thread("10", 100, 0);
        Files.createDirectories(threads.resolve("11"));

        assertThat(usage().read().switches()).isEqualTo(100);
    }

    @Test
    void shouldReportPathWhenThreadsCannotBeListed() {
        Path nowhere = threads.resolve("nowhere");

        assertThatThrownBy(() -> new Usage(ProcessHandle.current(), nowhere).read())
                .hasMessageContaining(nowhere.toString());
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldCountContextSwitchWhenThreadBlocks() throws InterruptedException {
        Usage usage = new Usage(ProcessHandle.current());
        Reading before = usage.read();
        Thread waiting = new Thread(() -> {});
        waiting.start();
        waiting.join();

        Reading used = usage.read().minus(before);

        assertThat(used.switches()).isPositive();
        assertThat(used.cpuNanos()).isNotNegative();
    }

    @Test
    void shouldFormatUsagePerMessage() {
        Reading ours = new Reading(150_000_000, 6_000);
        Reading sidecars = new Reading(450_000_000, 3_000);

        String line = "sidecar paced p50=1.0us p99=2.0us  " + Lines.usage(ours.plus(sidecars), 2_000) + "  sidecars "
                + Lines.usage(sidecars, 2_000);

        assertThat(Metric.CPU.in(List.of(line))).isEqualTo(300);
        assertThat(Metric.SWITCHES.in(List.of(line))).isEqualTo(4.5);
    }
}
