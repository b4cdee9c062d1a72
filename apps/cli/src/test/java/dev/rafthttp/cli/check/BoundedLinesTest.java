package dev.rafthttp.cli.check;

import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BoundedLinesTest {
    @ParameterizedTest
    @ValueSource(strings = {"x", "["})
    void shouldReportLineNumberWhenLineExceedsLimit(String filler) {
        byte[] lines = ((filler + "\n").repeat(500) + filler.repeat(500)).getBytes(StandardCharsets.UTF_8);

        assertThatIOException()
                .isThrownBy(() -> new BoundedLines(new ByteArrayInputStream(lines), 1000).readAllBytes())
                .withMessageStartingWith(
                        "line 501 is too large: parsing it would exceed the memory limit of 1000 bytes");
    }
}
