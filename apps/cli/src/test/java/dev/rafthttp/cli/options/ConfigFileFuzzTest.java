package dev.rafthttp.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Cost;
import dev.rafthttp.testkit.FuzzCorpus;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Fuzzes the {@code --config-file} parser. */
public class ConfigFileFuzzTest {
    private static final int ALLOCATED_PER_BYTE = 2_000;

    /** Jazzer entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        Cost.check(input, ALLOCATED_PER_BYTE, ConfigFileFuzzTest::check);
    }

    @ParameterizedTest
    @ArgumentsSource(FuzzCorpus.class)
    void shouldParseInputOrThrowOptionException(byte[] input) {
        fuzzerTestOneInput(input);
    }

    private static void check(byte[] input) {
        try {
            ConfigFile.parse("file.yaml", input).checkKeys(Set.of("member-id"));
        } catch (OptionException invalid) {
            assertThat(invalid).hasMessageStartingWith("--config-file \"file.yaml\": ");
        }
    }
}
