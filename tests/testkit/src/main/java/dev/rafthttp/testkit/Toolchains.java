package dev.rafthttp.testkit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds commands for the Go and Rust parts of the repository. */
public final class Toolchains {
    /** The cache directory that {@code .ci/install} and the tests share across checkouts. */
    public static final Path CACHE = Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
            .map(Path::of)
            .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache"))
            .resolve("rafthttp");

    /**
     * Environment variables that let Cargo runs share compiled crates, which saves about a minute per run. Cargo
     * versions before 1.91 ignore the shared build directory and recompile for each target directory.
     */
    public static final Map<String, String> CARGO_ENVIRONMENT = Map.of(
            "CARGO_BUILD_BUILD_DIR", CACHE.resolve("cargo").toString(),
            "CARGO_PROFILE_DEV_DEBUG", "false",
            "CARGO_INCREMENTAL", "0");

    /** The command timeout, which is long enough to download and compile dependencies when the cache is empty. */
    private static final Duration TIMEOUT = Duration.ofMinutes(8);

    private Toolchains() {}

    /** Returns a {@code go} command that runs in a module such as {@code clients/go}. */
    public static Command go(String module, Object... arguments) {
        return command("go", module, arguments);
    }

    /**
     * Returns a {@code cargo} command that runs in a crate such as {@code clients/rust} and builds into {@code target}.
     */
    public static Command cargo(String crate, Path target, Object... arguments) {
        return command("cargo", crate, arguments).env(CARGO_ENVIRONMENT).env("CARGO_TARGET_DIR", target);
    }

    private static Command command(String program, String directory, Object... arguments) {
        return Command.of(Stream.concat(Stream.of(Command.find(program)), Stream.of(arguments))
                        .toList())
                .in(Checkout.resolve(directory))
                .timeout(TIMEOUT);
    }
}
