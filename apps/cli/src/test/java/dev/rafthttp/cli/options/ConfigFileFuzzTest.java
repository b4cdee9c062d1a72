package dev.rafthttp.cli.options;

import dev.rafthttp.admin.config.WrongOptionsException;
import dev.rafthttp.admin.config.Mistakes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Gives any content to what reads the file of {@code --config-file}. */
public class ConfigFileFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 2_000;

    /** Jazzer's entry. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, ConfigFileFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldReadOrSayWhatIsWrongWhateverTheFileHolds(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        Mistakes mistakes = new Mistakes();
        ConfigFile file = ConfigFile.parse(
                "file.yaml",
                // As Files.newBufferedReader reads: what is no UTF-8 is not replaced.
                new InputStreamReader(new ByteArrayInputStream(input), StandardCharsets.UTF_8.newDecoder()),
                mistakes);
        file.check(Set.of("member-id"), mistakes);
        try {
            mistakes.throwIfAny();
        } catch (WrongOptionsException wrong) {
            assertThat(wrong.mistakes())
                    .allMatch(mistake -> mistake.startsWith("--config-file \"file.yaml\": expected "))
                    .noneMatch(mistake -> mistake.contains("\n"));
        }
    }
}
