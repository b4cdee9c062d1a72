package dev.rafthttp.testkit;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Builds and runs a command. The command either runs to completion, subject to a timeout, or runs in the background as
 * a {@link ChildProcess}. The test fails if the program is not installed. Not thread-safe.
 */
public final class Command {
    private final ProcessBuilder builder;
    private Duration timeout = Duration.ofMinutes(2);

    /**
     * The exit status and output of a finished command.
     *
     * @param stdout the standard output, decoded as UTF-8
     */
    public record Result(int status, String stdout, String stderr) {
        /** Returns standard output followed by standard error. */
        public String output() {
            return stdout + stderr;
        }
    }

    /** Thrown when a command cannot be started, times out, or exits with a nonzero status. */
    public static final class FailedException extends RuntimeException {
        FailedException(String message) {
            super(message);
        }

        FailedException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    private Command(List<String> words) {
        builder = new ProcessBuilder(words);
    }

    /** Creates a command from a program and its arguments, converting each with {@code toString}. */
    public static Command of(Object... words) {
        return of(List.of(words));
    }

    /** Creates a command from a list containing the program and its arguments. See {@link #of(Object...)}. */
    public static Command of(List<?> words) {
        return new Command(words.stream().map(Object::toString).toList());
    }

    /**
     * Finds a program on the PATH.
     *
     * @throws FailedException if the program is not found
     */
    public static Path find(String program) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new FailedException(program + " not found on the PATH; run .ci/install"));
    }

    /** Returns the program and its arguments, for use with a wrapper such as {@code nsenter}. */
    public List<String> words() {
        return builder.command();
    }

    /** Sets the working directory. */
    public Command in(Path directory) {
        builder.directory(directory.toFile());
        return this;
    }

    /** Adds a variable to the inherited environment. */
    public Command env(String name, Object value) {
        builder.environment().put(name, value.toString());
        return this;
    }

    /** Adds variables to the inherited environment. */
    public Command env(Map<String, String> variables) {
        builder.environment().putAll(variables);
        return this;
    }

    /** Clears the environment. Must be called before {@link #env}. */
    public Command withoutInheritedEnv() {
        builder.environment().clear();
        return this;
    }

    /** Removes the inherited variables whose names match. Must be called before {@link #env}. */
    Command withoutEnv(Pattern names) {
        builder.environment().keySet().removeIf(names.asMatchPredicate());
        return this;
    }

    /** Sets the timeout for {@link #run}. The default is two minutes. */
    public Command timeout(Duration limit) {
        timeout = limit;
        return this;
    }

    /**
     * Runs the command to completion without checking its exit status.
     *
     * @throws FailedException if the command cannot be started, or times out and is killed
     */
    public Result run() {
        try {
            Path stdout = Files.createTempFile("command", ".out");
            Path stderr = Files.createTempFile("command", ".err");
            builder.redirectErrorStream(false).redirectOutput(stdout.toFile()).redirectError(stderr.toFile());
            try (ChildProcess child = new ChildProcess(launch(), toString(), stdout)) {
                child.process().getOutputStream().close();
                if (!child.exitsWithin(timeout)) {
                    throw new FailedException(this + " did not exit within " + timeout.toSeconds() + " s; output:\n"
                            + child.output() + ChildProcess.read(stderr));
                }
                String errors = ChildProcess.read(stderr);
                ChildProcess.checkAssertions(toString(), errors);
                return new Result(child.process().exitValue(), child.output(), errors);
            } finally {
                Files.delete(stdout);
                Files.delete(stderr);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot capture the output of " + this, e);
        }
    }

    /**
     * Runs the command to completion and returns its standard output.
     *
     * @throws FailedException if {@link #run} fails or the exit status is nonzero
     */
    public String check() {
        Result result = run();
        if (result.status() != 0) {
            throw new FailedException(
                    this + " exited with status " + result.status() + "; output:\n" + result.output());
        }
        return result.stdout();
    }

    /** Starts the command and appends its standard output and standard error to a file. */
    public ChildProcess start(Path log) {
        builder.redirectErrorStream(true).redirectOutput(Redirect.appendTo(log.toFile()));
        return new ChildProcess(launch(), toString(), log);
    }

    /** Starts the command with standard output piped to {@link ChildProcess#process} and standard error inherited. */
    public ChildProcess startPiped() {
        builder.redirectErrorStream(false).redirectOutput(Redirect.PIPE).redirectError(Redirect.INHERIT);
        return new ChildProcess(launch(), toString(), null);
    }

    /** Like {@link #startPiped()}, but writes standard error to the file that {@link ChildProcess#output} reads. */
    public ChildProcess startPiped(Path errors) {
        builder.redirectErrorStream(false).redirectOutput(Redirect.PIPE).redirectError(errors.toFile());
        return new ChildProcess(launch(), toString(), errors);
    }

    /**
     * Starts the command with standard output and standard error merged into one pipe. The process blocks when the pipe
     * is full.
     */
    public ChildProcess startUnread() {
        builder.redirectErrorStream(true).redirectOutput(Redirect.PIPE);
        return new ChildProcess(launch(), toString(), null);
    }

    /**
     * Starts the command with inherited output streams. Do not use this method in tests, because Maven uses the
     * standard output of the test JVM.
     */
    public ChildProcess startInherited() {
        builder.redirectErrorStream(false).redirectOutput(Redirect.INHERIT).redirectError(Redirect.INHERIT);
        return new ChildProcess(launch(), toString(), null);
    }

    private Process launch() {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new FailedException("cannot start " + this + ": " + e.getMessage(), e);
        }
    }

    @Override
    public String toString() {
        // Omit the class path, which is long and rarely useful.
        return String.join(" ", builder.command()).replaceAll(" -cp \\S+", "");
    }
}
