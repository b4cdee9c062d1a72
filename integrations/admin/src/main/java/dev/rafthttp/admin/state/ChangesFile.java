package dev.rafthttp.admin.state;

import static dev.rafthttp.admin.state.JsonFile.required;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists membership changes made through the API, so that they survive a restart. The file contains the added,
 * updated and removed members, and overrides the command-line options. Not thread-safe.
 *
 * @param <M> the member type, whose JSON must include an {@code id}
 */
public final class ChangesFile<M> {
    private static final Logger LOG = LoggerFactory.getLogger(ChangesFile.class);
    private static final String CLUSTER = "cluster";

    private final Path path;
    private final JsonFile file;
    private final ClusterId cluster;
    private final BiFunction<MemberId, JsonObject, M> parse;
    private final Function<M, ?> document;

    /** The JSON structure of the file. */
    private record Content(ClusterId cluster, List<Object> put, Set<MemberId> removed) {}

    /**
     * @param path the file, which need not exist
     * @param cluster the cluster ID; a file from another cluster is rejected
     * @param parse parses a member; may throw the unchecked exceptions of Gson and the ID and URL parsers
     * @param document converts a member to an object that {@link dev.rafthttp.admin.json.Documents} can serialize
     */
    public ChangesFile(
            Path path, ClusterId cluster, BiFunction<MemberId, JsonObject, M> parse, Function<M, ?> document) {
        this.path = path;
        this.file = new JsonFile(path);
        this.cluster = cluster;
        this.parse = parse;
        this.document = document;
    }

    /**
     * A set of membership changes.
     *
     * @param <M> the member type
     * @param put the added or updated members
     * @param removed the removed members
     */
    public record Changes<M>(Map<MemberId, M> put, Set<MemberId> removed) {
        /** Returns an empty set of changes. */
        public static <M> Changes<M> none() {
            return new Changes<>(new LinkedHashMap<>(), new LinkedHashSet<>());
        }

        /** Returns a copy that adds or updates a member, clearing any earlier removal. */
        public Changes<M> with(MemberId id, M member) {
            Changes<M> copy = copy();
            copy.put.put(id, member);
            copy.removed.remove(id);
            return copy;
        }

        /** Returns a copy that marks a member as removed. */
        public Changes<M> without(MemberId id) {
            Changes<M> copy = copy();
            copy.put.remove(id);
            copy.removed.add(id);
            return copy;
        }

        /** Returns a copy without any record of a member. */
        public Changes<M> forgetting(MemberId id) {
            Changes<M> copy = without(id);
            copy.removed.remove(id);
            return copy;
        }

        private Changes<M> copy() {
            return new Changes<>(new LinkedHashMap<>(put), new LinkedHashSet<>(removed));
        }
    }

    /**
     * Reads the changes, which are empty if the file does not exist.
     *
     * @throws StateFileException if the file is invalid or belongs to another cluster
     */
    public Changes<M> read() {
        return file.read(this::changes).orElseGet(Changes::none);
    }

    /**
     * Logs a warning for each configured member that the file records as removed. Such a mismatch is expected after a
     * member has been removed, but after a restore from backup it indicates that the file is stale.
     */
    public void warnAboutRemoved(Changes<M> changes, Collection<MemberId> configured) {
        for (MemberId id : configured) {
            if (changes.removed().contains(id)) {
                LOG.warn(
                        "configured member {} is recorded as removed in {} and will be rejected. If the cluster was"
                                + " restored from a backup, stop this process, delete the file and restart; otherwise"
                                + " remove the member from the configuration",
                        id,
                        path);
            }
        }
    }

    private Changes<M> changes(JsonObject all) {
        checkCluster(ClusterId.parse(required(all, CLUSTER).getAsString()));
        Changes<M> changes = Changes.none();
        for (JsonElement element : required(all, "put").getAsJsonArray()) {
            JsonObject member = element.getAsJsonObject();
            MemberId id = MemberId.parse(required(member, "id").getAsString());
            changes.put().put(id, parse.apply(id, member));
        }
        for (JsonElement id : required(all, "removed").getAsJsonArray()) {
            MemberId removed = MemberId.parse(id.getAsString());
            changes.put().remove(removed);
            changes.removed().add(removed);
        }
        return changes;
    }

    /**
     * Rejects a file that belongs to another cluster. Checking member IDs is not enough, because users can assign the
     * same IDs in different clusters.
     */
    private void checkCluster(ClusterId stored) {
        if (!stored.equals(cluster)) {
            throw new StateFileException(
                    path,
                    "belongs to cluster " + stored + ", not " + cluster
                            + "; use a different --state-dir or move the file");
        }
    }

    /**
     * Replaces the file atomically and durably. Call before applying the changes.
     *
     * @throws StateFileException if the file cannot be written
     */
    public void write(Changes<M> changes) {
        List<Object> put = new ArrayList<>();
        changes.put().values().forEach(member -> put.add(document.apply(member)));
        file.write(new Content(cluster, put, changes.removed()));
    }
}
