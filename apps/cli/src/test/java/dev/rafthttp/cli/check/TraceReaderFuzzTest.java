package dev.rafthttp.cli.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Gives any file to what reads traces. */
public class TraceReaderFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 200_000;

    /** Jazzer's entry. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, TraceReaderFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldReadOrNameThePlaceWhateverTheFileHas(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        try {
            TraceReader.read(new ByteArrayInputStream(input), (time, routed) -> {}, gap -> {});
        } catch (IOException e) {
            assertThat(e).hasMessageMatching("(?s).*(offset|line) \\d+.*");
        }
    }
}
