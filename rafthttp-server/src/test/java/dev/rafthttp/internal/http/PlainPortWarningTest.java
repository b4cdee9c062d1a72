package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.LogLines;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlainPortWarningTest {
    @ParameterizedTest
    @CsvSource({
        "http://0.0.0.0:1, 1",
        "http://[::]:1, 1",
        "http://192.0.2.1:1, 1",
        "https://0.0.0.0:1, 0",
        "http://127.0.1.1:1, 0",
        "http://[::1]:1, 0",
        "http://localhost:1, 0"
    })
    void shouldWarnOnceWhenPlainPortIsNotOnLoopback(URI url, int warnings) {
        try (LogLines log = LogLines.of(PlainPortWarning.class)) {
            PlainPortWarning warning = new PlainPortWarning();

            warning.check(List.of(URI.create("http://127.0.0.1:2"), url));
            warning.check(List.of(url));

            assertThat(log.warnings()).hasSize(warnings).allMatch(line -> line.contains(url + " has no TLS"));
        }
    }
}
