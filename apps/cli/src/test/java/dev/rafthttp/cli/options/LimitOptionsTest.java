package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.admin.config.Limits;
import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LimitOptionsTest {
    private static final long HEAP = 256L << 20;

    private final LimitOptions options = new LimitOptions();
    private final ValidationErrors errors = new ValidationErrors();

    @Test
    void shouldTakeSharesOfTheHeapWhenNoneIsGiven() {
        assertThat(options.check(HEAP, errors)).isEqualTo(HeapLimits.of(HEAP));
        assertThat(errors.isEmpty()).isTrue();
    }

    @Test
    void shouldTakeEachLimitAlone() {
        options.message = "1MiB";
        options.post = "512KiB";
        options.queue = "65536";
        options.receive = "128MiB";

        assertThat(options.check(HEAP, errors)).isEqualTo(new HeapLimits(1 << 20, 512 << 10, 65_536, 128L << 20));
        assertThat(errors.isEmpty()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1024, 1024", "1KiB, 1024", " 2MiB , 2097152", "268435456, 268435456", "256MiB, 268435456"})
    void shouldReadBytesAndUnits(String text, int bytes) {
        options.queue = text;

        assertThat(options.check(HEAP, errors).queueBytes()).isEqualTo(bytes);
        assertThat(errors.isEmpty()).isTrue();
    }

    @Test
    void shouldRefuseAMessageThatCouldNeverBeReceived() {
        options.message = "33MiB";
        options.post = "17MiB";

        options.check(HEAP, errors);

        assertThatThrownBy(errors::throwIfAny)
                .hasMessageContaining("--max-message-bytes \"34603008\": expected at most 33554432 bytes, a half of"
                        + " --max-receive-bytes, which is 67108864")
                .hasMessageContaining("--max-post-bytes \"17825792\": expected at most 16777216 bytes, a quarter of");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "0",
                "1023",
                "-1",
                "1.5MiB",
                "1MB",
                "1 MiB",
                "257MiB",
                "999999999GiB",
                "999999999999",
                "9999999999999"
            })
    void shouldSayWhatIsWrongWithASize(String text) {
        options.receive = text;

        options.check(HEAP, errors);

        assertThatThrownBy(errors::throwIfAny)
                .isInstanceOf(ValidationException.class)
                .hasMessageContaining("--max-receive-bytes \"" + text + "\"")
                .hasMessageContaining("from 1024 to 268435456 bytes, which the heap has");
    }

    @Test
    void shouldTakeTheLimitsOfAccess() {
        options.connections = "64";
        options.memberConnections = "8";
        options.headerTimeout = "500ms";
        options.bodyRate = "0";
        options.slowDelay = "100ms";
        options.requestRate = "50";
        options.nodeReaders = "3";

        Limits limits = options.check(errors);

        assertThat(limits.access()).isEqualTo(new AccessLimits(64, 8, Duration.ofMillis(500), 0, 50));
        assertThat(limits)
                .isEqualTo(new Limits(
                        HeapLimits.OF_JVM,
                        limits.access(),
                        Duration.ofMillis(100),
                        Limits.OF_JVM.apiConnections(),
                        3,
                        256,
                        Long.MAX_VALUE,
                        0,
                        Map.of(),
                        Limits.OF_JVM.encoding()));
        assertThat(errors.isEmpty()).isTrue();
    }

    @Test
    void shouldTakeTheLimitsOfSnapshots() {
        options.snapshotRate = "50MiB";

        assertThat(options.check(errors))
                .returns(50L << 20, Limits::snapshotRate);
        options.snapshotRate = "0";
        assertThat(options.check(errors).snapshotRate()).isZero();
        assertThat(errors.isEmpty()).isTrue();
    }

    @Test
    void shouldSayWhatIsWrongWithTheLimitsOfSnapshots() {
        options.snapshotRate = "31KiB";

        options.check(errors);

        assertThatThrownBy(errors::throwIfAny)
                .hasMessageContaining("--snapshot-rate \"31KiB\": expected bytes per second");
    }

    @Test
    void shouldSayWhatIsWrongWithTheLimitsOfAccess() {
        options.connections = "15";
        options.headerTimeout = "10";
        options.bodyRate = "-1";
        options.requestRate = "x";

        options.check(errors);

        assertThatThrownBy(errors::throwIfAny)
                .hasMessageContaining("--max-connections \"15\": expected a number from 16 to 1048576")
                .hasMessageContaining("--request-header-timeout \"10\": expected a number with a unit, ms, s or m")
                .hasMessageContaining("--min-body-rate \"-1\": expected a number from 0 to 1073741824")
                .hasMessageContaining("--max-request-rate \"x\": expected a number from 0 to 1000000");
    }
}
