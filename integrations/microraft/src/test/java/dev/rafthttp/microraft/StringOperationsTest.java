package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.testkit.Seed;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StringOperationsTest {
    private final OperationCodec codec = OperationCodec.strings();

    @Test
    void shouldPreserveEveryStringWhenSurrogatesAreUnpaired() throws IOException {
        String alphabet = "a\0\u00ff\ufeff\ufffd\uffff\ud83d\ude00";
        long seed = Seed.or(1);
        Random random = new Random(seed);
        for (int i = 0; i < 5000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(6), 0, alphabet.length()).forEach(at -> text.append(alphabet.charAt(at)));
            String written = text.toString();

            assertThat(codec.read(codec.write(written)))
                    .as(Seed.howToRepeat(seed))
                    .isEqualTo(written);
            assertThat(codec.readChunk(codec.writeChunk(written))).isEqualTo(written);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "plain", "\u00ff", "whole \ud83d\ude00"})
    void shouldUseUtf8WhenStringIsWellFormed(String text) throws IOException {
        assertThat(codec.write(text)).isEqualTo(ByteString.copyFromUtf8(text));
        assertThat(codec.read(ByteString.copyFromUtf8(text))).isEqualTo(text);
    }
}
