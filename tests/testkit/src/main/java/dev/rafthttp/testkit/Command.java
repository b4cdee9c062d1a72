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
import java.util.stream.Stream;

/**
 * A program to run: to its end with a timeout, or in the background as a {@link ChildProcess}. A program that is not installed
 * fails the test. A builder for one thread.
 */
public final class Command {
    private final ProcessBuilder builder;
    private Duration timeout = Duration.ofMinutes(2);

    /**
     * How a program ended.
     *
     * @param stdout all that it printed there, decoded as UTF-8
     */
    public record Result(int status, String stdout, String stderr) {
        /** Both outputs, one after the other. */
        public String output() {
            return stdout + stderr;
        }
    }

    /** A program could not be started, did not end in time, or ended with a status other than 0. */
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

    /** The program and its arguments. Each is converted with {@code toString}, so paths and URLs can be given as they are. */
    public static Command of(Object... words) {
        return of(List.of(words));
    }

    /** As {@link #of(Object...)}. */
    public static Command of(List<?> words) {
        return new Command(words.stream().map(Object::toString).toList());
    }

    /**
     * Finds a program on the PATH.
     *
     * @throws FailedException if it is not there
     */
    public static Path find(String program) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> Path.of(folder, program))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new FailedException(program + " is not on the PATH: .ci/install installs it"));
    }

    /** The program and its arguments, for a command that runs this one, such as {@code nsenter}. */
    public List<String> words() {
        return builder.command();
    }

    /** Sets the working directory. */
    public Command in(Path folder) {
        builder.directory(folder.toFile());
        return this;
    }

    /** Adds a variable to the environment that is inherited from this process. */
    public Command env(String name, Object value) {
        builder.environment().put(name, value.toString());
        return this;
    }

    /** Adds variables to the environment that is inherited from this process. */
    public Command env(Map<String, String> variables) {
        builder.environment().putAll(variables);
        return this;
    }

    /** Empties the environment. Call it before {@link #env}. */
    public Command withoutInheritedEnv() {
        builder.environment().clear();
        return this;
    }

    /** Removes a variable from the environment. */
    public Command withoutEnv(String name) {
        builder.environment().remove(name);
        return this;
    }

    /** Reads standard input from a file. By default it is empty for {@link #run}, and a pipe for {@link #start}. */
    public Command stdin(Path file) {
        builder.redirectInput(file.toFile());
        return this;
    }

    /** Sets how long {@link #run} waits. The default is two minutes. */
    public Command timeout(Duration limit) {
        timeout = limit;
        return this;
    }

    /**
     * Runs the program to its end, whatever its status.
     *
     * @throws FailedException if it cannot be started, or has not ended in time. It is killed then
     */
    public Result run() {
        try {
            Path stdout = Files.createTempFile("command", ".out");
            Path stderr = Files.createTempFile("command", ".err");
            builder.redirectErrorStream(false).redirectOutput(stdout.toFile()).redirectError(stderr.toFile());
            try (ChildProcess child = new ChildProcess(launch(), toString(), stdout)) {
                child.process().getOutputStream().close();
                if (!child.endsWithin(timeout)) {
                    throw new FailedException(this + " has not ended within " + timeout.toSeconds() + " s; it printed\n"
                            + child.output() + ChildProcess.read(stderr));
                }
                return new Result(child.process().exitValue(), child.output(), ChildProcess.read(stderr));
            } finally {
                Files.delete(stdout);
                Files.delete(stderr);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot keep the output of " + this, e);
        }
    }

    /**
     * Runs the program to its end, and returns its standard output.
     *
     * @throws FailedException as {@link #run}, or with all that it printed if its status is not 0
     */
    public String check() {
        Result result = run();
        if (result.status() != 0) {
            throw new FailedException(
                    this + " ended with status " + result.status() + "; it printed\n" + result.output());
        }
        return result.stdout();
    }

    /** Starts the program, and appends both of its outputs to a file. */
    public ChildProcess start(Path log) {
        builder.redirectErrorStream(true).redirectOutput(Redirect.appendTo(log.toFile()));
        return new ChildProcess(launch(), toString(), log);
    }

    /** Starts the program with its standard output as a pipe of {@link ChildProcess#process}. Its errors go to those of this JVM. */
    public ChildProcess startPiped() {
        builder.redirectErrorStream(false).redirectOutput(Redirect.PIPE).redirectError(Redirect.INHERIT);
        return new ChildProcess(launch(), toString(), null);
    }

    /** As {@link #startPiped()}, with its errors in a file, which is its {@link ChildProcess#output}. */
    public ChildProcess startPiped(Path errors) {
        builder.redirectErrorStream(false).redirectOutput(Redirect.PIPE).redirectError(errors.toFile());
        return new ChildProcess(launch(), toString(), errors);
    }

    /** Starts the program with both outputs going to one pipe, which blocks when it is full. */
    public ChildProcess startUnread() {
        builder.redirectErrorStream(true).redirectOutput(Redirect.PIPE);
        return new ChildProcess(launch(), toString(), null);
    }

    /** Starts the program with the outputs of this JVM. For command-line rigs; in a test, Maven needs standard output. */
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
        // A class path is longer than any screen, and explains nothing.
        return String.join(" ", builder.command()).replaceAll(" -cp \\S+", "");
    }
}
