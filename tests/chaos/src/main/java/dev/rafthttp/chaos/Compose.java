package dev.rafthttp.chaos;

import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Manages the containers of one compose project. {@link #close} removes containers, networks and volumes, but keeps the
 * images.
 */
final class Compose implements AutoCloseable {
    /** The startup timeout. It is long because the first image build takes several minutes. */
    private static final Duration UP_TIMEOUT = Duration.ofMinutes(20);

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final List<Path> files;
    private final Path nodeFile;
    private final List<String> environment;
    private final String project;
    private final List<String> program;

    /**
     * Creates a compose project without starting it.
     *
     * @param files the files to merge
     * @param nodeFile the one that defines the nodes. Relative paths start at its directory
     * @param environment the compose file variables, each as {@code NAME=VALUE}
     * @param project a unique project name
     */
    Compose(List<Path> files, Path nodeFile, List<String> environment, String project) {
        this.files = files;
        this.nodeFile = nodeFile;
        this.environment = environment;
        this.project = project;
        this.program = program();
    }

    /**
     * Returns {@code $COMPOSE_PROGRAM} if set, otherwise {@code docker compose} if the plugin is installed, otherwise
     * {@code docker-compose}.
     */
    static List<String> program() {
        String chosen = System.getenv().getOrDefault("COMPOSE_PROGRAM", "");
        if (!chosen.isEmpty()) {
            return List.of(chosen);
        }
        if (Command.of("docker", "compose", "version").run().status() == 0) {
            return List.of("docker", "compose");
        }
        return List.of("docker-compose");
    }

    /** @throws TestFailure if Compose rejects the files */
    void validate() {
        Command.Result result =
                Command.of(command("config", "--quiet")).timeout(TIMEOUT).run();
        if (result.status() != 0) {
            throw new TestFailure(
                    "Compose rejects " + nodeFile + ": " + result.output().strip());
        }
    }

    /** Builds a service's image from the current sources. Does nothing if the service names only an image. */
    void build(String service) {
        compose(UP_TIMEOUT, "build", service);
    }

    /** Builds the images of all services from the current sources. */
    void build() {
        compose(UP_TIMEOUT, "build");
    }

    /** Creates the containers without starting them. */
    void create() {
        compose(UP_TIMEOUT, "up", "--no-start");
    }

    /** Starts the containers, and creates those that do not exist. */
    void up() {
        compose(UP_TIMEOUT, "up", "--detach");
    }

    /** Starts a service in the {@code join} profile, along with its dependencies. */
    void join(String service) {
        compose(TIMEOUT, "--profile=join", "up", "--detach", service);
    }

    /** Returns the container ID of a service. The ID is stable across restarts. */
    String container(String service) {
        String id = compose(TIMEOUT, "--profile=join", "ps", "--all", "--quiet", service);
        if (id.isEmpty()) {
            throw new IllegalStateException("no container found for service " + service + " in " + files);
        }
        return id;
    }

    /** Returns the Docker name of a network defined in the compose file. */
    String network(String name) {
        return project + "_" + name;
    }

    /** Saves the container logs to a file. */
    void saveLogs(Path log) {
        try {
            Files.createDirectories(log.toAbsolutePath().getParent());
            Files.writeString(log, compose(TIMEOUT, "--profile=join", "logs", "--no-color", "--timestamps"));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + log, e);
        }
    }

    @Override
    public void close() {
        Shutdown.guard(Command.of(downCommand()).timeout(TIMEOUT)::check);
    }

    /** Returns the command that {@link #close} runs. */
    List<String> downCommand() {
        return command("--profile=join", "down", "--volumes", "--remove-orphans", "--timeout", "0");
    }

    /** Returns the command line for managing these containers by hand. */
    @Override
    public String toString() {
        return String.join(" ", command());
    }

    private String compose(Duration limit, String... arguments) {
        return Shutdown.guard(Command.of(command(arguments)).timeout(limit)::check)
                .strip();
    }

    private List<String> command(String... arguments) {
        List<String> command = new ArrayList<>();
        if (!environment.isEmpty()) {
            command.add("env");
            command.addAll(environment);
        }
        command.addAll(program);
        command.addAll(List.of(
                "--project-name",
                project,
                "--project-directory",
                nodeFile.toAbsolutePath().resolveSibling("").toString()));
        files.forEach(file -> command.addAll(List.of("--file", file.toString())));
        command.addAll(List.of(arguments));
        return command;
    }
}
