package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.admin.config.ValidationErrors;
import dev.rafthttp.admin.config.ValidationException;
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
        ValidationErrors errors = new ValidationErrors();
        ConfigFile file = ConfigFile.parse(
                "file.yaml",
                // As Files.newBufferedReader reads: what is no UTF-8 is not replaced.
                new InputStreamReader(new ByteArrayInputStream(input), StandardCharsets.UTF_8.newDecoder()),
                errors);
        file.check(Set.of("member-id"), errors);
        try {
            errors.throwIfAny();
        } catch (ValidationException wrong) {
            assertThat(wrong.errors())
                    .allMatch(error -> error.startsWith("--config-file \"file.yaml\": expected "))
                    .noneMatch(error -> error.contains("\n"));
        }
    }
}
