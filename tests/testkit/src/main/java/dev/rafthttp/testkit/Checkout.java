package dev.rafthttp.testkit;

import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/** Locates the source tree under test from any module. */
public final class Checkout {
    private static final Path ROOT = rootAbove(codeSource())
            .or(() -> rootAbove(Path.of("").toAbsolutePath()))
            .orElseThrow(() -> new IllegalStateException(
                    "cannot find the repository root from " + codeSource() + " or the working directory"));

    private Checkout() {}

    /** Returns the absolute path of the directory that contains the parent POM. */
    public static Path root() {
        return ROOT;
    }

    /** Resolves a repository-relative path, such as {@code docs/reference/metrics.md}. */
    public static Path resolve(String path) {
        return ROOT.resolve(path);
    }

    /**
     * Returns the current commit, with a {@code -dirty} suffix if files have changed. Ignores {@code docs}, where the
     * benchmarks write their results.
     */
    public static String commit() {
        String commit =
                Command.of("git", "describe", "--always").in(ROOT).check().strip();
        String changes = Command.of("git", "diff", "--name-only", "HEAD", "--", ":!docs", ":!README.md")
                .in(ROOT)
                .check();
        return changes.isBlank() ? commit : commit + "-dirty";
    }

    private static Optional<Path> rootAbove(Path start) {
        return Stream.iterate(start, directory -> directory != null, Path::getParent)
                .filter(directory -> Files.exists(directory.resolve("tests/testkit/pom.xml")))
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
