package dev.rafthttp.bench.compare;

import dev.rafthttp.testkit.Command;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A checkout of this project, which may be older or newer than this one. Its own {@code bin/rafthttp} builds it. */
public final class Build {
    /** For a build that has to download its dependencies. */
    public static final Duration LIMIT = Duration.ofMinutes(20);

    private final Path home;

    /** @param home the checkout's directory */
    public Build(Path home) {
        this.home = home;
    }

    /** Builds the sidecar if it is older than its sources. */
    public void makeSidecar() {
        make("bin/rafthttp", "sidecar");
    }

    /** Builds this module if it is older than its sources. */
    public void makeBench() {
        make("bin/rafthttp-bench");
    }

    private void make(String script, String... arguments) {
        List<Object> words = new ArrayList<>(List.of(home.resolve(script)));
        words.addAll(List.of(arguments));
        words.add("--help");
        Command.of(words).timeout(LIMIT).check();
    }

    /**
     * The class path that {@code bin/rafthttp-bench} would use.
     *
     * @throws IOException if it has not been built
     */
    public String classPath() throws IOException {
        // Older checkouts have all modules in their root.
        String module = Files.exists(home.resolve("tests/bench/pom.xml")) ? "tests/bench" : "rafthttp-bench";
        Path target = home.resolve(module).resolve("target");
        try (Stream<Path> files = Files.list(target)) {
            Path jar = files.filter(file -> isJar(file.getFileName().toString()))
                    .findFirst()
                    .orElseThrow(() -> new IOException("there is no rafthttp-bench-VERSION.jar in " + target));
            return jar + File.pathSeparator + target.resolve("lib") + "/*";
        }
    }

    private static boolean isJar(String name) {
        return name.matches("rafthttp-bench-[\\d.]+(-SNAPSHOT)?\\.jar");
    }
}
