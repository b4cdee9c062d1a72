package dev.rafthttp.interop;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.rafthttp.testkit.Command;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Runs etcdctl against one or more members. */
final class Etcdctl {
    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The time limit for the etcdctl process. It exceeds both {@link #COMMAND_TIMEOUT} and the 60 s that etcdctl's
     * performance check takes.
     */
    private static final Duration PROCESS_TIMEOUT = Duration.ofSeconds(120);

    private final EtcdRelease release;
    private final String endpoints;

    Etcdctl(EtcdRelease release, Collection<URI> endpoints) {
        this.release = release;
        this.endpoints = endpoints.stream().map(URI::toString).collect(Collectors.joining(","));
    }

    /**
     * Runs a command and returns its output.
     *
     * @throws Command.FailedException if etcdctl fails; the message includes its output
     */
    String run(String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                release.etcdctl(),
                "--endpoints=" + endpoints,
                "--dial-timeout=2s",
                "--command-timeout=" + COMMAND_TIMEOUT.toSeconds() + "s"));
        command.addAll(List.of(arguments));
        return Command.of(command).timeout(PROCESS_TIMEOUT).check().strip();
    }

    JsonElement json(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--write-out=json");
        return JsonParser.parseString(run(all.toArray(String[]::new)));
    }
}
