package dev.rafthttp.testkit;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * Supplies the regression corpus of a fuzz target from the test resource directory {@code fuzz/<class name>}. Run
 * {@code .ci/fuzz} to find new inputs. With {@code -Dfuzz.longInputs}, which {@code .ci/run} sets, each input is
 * also repeated to form a long one, which exposes quadratic behavior.
 */
public final class FuzzCorpus implements ArgumentsProvider {

    @Override
    public Stream<? extends Arguments> provideArguments(ParameterDeclarations parameters, ExtensionContext context)
            throws IOException, URISyntaxException {
        Class<?> target = context.getRequiredTestClass();
        URL directory = target.getResource("/fuzz/" + target.getSimpleName());
        if (directory == null) {
            throw new IllegalStateException(
                    "corpus directory not found: src/test/resources/fuzz/" + target.getSimpleName());
        }
        List<Arguments> inputs = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of(directory.toURI()))) {
            for (Path file : files.sorted().toList()) {
                String name = file.getFileName().toString();
                byte[] input = Files.readAllBytes(file);
                inputs.add(Arguments.of(Named.of(name, input)));
                if (input.length > 0 && Boolean.getBoolean("fuzz.longInputs")) {
                    inputs.add(Arguments.of(Named.of(name + ", repeated", Cost.repeated(input))));
                }
            }
        }
        return inputs.stream();
    }
}
