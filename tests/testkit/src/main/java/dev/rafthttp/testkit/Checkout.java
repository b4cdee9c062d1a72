package dev.rafthttp.testkit;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** The source tree that is being tested, wherever the test's module is in it. */
public final class Checkout {
    private static final Path ROOT = rootAbove(codeSource())
            .or(() -> rootAbove(Path.of("").toAbsolutePath()))
            .orElseThrow(() -> new IllegalStateException(
                    "there is no checkout above " + codeSource() + " or above the working directory"));

    private Checkout() {}

    /** The absolute path of the directory that has the parent pom. */
    public static Path root() {
        return ROOT;
    }

    /** The absolute path of a file in the checkout, such as {@code docs/reference/metrics.md}. */
    public static Path resolve(String path) {
        return ROOT.resolve(path);
    }

    /** The current commit, marked if a file has changed outside {@code docs}, where the benchmarks write their results. */
    public static String commit() {
        String commit =
                Command.of("git", "describe", "--always").in(ROOT).check().strip();
        String changes = Command.of("git", "diff", "--name-only", "HEAD", "--", ":!docs")
                .in(ROOT)
                .check();
        return changes.isBlank() ? commit : commit + "-dirty";
    }

    private static Optional<Path> rootAbove(Path start) {
        return Stream.iterate(start, folder -> folder != null, Path::getParent)
                .filter(folder -> Files.exists(folder.resolve("tests/testkit/pom.xml")))
                .findFirst();
    }

    private static Path codeSource() {
        try {
            return Path.of(Checkout.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException("the testkit was not loaded from a file", e);
        }
    }
}
