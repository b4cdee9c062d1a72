package dev.rafthttp.cli.trace;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.json.Routed;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Gives any file to what reads traces. */
public class TraceReaderFuzzTest {
    /** A compressed byte may stand for a thousand. */
    private static final int ALLOCATED_PER_BYTE = 200_000;

    private static final TraceReader.Sink ALL = new TraceReader.Sink() {
        @Override
        public boolean message(long line, Instant time, Routed routed) {
            assertThat(line).isPositive();
            return true;
        }

        @Override
        public void gap(String what) {
            assertThat(what).isNotBlank();
        }
    };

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
            TraceReader.read(new ByteArrayInputStream(input), ALL);
        } catch (IOException e) {
            assertThat(e).hasMessageMatching("(?s).*(offset|line) \\d+.*");
        }
    }
}
