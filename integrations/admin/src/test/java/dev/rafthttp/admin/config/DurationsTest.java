package dev.rafthttp.admin.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationsTest {
    /** Includes cases from Go's {@code TestParseDuration}. */
    @ParameterizedTest
    @CsvSource({
        "0, PT0S",
        "0s, PT0S",
        "+5s, PT5S",
        "1.5s, PT1.5S",
        "5.s, PT5S",
        ".5s, PT0.5S",
        "1.004s, PT1.004S",
        "10ns, PT0.00000001S",
        "500us, PT0.0005S",
        "12\u00b5s, PT0.000012S",
        "12\u03bcs, PT0.000012S",
        "1m30s, PT1M30S",
        "10.5s4m, PT4M10.5S",
        "1h2m3s4ms5us6ns, PT1H2M3.004005006S",
        "0.3333333333333333333h, PT19M59.999999999S"
    })
    void shouldParseGoDurationSyntax(String text, Duration expected) {
        assertThat(Durations.parse(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "3", "s", ".", ".s", "1d", "1m30", "1 s", "1e3s", "-1s", "1..5s", "3000000h"})
    void shouldRejectInvalidDuration(String text) {
        assertThatThrownBy(() -> Durations.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageMatching("expected a duration .*|duration exceeds .*");
    }
}
