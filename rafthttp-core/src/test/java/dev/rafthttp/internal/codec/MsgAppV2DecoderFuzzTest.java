package dev.rafthttp.internal.codec;

import dev.rafthttp.fixture.GoldenStream;
import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the msgappv2 stream decoder. */
public class MsgAppV2DecoderFuzzTest {
    private static final FuzzedStream STREAM = new FuzzedStream(
            (limits) -> new MsgAppV2Decoder(GoldenStream.READER, GoldenStream.WRITER, limits),
            () -> new MsgAppV2Encoder(GoldenStream.WRITER, GoldenStream.READER, FrameLimits.DEFAULT));

    /** Jazzer entry point, run by {@code .ci/fuzz}. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, FuzzedStream.ALLOCATED_PER_BYTE, STREAM::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldSatisfyInvariantsForCorpusInput(byte[] input) {
        fuzzerTestOneInput(input);
    }
}
