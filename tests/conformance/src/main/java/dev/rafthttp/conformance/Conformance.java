package dev.rafthttp.conformance;

import dev.rafthttp.conformance.member.Dialect;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * The entry point of the conformance suite. {@code bin/rafthttp-conformance} runs this class in JUnit's console
 * launcher and configures it with system properties.
 */
final class Conformance {
    @TestFactory
    Stream<DynamicTest> cases(@TempDir Path directory) throws IOException, InterruptedException {
        return Suite.start(
                System.getProperty("command").lines().toList(),
                Dialect.valueOf(System.getProperty("dialect", "etcd").toUpperCase(Locale.ROOT)),
                System.getProperty("cases", ""),
                Integer.parseInt(System.getProperty("timeoutFactor", "1")),
                directory);
    }
}
