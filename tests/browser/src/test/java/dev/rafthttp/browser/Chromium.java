package dev.rafthttp.browser;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The process of a headless browser, with a profile of its own. */
public final class Chromium implements AutoCloseable {
    private static final String PROGRAM = "chromium";

    private final Path log;
    private final Process process;

    private Chromium(Path log, Process process) {
        this.log = log;
        this.process = process;
    }

    /** Skips the test where there is no browser. */
    public static void assumeInstalled() {
        assumeTrue(
                Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(each -> Files.isExecutable(Path.of(each, PROGRAM))),
                "SKIPPED: chromium is not on the PATH; Debian's chromium has it");
    }

    /**
     * Starts a browser.
     *
     * @param folder receives the profile and the log
     * @param arguments further options, and the URL of the first page
     */
    public static Chromium start(Path folder, String... arguments) throws IOException {
        Path log = folder.resolve("browser.log");
        List<String> command = new ArrayList<>(List.of(
                PROGRAM,
                "--headless=new",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--user-data-dir=" + folder.resolve("profile")));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        // It leaves files there when it is killed.
        builder.environment().put("TMPDIR", folder.toString());
        return new Chromium(log, builder.start());
    }

    /** What the browser has printed. */
    public String log() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        // The profile can be deleted only after the last write to it.
        process.onExit().join();
    }
}
