package dev.rafthttp.internal.codec;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the message stream decoder. */
public class MessageDecoderFuzzTest {
    private static final FuzzedStream STREAM = new FuzzedStream(MessageDecoder::new, MessageEncoder::new);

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
