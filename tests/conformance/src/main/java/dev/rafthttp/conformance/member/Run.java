package dev.rafthttp.conformance.member;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One process of the implementation, which ends with the kit's at the latest. */
final class Run implements AutoCloseable {
    private static final Duration GRACE = Duration.ofSeconds(5);

    /** How Go programs, and etcd's log, say why they end. */
    private static final Pattern REASON = Pattern.compile(
            "^(?:panic: (?<panic>.*)|fatal error: (?<error>.*)|.*\"level\":\"fatal\".*\"msg\":\"(?<fatal>[^\"]*)\".*)$",
            Pattern.MULTILINE);

    private final List<String> command;
    private final Path log;
    private final Process process;
    private final Thread killAtExit;

    Run(List<String> command, Path log) throws IOException {
        this.command = command;
        this.log = log;
        this.process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        this.killAtExit = new Thread(process::destroyForcibly, "kill-" + process.pid());
        Runtime.getRuntime().addShutdownHook(killAtExit);
    }

    boolean isAlive() {
        return process.isAlive();
    }

    boolean endsWithin(Duration limit) throws InterruptedException {
        return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Why the process ended, if its output says it. */
    Optional<String> reason() throws IOException {
        Matcher reason = REASON.matcher(output());
        if (!reason.find()) {
            return Optional.empty();
        }
        return Optional.ofNullable(reason.group("panic"))
                .or(() -> Optional.ofNullable(reason.group("error")))
                .or(() -> Optional.ofNullable(reason.group("fatal")));
    }

    /** The end of its output. */
    String lastLines() throws IOException {
        List<String> lines = output().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 20), lines.size()));
    }

    private String output() throws IOException {
        return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        process.destroy();
        try {
            if (!endsWithin(GRACE)) {
                process.destroyForcibly().waitFor();
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().removeShutdownHook(killAtExit);
    }

    @Override
    public String toString() {
        return "pid " + process.pid() + ": " + String.join(" ", command);
    }
}
