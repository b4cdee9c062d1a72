package dev.rafthttp.sidecar.relay;

import com.google.gson.JsonObject;
import dev.rafthttp.options.LogNames;
import dev.rafthttp.options.Mistakes;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.safety.SafetyReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine;

/** A relay in the process of a test or measurement. */
public final class EmbeddedRelay implements AutoCloseable {
    private final Path folder;
    private final Relay relay;

    /**
     * Prepares a relay; nothing listens yet.
     *
     * @param options of {@code rafthttp relay}, without {@code --state-dir}
     * @param watch sees every message before it gets a fault. Must not block
     * @throws dev.rafthttp.options.WrongOptionsException naming every mistake
     */
    public EmbeddedRelay(List<String> options, Consumer<Message> watch) {
        RelayFlags flags = new RelayFlags();
        new CommandLine(flags).parseArgs(options.toArray(String[]::new));
        try {
            folder = Files.createTempDirectory("rafthttp-relay");
        } catch (IOException e) {
            throw new UncheckedIOException("there is no room for the relay's folder", e);
        }
        flags.state.stateDir = folder.toString();
        LogNames names = new LogNames();
        relay = new Relay(names, new RelayChecks(flags, new Mistakes(), names).conclude(), watch);
    }

    /** Begins to listen. */
    public void start() {
        relay.start();
    }

    /**
     * Makes faults beside those that are there.
     *
     * @param plan as the body of {@code PUT /v1/faults}
     * @throws IllegalArgumentException naming every mistake
     */
    public void addFaults(JsonObject plan) {
        relay.addFaults(plan);
    }

    /** Ends all faults. */
    public void endFaults() {
        relay.endFaults();
    }

    /** What was found so far. */
    public SafetyReport safety() {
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
            throw new UncheckedIOException("the relay's folder cannot be deleted", e);
        }
    }

    @Override
    public String toString() {
        return relay.toString();
    }
}
