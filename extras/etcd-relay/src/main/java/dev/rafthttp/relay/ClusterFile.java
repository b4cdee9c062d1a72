package dev.rafthttp.relay;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.state.JsonFile;
import dev.rafthttp.admin.state.StateFileException;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Persists the discovered membership in {@code cluster.json}, so that the relay can start while all its targets are
 * down. Not thread-safe.
 */
final class ClusterFile {
    private final Path path;
    private final JsonFile file;

    /**
     * The saved membership.
     *
     * @param members the routed members
     * @param former the members whose removal was confirmed, oldest first
     */
    record Learned(Map<MemberId, RelayMember> members, Set<MemberId> former) {}

    private record Document(
            ClusterId cluster, Optional<MemberId> local, List<MemberDocument> members, Set<MemberId> former) {}

    ClusterFile(Path directory) {
        path = directory.resolve("cluster.json");
        file = new JsonFile(path);
    }

    /**
     * Returns the identity of the relay that wrote the file, or empty if the file does not exist.
     *
     * @param local the expected name or ID of the local member, or empty for a standalone relay
     * @param cluster the expected cluster, or empty to accept any
     * @throws StateFileException if the file is invalid or belongs to another relay
     */
    Optional<Identity> identity(Optional<String> local, Optional<ClusterId> cluster) {
        return file.read(json -> {
            Optional<MemberId> savedLocal = localIn(json);
            Optional<String> name = array(json, "members").stream()
                    .map(JsonElement::getAsJsonObject)
                    .filter(member -> savedLocal.equals(Optional.of(MemberId.parse(text(member, "id")))))
                    .map(member -> text(member, "name"))
                    .findAny();
            if (!local.equals(name) && !local.equals(savedLocal.map(MemberId::toString))) {
                throw mismatch(describe(name), describe(local));
            }
            return new Identity(cluster.orElse(clusterIn(json)), savedLocal, List.of(), Optional.empty());
        });
    }

    /**
     * Returns the saved membership, or empty if the file does not exist.
     *
     * @throws StateFileException if the file is invalid or belongs to another relay
     */
    Optional<Learned> read(Topology topology) {
        return file.read(json -> {
            if (!clusterIn(json).equals(topology.cluster())) {
                throw mismatch("cluster " + clusterIn(json), "cluster " + topology.cluster());
            }
            if (!localIn(json).equals(topology.local())) {
                throw mismatch(describe(localIn(json)), describe(topology.local()));
            }
            Map<MemberId, RelayMember> members = new LinkedHashMap<>();
            for (JsonElement each : array(json, "members")) {
                MemberId id = MemberId.parse(text(each.getAsJsonObject(), "id"));
                members.put(id, MemberDocument.parseSaved(id, each.getAsJsonObject(), topology));
            }
            Set<MemberId> former = new LinkedHashSet<>();
            array(json, "former").forEach(id -> former.add(MemberId.parse(id.getAsString())));
            return new Learned(members, former);
        });
    }

    /**
     * Replaces the file atomically and durably.
     *
     * @throws StateFileException if the write fails
     */
    void write(Topology topology, Learned learned) {
        List<MemberDocument> members = learned.members().values().stream()
                .map(member -> MemberDocument.of(member, topology))
                .toList();
        file.write(new Document(topology.cluster(), topology.local(), members, learned.former()));
    }

    private static ClusterId clusterIn(JsonObject json) {
        return ClusterId.parse(text(json, "cluster"));
    }

    private static Optional<MemberId> localIn(JsonObject json) {
        return Optional.ofNullable(json.get("local")).map(id -> MemberId.parse(id.getAsString()));
    }

    private static String text(JsonObject json, String key) {
        return JsonFile.required(json, key).getAsString();
    }

    private static List<JsonElement> array(JsonObject json, String key) {
        return JsonFile.required(json, key).getAsJsonArray().asList();
    }

    private static String describe(Optional<?> local) {
        return local.map(member -> "the relay for member " + member).orElse("a standalone relay");
    }

    private StateFileException mismatch(String found, String expected) {
        return new StateFileException(
                path, "belongs to " + found + ", not " + expected + "; use a different --state-dir or move the file");
    }
}
