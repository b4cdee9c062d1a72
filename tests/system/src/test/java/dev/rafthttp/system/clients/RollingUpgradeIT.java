package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Toolchains;
import dev.rafthttp.testkit.WriteLoad;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Performs a rolling upgrade of a three-member examples/go-raft/sharded cluster (nodes and sidecars) from a baseline
 * build to this build, under write load. The {@code upgrade.baseline} property must point to a checkout with a built
 * distribution.
 */
@Tag("upgrade")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RollingUpgradeIT {
    private static final int GROUPS = 8;
    private static final int WRITES_PER_PHASE = 30;

    /** Raises the snapshot timeout, because a restart on a loaded machine can exceed the default. */
    private static final String[] SIDECAR_OPTIONS = {"--peer-compression=zstd", "--peer-snapshot-timeout=5m"};

    /**
     * A group that the store does not use. The old build of the store ignores this group's messages, so their snapshot data remains in
     * the sidecar.
     */
    private static final long SPARE_GROUP = GROUPS + 1;

    private static final int STORED_INDEX = 1;
    private static final int IN_FLIGHT_INDEX = 2;

    /** At this rate the transfer takes over four minutes, so it stays in flight until the limit is removed. */
    private static final int SNAPSHOT_RATE = 32 << 10;

    private static final int SNAPSHOT_BYTES = 8 << 20;

    /** Contains the member logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<RaftMember> members = new ArrayList<>();
    private final AcknowledgedWrites writes = new AcknowledgedWrites();
    private final byte[] snapshotData = new byte[SNAPSHOT_BYTES];

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
    }

    @Test
    void shouldKeepWritesAndStateDuringRollingUpgrade() throws IOException {
        Path baseline = Path.of(Objects.requireNonNull(
                System.getProperty("upgrade.baseline"), "upgrade.baseline is not set; run .ci/run full upgrade"));
        Path oldNode = build(baseline.resolve("examples/go-raft").toString(), "old-node");
        Path newNode = build("examples/go-raft", "new-node");
        new Random(1).nextBytes(snapshotData);
        for (String id : List.of("a", "b", "c")) {
            members.add(new RaftMember(id, directory, URI.create("unix:" + directory.resolve(id + ".sock"))));
        }
        for (RaftMember member : members) {
            member.startSidecar(baseline.resolve("apps/dist/target/rafthttp/bin/rafthttp"), SIDECAR_OPTIONS);
            startNode(member, oldNode);
        }
        awaitCompressedCluster();

        try (WriteLoad load = WriteLoad.start(members.stream().map(this::client).toList(), Duration.ofMillis(100))) {
            // The snapshot sender runs the old build in the first two rounds and the new build in the third.
            for (int i = 0; i < members.size(); i++) {
                upgrade(members.get(i), members.get((i + 1) % members.size()), newNode, load);
            }
        }

        Map<String, String> stored = eventually("equal replicas")
                .until(
                        () -> members.stream()
                                .map(RollingUpgradeIT::keys)
                                .distinct()
                                .toList(),
                        copies -> copies.size() == 1)
                .get(0);
        System.out.printf(
                "upgrade from %s: %d acknowledged writes in %d groups, %d lost; 3 equal replicas%n",
                baseline.getFileName(),
                writes.size(),
                GROUPS,
                writes.missingFrom(stored).size());
        assertThat(writes.missingFrom(stored)).isEmpty();
    }

    private void upgrade(RaftMember member, RaftMember snapshotSender, Path newNode, WriteLoad load)
            throws IOException {
        sendSnapshot(snapshotSender, member, STORED_INDEX);
        awaitSnapshot(member, STORED_INDEX);
        limitSnapshots(snapshotSender, SNAPSHOT_RATE);
        sendSnapshot(snapshotSender, member, IN_FLIGHT_INDEX);
        eventually("the first part of the snapshot").until(() -> storedBytes(snapshotSender) > 0);
        load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
        JsonObject peers = member.sidecarJson("/v1/peers");

        assertThat(member.terminate()).containsExactly(0, 0);
        long beforeRestart = storedBytes(snapshotSender);
        load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
        member.startSidecar(SIDECAR_OPTIONS);

        // The options list no peers and the node is not running, so the peers must come from the state directory.
        assertThat(member.sidecarJson("/v1/peers")).isEqualTo(peers);
        assertThat(snapshotAt(member, STORED_INDEX)).hasBinaryContent(snapshotData);
        // Attach curl in place of the node, because the new node would delete snapshot data that it does not expect.
        ChildProcess reader = member.curl("/v1/messages", "-o", "/dev/null").start(directory.resolve("reader.log"));
        try (reader) {
            eventually("the resumed snapshot").until(() -> storedBytes(snapshotSender) > beforeRestart);
            assertThat(transfers(snapshotSender))
                    .singleElement()
                    .satisfies(transfer -> assertThat(
                                    transfer.getAsJsonObject("retries").keySet())
                            .isNotEmpty()
                            .doesNotContain("upload_lost"));
            limitSnapshots(snapshotSender, 0);
            awaitSnapshot(member, IN_FLIGHT_INDEX);
            assertThat(snapshotAt(member, IN_FLIGHT_INDEX)).hasBinaryContent(snapshotData);
        }
        startNode(member, newNode);

        awaitCompressedCluster();
        load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
        System.out.printf(
                "member %s upgraded: peers and stored snapshot read; upload resumed after %d bytes%n",
                member.id(), beforeRestart);
    }

    private Path build(String module, String name) {
        Path program = directory.resolve(name);
        Toolchains.go(module, "build", "-o", program, "./sharded").check();
        return program;
    }

    private void startNode(RaftMember member, Path program) throws IOException {
        String urls =
                members.stream().map(each -> each.id() + "=" + each.peers()).collect(Collectors.joining(","));
        member.startNode(program, urls, "--groups=" + GROUPS, "--election-timeout=5s");
    }

    private WriteLoad.Client client(RaftMember member) {
        return number -> {
            int status = member.request("PUT", "/kv/key-" + number, "value-" + number)
                    .statusCode();
            if (status != 200) {
                throw new IOException("status " + status);
            }
            writes.add("key-" + number, "value-" + number);
        };
    }

    private static Map<String, String> keys(RaftMember member) {
        return new Gson().fromJson(member.requestUntilOk("GET", "/kv/", ""), new TypeToken<Map<String, String>>() {});
    }

    /** Waits until every group has a leader and all streams are attached and compressed. */
    private void awaitCompressedCluster() {
        for (RaftMember member : members) {
            eventually("leaders and compressed streams at " + member).untilAsserted(() -> {
                assertThat(member.status().get("leaderless").getAsInt()).isZero();
                assertThat(peers(member)).hasSize(2).allSatisfy(peer -> {
                    for (String name : List.of("msgapp", "message")) {
                        JsonObject lane = peer.getAsJsonObject("lanes").getAsJsonObject(name);
                        assertThat(lane.get("attached").getAsBoolean()).isTrue();
                        assertThat(lane.get("encoding")).asString().contains("\"compression\":\"zstd\"");
                    }
                });
            });
        }
    }

    private void sendSnapshot(RaftMember from, RaftMember to, int index) throws IOException {
        SnapshotMetadata.Builder metadata =
                SnapshotMetadata.newBuilder().setTerm(1).setIndex(index);
        Message message = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(1)
                .setTo(2)
                .setTerm(1)
                .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
                .build();
        Path body = directory.resolve("snapshot-request");
        try (DataOutputStream out = new DataOutputStream(Files.newOutputStream(body))) {
            out.writeBytes("ENVELOPE");
            out.writeLong(SPARE_GROUP);
            out.writeLong(Long.parseLong(to.id(), 16));
            out.writeLong(message.getSerializedSize());
            message.writeTo(out);
            out.write(snapshotData);
        }
        from.curl("/v1/snapshots", "-H", "Content-Type: application/octet-stream", "--data-binary", "@" + body)
                .check();
    }

    private static void limitSnapshots(RaftMember member, int bytesPerSecond) {
        String json = "{\"bytesPerSecond\": " + bytesPerSecond + "}";
        member.curl("/v1/snapshot-rate", "-X", "PUT", "-H", "Content-Type: application/json", "-d", json)
                .check();
    }

    private static String snapshotId(int index) {
        return SPARE_GROUP + "-1-" + index;
    }

    private static void awaitSnapshot(RaftMember member, int index) {
        eventually("snapshot " + snapshotId(index) + " at " + member)
                .until(() -> objects(member.sidecarJson("/v1/snapshots"), "snapshots")
                        .anyMatch(snapshot -> snapshot.get("id").getAsString().equals(snapshotId(index))));
    }

    private Path snapshotAt(RaftMember member, int index) {
        Path file = directory.resolve("snapshot-response");
        member.curl("/v1/snapshots/" + snapshotId(index), "-o", file.toString()).check();
        return file;
    }

    /** Returns the number of bytes of the in-flight snapshot that the receiver has acknowledged. */
    private static long storedBytes(RaftMember sender) {
        return transfers(sender)
                .mapToLong(transfer -> transfer.get("bytes").getAsLong())
                .sum();
    }

    private static Stream<JsonObject> transfers(RaftMember sender) {
        return peers(sender)
                .flatMap(peer -> objects(peer, "snapshots"))
                .filter(transfer -> transfer.get("direction").getAsString().equals("to")
                        && transfer.get("index").getAsInt() == IN_FLIGHT_INDEX);
    }

    private static Stream<JsonObject> peers(RaftMember member) {
        return objects(member.sidecarJson("/v1/status"), "peers");
    }

    private static Stream<JsonObject> objects(JsonObject parent, String name) {
        return Stream.ofNullable(parent.getAsJsonArray(name))
                .flatMap(array -> array.asList().stream())
                .map(JsonElement::getAsJsonObject);
    }

    private static ConditionFactory eventually(String description) {
        return await(description).atMost(RaftMember.TIMEOUT).pollInterval(Duration.ofMillis(250));
    }
}
