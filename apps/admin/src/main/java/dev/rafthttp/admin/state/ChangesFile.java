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
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that keeps changes of the members that were made through the API. After a restart with the same options, the
 * process reads them again. The file holds members that were added or changed, which take precedence over the options,
 * and members that were removed. Or it holds all members, and those of the options no longer count. Not thread-safe.
 *
 * @param <M> what is known of a member. Its JSON has the member's {@code id}
 */
public final class ChangesFile<M> {
    private static final Logger LOG = LoggerFactory.getLogger(ChangesFile.class);
    private static final String CLUSTER = "cluster";

    private final Path path;
    private final JsonFile file;
    private final ClusterId cluster;
    private final BiFunction<MemberId, JsonObject, M> parse;
    private final Function<M, ?> document;

    /** The content of the file. */
    private record Kept(ClusterId cluster, List<Object> put, Set<MemberId> removed, Optional<Boolean> whole) {}

    /**
     * @param path the file, which need not exist
     * @param cluster the cluster of these members. A file of another cluster is refused
     * @param parse reads a member. May throw whatever Gson and the project's parsers throw
     * @param document makes the document of a member that {@link dev.rafthttp.admin.json.Documents} writes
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
     * The changes.
     *
     * @param <M> what is known of a member
     * @param put members that were added or changed
     * @param removed members that were removed
     * @param isWhole whether {@code put} has all members, so that those of the options no longer count
     */
    public record Changes<M>(Map<MemberId, M> put, Set<MemberId> removed, boolean isWhole) {
        /** No changes yet. */
        public static <M> Changes<M> none() {
            return new Changes<>(new LinkedHashMap<>(), new LinkedHashSet<>(), false);
        }

        /** All members, in place of those of the options. */
        public static <M> Changes<M> whole(Map<MemberId, M> members, Set<MemberId> removed) {
            return new Changes<>(new LinkedHashMap<>(members), new LinkedHashSet<>(removed), true);
        }

        /** A copy in which a member is added or changed, even if it had been removed. */
        public Changes<M> with(MemberId id, M member) {
            Changes<M> copy = copy();
            copy.put.put(id, member);
            copy.removed.remove(id);
            return copy;
        }

        /** A copy in which a member is removed. */
        public Changes<M> without(MemberId id) {
            Changes<M> copy = copy();
            copy.put.remove(id);
            copy.removed.add(id);
            return copy;
        }

        /** A copy that says nothing about a member. */
        public Changes<M> forgetting(MemberId id) {
            Changes<M> copy = without(id);
            copy.removed.remove(id);
            return copy;
        }

        private Changes<M> copy() {
            return new Changes<>(new LinkedHashMap<>(put), new LinkedHashSet<>(removed), isWhole);
        }
    }

    /**
     * Reads the file. Returns no changes if there is none.
     *
     * @throws StateFileException if the file cannot be understood, or belongs to another cluster
     */
    public Changes<M> read() {
        return file.read(this::changes).orElseGet(Changes::none);
    }

    /**
     * Warns of members that the options name, and that the file lists as removed. That is right after a removal, and wrong after the
     * cluster has been restored from an earlier backup.
     */
    public void warnOfRemoved(Changes<M> changes, Collection<MemberId> configured) {
        for (MemberId id : configured) {
            if (changes.removed().contains(id)) {
                LOG.warn(
                        "member {} is in the options, but {} lists it as removed, so it is refused and will stop. If the cluster was restored from a backup, stop this process, delete that file, and start again. Otherwise take the member out of the options",
                        id,
                        path);
            }
        }
    }

    private Changes<M> changes(JsonObject all) {
        checkCluster(ClusterId.parse(required(all, CLUSTER).getAsString()));
        JsonElement isWhole = all.get("whole");
        Changes<M> changes =
                isWhole != null && isWhole.getAsBoolean() ? Changes.whole(Map.of(), Set.of()) : Changes.none();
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
     * Refuses the file of another cluster. Its members could not be told apart by their IDs, which users may choose.
     */
    private void checkCluster(ClusterId kept) {
        if (!kept.equals(cluster)) {
            throw new StateFileException(
                    path,
                    "is of cluster " + kept + ", not of this cluster, " + cluster
                            + ": use another --state-dir, or move the file away");
        }
    }

    /**
     * Replaces the file, in one step, durably. Call before the changes take effect.
     *
     * @throws StateFileException if it cannot be written
     */
    public void write(Changes<M> changes) {
        List<Object> put = new ArrayList<>();
        changes.put().values().forEach(member -> put.add(document.apply(member)));
        Optional<Boolean> whole = changes.isWhole() ? Optional.of(true) : Optional.empty();
        file.write(new Kept(cluster, put, changes.removed(), whole));
    }
}
