package dev.rafthttp.testkit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Commands for the parts of the checkout that are written in Go and Rust. */
public final class Toolchains {
    /** Where {@code .ci/install} and the tests keep what outlives a checkout. */
    public static final Path CACHE = Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
            .map(Path::of)
            .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache"))
            .resolve("rafthttp");

    /**
     * Lets all runs of cargo share their compiled crates, which take a minute to build. Cargo before 1.91 ignores the build directory,
     * and compiles them for each target directory.
     */
    public static final Map<String, String> CARGO_ENVIRONMENT = Map.of(
            "CARGO_BUILD_BUILD_DIR", CACHE.resolve("cargo").toString(),
            "CARGO_PROFILE_DEV_DEBUG", "false",
            "CARGO_INCREMENTAL", "0");

    /** With an empty cache, the dependencies are downloaded and compiled first. */
    private static final Duration TIMEOUT = Duration.ofMinutes(8);

    private Toolchains() {}

    /** Runs {@code go} in a module, such as {@code clients/go}. */
    public static Command go(String module, Object... arguments) {
        return command("go", module, arguments);
    }

    /** Runs {@code cargo} in a crate, such as {@code clients/rust}. Programs are written to {@code target}. */
    public static Command cargo(String crate, Path target, Object... arguments) {
        return command("cargo", crate, arguments).env(CARGO_ENVIRONMENT).env("CARGO_TARGET_DIR", target);
    }

    private static Command command(String program, String folder, Object... arguments) {
        return Command.of(Stream.concat(Stream.of(Command.find(program)), Stream.of(arguments))
                        .toList())
                .in(Checkout.resolve(folder))
                .timeout(TIMEOUT);
    }
}
