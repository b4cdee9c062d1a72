package dev.rafthttp.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostTest {
    private final Table table = new Table();

    @TempDir
    private Path directory;

    private int attempts;
    private int stealTicks;

    /** Returns the number of the attempt that is kept. Each attempt takes 100 ticks. */
    private int measure(Duration budget, int... stealPercents) throws Exception {
        Path stat = Files.writeString(directory.resolve("stat"), "cpu  0 0 0 0 0 0 0 0 0 0\n");
        return new Host(stat, budget, new PrintWriter(new StringWriter())).measure(table, "etcd", () -> {
            stealTicks += stealPercents[attempts];
            attempts++;
            Files.writeString(
                    stat, Lines.format("cpu  %1$d 0 0 0 0 0 0 %2$d %1$d 0\n", 100 * attempts - stealTicks, stealTicks));
            return attempts;
        });
    }

    @Test
    void shouldRepeatUntilMeasurementIsUndisturbed() throws Exception {
        assertThat(measure(Duration.ofDays(1), 6, 5, 0)).isEqualTo(2);
        assertThat(table.disturbance()).isEmpty();
    }

    @Test
    void shouldKeepLeastDisturbedAttemptAndWarnWhenRepeatsDoNotHelp() throws Exception {
        assertThat(measure(Duration.ofDays(1), 30, 10, 20, 0)).isEqualTo(2);
        assertThat(attempts).isEqualTo(3);
        assertThat(table.markdown("title", List.of())).contains("(up to 10.0 %) in 1 of these 1 measurements");
    }

    @Test
    void shouldStopRepeatingWhenBudgetIsSpent() throws Exception {
        assertThat(measure(Duration.ofNanos(1), 30, 20, 0)).isEqualTo(2);
        assertThat(table.disturbance()).isPresent();
    }
}
