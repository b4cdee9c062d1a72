package dev.rafthttp.testkit;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Where cargo keeps the crates that it has compiled. All tests share them, because that takes a minute. */
public final class CargoCache {
    /**
     * For every run of cargo. Only the programs themselves are written to a target folder. A cargo before 1.91 knows no folder for
     * the rest, and compiles all of it anew for each target folder.
     */
    public static final Map<String, String> ENVIRONMENT = Map.of(
            "CARGO_BUILD_BUILD_DIR",
            Optional.ofNullable(System.getenv("XDG_CACHE_HOME"))
                    .map(Path::of)
                    .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache"))
                    .resolve("rafthttp/cargo")
                    .toString(),
            // Crates compile faster without it. Those with it would be others.
            "CARGO_PROFILE_DEV_DEBUG",
            "false",
            "CARGO_INCREMENTAL",
            "0");

    private CargoCache() {}
}
