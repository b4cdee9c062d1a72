package dev.rafthttp.admin.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Gives any content to what reads the file of {@code --faults-script}. */
public class FaultScriptFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 20_000;

    /** Jazzer's entry. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, FaultScriptFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldReadOrSayWhatIsWrongWhateverTheFileHolds(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        Reader reader = new InputStreamReader(new ByteArrayInputStream(input), StandardCharsets.UTF_8.newDecoder());
        try {
            FaultScript script = FaultScript.parse(YamlAsJson.read(reader), name -> Optional.empty());
            assertThat(script.steps())
                    .isNotEmpty()
                    .extracting(FaultScript.Step::at)
                    .isSorted();
        } catch (IllegalArgumentException wrong) {
            assertThat(wrong.getMessage()).isNotBlank();
        }
    }
}
