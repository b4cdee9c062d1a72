package dev.rafthttp.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs Go's tools in a module of this checkout. */
public final class GoModules {
    private static final Path ROOT = Checkout.root();

    private GoModules() {}

    /** Skips the test if there is no Go, or it cannot have what the module needs. */
    public static void assumeUsable(String module, Path log) throws IOException, InterruptedException {
        assumeTrue(
                List.of(System.getenv("PATH").split(File.pathSeparator)).stream()
                        .anyMatch(each -> Files.isExecutable(Path.of(each, "go"))),
                "SKIPPED: there is no go on the PATH");
        assumeTrue(
                run(module, log, List.of("mod", "download")) == 0,
                "SKIPPED: go cannot have the modules: " + Files.readString(log));
    }

    /** Fails the test with what the command printed, if it fails. */
    public static void go(String module, Path log, String... arguments) throws IOException, InterruptedException {
        int status = run(module, log, List.of(arguments));
        assertThat(status).as(Files.readString(log)).isZero();
    }

    private static int run(String module, Path log, List<String> arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("go"));
        command.addAll(arguments);
        return new ProcessBuilder(command)
                .directory(ROOT.resolve(module).toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start()
                .waitFor();
    }
}
