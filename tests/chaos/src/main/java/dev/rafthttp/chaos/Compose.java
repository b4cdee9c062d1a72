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
 * The containers of one compose file. {@link #close} removes the containers, their networks and their volumes, but not
 * the images.
 */
final class Compose implements AutoCloseable {
    /** Building the images from the sources takes some minutes the first time. */
    private static final Duration UP_LIMIT = Duration.ofMinutes(20);

    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final Path file;
    private final List<String> environment;
    private final String project;
    private final List<String> program;

    /**
     * Prepares the containers; nothing is started yet.
     *
     * @param environment the variables that the file reads, each as {@code NAME=VALUE}
     * @param project a name that no other containers have
     */
    Compose(Path file, List<String> environment, String project) {
        this.file = file;
        this.environment = environment;
        this.project = project;
        this.program = program();
    }

    /**
     * The program that the environment variable {@code COMPOSE_PROGRAM} names; or else {@code docker compose} or, if docker
     * has no such plugin, {@code docker-compose}.
     */
    private static List<String> program() {
        String chosen = System.getenv().getOrDefault("COMPOSE_PROGRAM", "");
        if (!chosen.isEmpty()) {
            return List.of(chosen);
        }
        if (Command.of("docker", "compose", "version").run().status() == 0) {
            return List.of("docker", "compose");
        }
        return List.of(Command.find("docker-compose").toString());
    }

    /** Removes what an earlier run may have left, and starts the containers. */
    void up() {
        close();
        compose(UP_LIMIT, "up", "--detach");
    }

    /** Starts a service of the profile {@code join}, and the services that it depends on. */
    void join(String service) {
        compose(LIMIT, "--profile=join", "up", "--detach", service);
    }

    /** The ID of a service's container. A restart does not change it. */
    String container(String service) {
        String id = compose(LIMIT, "--profile=join", "ps", "--all", "--quiet", service);
        if (id.isEmpty()) {
            throw new IllegalStateException("service " + service + " of " + file + " has no container");
        }
        return id;
    }

    /** The name that docker gives to a network of the file. */
    String network(String name) {
        return project + "_" + name;
    }

    /** Writes the containers' logs into a file. */
    void saveLogs(Path log) {
        try {
            Files.createDirectories(log.toAbsolutePath().getParent());
            Files.writeString(log, compose(LIMIT, "--profile=join", "logs", "--no-color", "--timestamps"));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + log, e);
        }
    }

    @Override
    public void close() {
        compose(LIMIT, "--profile=join", "down", "--volumes", "--remove-orphans", "--timeout", "0");
    }

    /** The command with which a user can control these containers. */
    @Override
    public String toString() {
        return String.join(" ", command());
    }

    private String compose(Duration limit, String... arguments) {
        List<String> command = command();
        command.addAll(List.of(arguments));
        return Command.of(command).timeout(limit).check().strip();
    }

    private List<String> command() {
        List<String> command = new ArrayList<>();
        if (!environment.isEmpty()) {
            command.add("env");
            command.addAll(environment);
        }
        command.addAll(program);
        command.addAll(List.of("--project-name", project, "--file", file.toString()));
        return command;
    }
}
