package dev.rafthttp.junit;

import com.google.gson.JsonObject;
import dev.rafthttp.ClusterId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Experiment;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.safety.SafetyReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A relay in the process of a test, which injects faults and checks safety. */
final class EmbeddedRelay implements AutoCloseable {
    private final Path folder;
    private final Relay relay;

    /**
     * Prepares a relay; nothing listens yet.
     *
     * @param watch sees every message before it gets a fault. Must not block
     */
    EmbeddedRelay(ClusterId cluster, List<RelayMember> members, URI api, Consumer<Message> watch) {
        try {
            folder = Files.createTempDirectory("rafthttp-relay");
        } catch (IOException e) {
            throw new UncheckedIOException("the relay's directory cannot be created", e);
        }
        RelayOptions options = new RelayOptions(
                new Topology(cluster, Optional.empty(), Optional.empty(), Optional.empty()),
                members,
                ApiSettings.plain(api),
                Duration.ofSeconds(1),
                folder,
                TransportSettings.DEFAULT,
                new Experiment(true, true));
        relay = new Relay(options, watch);
    }

    /** Begins to listen. */
    void start() {
        relay.start();
    }

    /**
     * Makes faults beside those that are there.
     *
     * @param plan as the body of {@code PUT /v1/faults}
     * @throws IllegalArgumentException naming every error
     */
    void addFaults(JsonObject plan) {
        relay.addFaults(plan);
    }

    /** Ends all faults. */
    void endFaults() {
        relay.endFaults();
    }

    /** What was found so far. */
    SafetyReport safety() {
        return relay.safety().orElseThrow();
    }

    /** Ends the relay, and deletes what it has stored. */
    @Override
    public void close() {
        relay.close();
        try (Stream<Path> files = Files.walk(folder)) {
            List<Path> deepestFirst = files.sorted(Comparator.reverseOrder()).toList();
            for (Path file : deepestFirst) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the relay's directory cannot be deleted", e);
        }
    }

    @Override
    public String toString() {
        return relay.toString();
    }
}
