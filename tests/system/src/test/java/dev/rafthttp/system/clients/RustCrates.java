package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rafthttp.testkit.CargoCache;
import dev.rafthttp.testkit.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs cargo for a crate of this checkout. */
final class RustCrates {
    private static final Path ROOT = Checkout.root();
    private static final Pattern VERSION = Pattern.compile("cargo 1\\.(\\d+)\\..*", Pattern.DOTALL);
    /** That of the crates' manifests. */
    private static final int OLDEST = 85;

    private RustCrates() {}

    /** Skips the test if there is no cargo that is new enough, or it cannot have what the crate needs. */
    static void assumeUsable(String crate, Path log) throws IOException, InterruptedException {
        assumeTrue(isNewEnough(crate, log), "SKIPPED: there is no cargo 1." + OLDEST + " or later on the PATH");
        assumeTrue(
                run(crate, log, Map.of(), List.of("fetch")) == 0,
                () -> "SKIPPED: cargo cannot have the crates: " + text(log));
    }

    private static boolean isNewEnough(String crate, Path log) throws InterruptedException {
        try {
            run(crate, log, Map.of(), List.of("--version"));
        } catch (IOException missing) {
            return false;
        }
        Matcher version = VERSION.matcher(text(log));
        return version.matches() && Integer.parseInt(version.group(1)) >= OLDEST;
    }

    /** Fails the test with what the command printed, if it fails. */
    static void cargo(String crate, Path log, Map<String, String> environment, String... arguments)
            throws IOException, InterruptedException {
        int status = run(crate, log, environment, List.of(arguments));
        assertThat(status).as(text(log)).isZero();
    }

    private static int run(String crate, Path log, Map<String, String> environment, List<String> arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("cargo"));
        command.addAll(arguments);
        ProcessBuilder cargo = new ProcessBuilder(command)
                .directory(ROOT.resolve(crate).toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        cargo.environment().putAll(CargoCache.ENVIRONMENT);
        cargo.environment().putAll(environment);
        return cargo.start().waitFor();
    }

    private static String text(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
