package dev.rafthttp.cli.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the trace parser. */
public class TraceReaderFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 200_000;

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, TraceReaderFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldParseInputOrReportErrorLocation(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        try {
            TraceReader.read(new ByteArrayInputStream(input), record -> {}, gap -> {});
        } catch (IOException e) {
            assertThat(e).hasMessageMatching("(?s).*(offset|line) \\d+.*");
        }
    }
}
