package dev.rafthttp.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A command of {@code bin/rafthttp} in a process of its own, which a test can kill as the system does. */
public final class ForkedMain implements AutoCloseable {
    /** By its name, because this module does not know it. */
    public static final String RAFTHTTP = "dev.rafthttp.cli.Main";

    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private final Process process;
    private final Path log;

    /**
     * Starts a command.
     *
     * @param jvm as in {@link #java}
     * @param arguments the command's name and options
     * @param log gets what it prints, after what is there
     */
    public ForkedMain(List<String> jvm, List<String> arguments, Path log) throws IOException {
        this.log = log;
        process = new ProcessBuilder(java(jvm, RAFTHTTP, arguments))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    /** What starts a command, for a test that starts the process itself. */
    public static List<String> command(List<String> arguments) {
        return java(List.of(), RAFTHTTP, arguments);
    }

    /**
     * What starts a program on this JVM's class path. Its JVM uses only the first of Java's compilers, because short runs start
     * sooner, and no more than 256 MiB of heap.
     *
     * @param jvm more options of the JVM, which win over these
     * @param main the program's main class
     */
    public static List<String> java(List<String> jvm, String main, List<String> arguments) {
        return Stream.of(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                                "-Xmx256m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1"),
                        jvm,
                        List.of("-cp", main.equals(RAFTHTTP) ? classPathWithoutTests() : CLASS_PATH, main),
                        arguments)
                .flatMap(List::stream)
                .toList();
    }

    /** This JVM's class path without the code of tests and their logback-test.xml, which no user's command has. */
    public static String classPathWithoutTests() {
        return Stream.of(CLASS_PATH.split(File.pathSeparator))
                .filter(part -> !part.endsWith("test-classes") && !part.endsWith("-tests.jar"))
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** The JVM. */
    public Process process() {
        return process;
    }

    /** Waits until its API answers, as long as it lives: on a busy machine a JVM may take half a minute to start. */
    public void awaitHealthy(URI node) throws IOException {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest health = HttpRequest.newBuilder(node.resolve("/healthz")).build();
        await("the API of the process whose log is " + log)
                .atMost(Duration.ofMinutes(5))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> !process.isAlive()
                        || client.send(health, BodyHandlers.discarding()).statusCode() == 200);
        assertThat(process.isAlive()).as(log()).isTrue();
    }

    /** All that it has printed so far. */
    public String log() throws IOException {
        return Files.readString(log);
    }

    /** Kills it, by SIGKILL. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
