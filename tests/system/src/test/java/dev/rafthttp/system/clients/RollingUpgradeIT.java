package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.NodeSocket;
import dev.rafthttp.testkit.Toolchains;
import dev.rafthttp.testkit.WriteLoad;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades members one at a time from the baseline to this build, and runs the baseline's nodes behind this build's
 * sidecars. The {@code upgrade.baseline} property must name the directory that {@code .ci/build-baseline} prints.
 */
@Tag("upgrade")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RollingUpgradeIT {
    private static final int GROUPS = 8;
    private static final int WRITES_PER_PHASE = 30;

    /** Raises the snapshot timeout, because a throttled transfer on a loaded machine can exceed the default. */
    private static final String[] SIDECAR_OPTIONS = {"--peer-compression=zstd", "--peer-snapshot-timeout=5m"};

    private static final int BYTES_BEFORE_UPGRADE = 8 << 20;

    /** At this rate the whole snapshot takes half a minute, so it is still in flight when the receiver stops. */
    private static final int RATE_BEFORE_UPGRADE = 1 << 20;

    /** At this rate only an upload that resumes can reach {@link #BYTES_BEFORE_UPGRADE} within the timeout. */
    private static final int RATE_AFTER_UPGRADE = 32 << 10;

    private static final int SNAPSHOT_BYTES = 32 << 20;

    /** Contains the member logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<RaftMember> members = new ArrayList<>();
    private final AcknowledgedWrites writes = new AcknowledgedWrites();

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
    }

    /** Upgrades the nodes and sidecars of an examples/etcd-raft/sharded cluster under write load. */
    @Test
    void shouldKeepWritesDuringRollingUpgrade() throws IOException {
        Path oldNode = buildOldGoNode("./sharded");
        Path newNode = ExampleStore.SHARDED.build(directory);
        for (String id : List.of("a", "b", "c")) {
            addMember(id);
        }
        for (RaftMember member : members) {
            member.startSidecar(oldLauncher(), SIDECAR_OPTIONS);
            startNode(member, oldNode);
        }
        awaitCompressedCluster();

        try (WriteLoad load = WriteLoad.start(members.stream().map(this::client).toList(), Duration.ofMillis(100))) {
            for (RaftMember member : members) {
                load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
                assertThat(member.terminate()).containsExactly(0, 0);
                load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
                member.startSidecar(SIDECAR_OPTIONS);
                startNode(member, newNode);
                awaitCompressedCluster();
            }
            load.awaitMore(WRITES_PER_PHASE, RaftMember.TIMEOUT);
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
                baseline().getFileName(),
                writes.size(),
                GROUPS,
                writes.missingFrom(stored).size());
        assertThat(writes.missingFrom(stored)).isEmpty();
    }

    @Test
    void shouldServeGoClientOfBaseline() throws IOException {
        catchUpBehindNewSidecars(buildOldGoNode("."), 1_400);
    }

    @Test
    void shouldServeJavaClientOfBaseline() throws IOException {
        catchUpBehindNewSidecars(buildOldJavaNode(), 5_600);
    }

    /** Two nodes commit so many writes that the third one, which is down meanwhile, needs a snapshot. */
    private void catchUpBehindNewSidecars(Path oldNode, int writesToForceSnapshot) throws IOException {
        for (String id : List.of("a", "b", "c")) {
            addMember(id);
        }
        for (RaftMember member : members) {
            // The Java node leaves the peers to its sidecar's options.
            member.startSidecar(members.stream()
                    .filter(peer -> peer != member)
                    .map(peer -> "--peer=" + peer.id() + "=" + peer.peers())
                    .toArray(String[]::new));
        }
        List<RaftMember> majority = members.subList(0, 2);
        RaftMember late = members.get(2);
        // The Java node begins a cluster only with all members.
        for (RaftMember member : members) {
            member.startNode(oldNode, StoreCluster.urls(members));
        }
        eventually("the first write")
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> late.put("first", "value"));
        late.killNode();
        try (WriteLoad load = WriteLoad.start(
                Collections.nCopies(16, majority).stream()
                        .flatMap(List::stream)
                        .map(this::client)
                        .toList(),
                Duration.ZERO)) {
            load.awaitMore(writesToForceSnapshot, RaftMember.TIMEOUT);
        }

        late.startNode(oldNode, StoreCluster.urls(members));

        for (String key : writes.missingFrom(Map.of())) {
            assertThat(late.requestUntilOk("GET", "/kv/" + key, "")).isEqualTo(key.replace("key", "value"));
        }
        eventually("a snapshot at " + late)
                .untilAsserted(() -> assertThat(late.curl("/metrics").check())
                        .containsPattern("(?m)^etcd_network_snapshot_receive_success\\S* [1-9]"));
    }

    /**
     * A snapshot fails when the receiving node stops, and Raft's next attempt continues from the data that the old
     * build has stored. The sender runs the old build in the first round, and the new build in the second.
     */
    @Test
    void shouldResumeSnapshotWhenReceiverIsUpgraded() throws IOException {
        RaftMember a = addMember("a");
        RaftMember b = addMember("b");
        members.forEach(member -> member.startSidecar(oldLauncher(), SIDECAR_OPTIONS));

        upgradeDuringSnapshot(a, b);
        upgradeDuringSnapshot(b, a);
    }

    private void upgradeDuringSnapshot(RaftMember sender, RaftMember receiver) throws IOException {
        byte[] data = new byte[SNAPSHOT_BYTES];
        new Random(1).nextBytes(data);
        try (TestNode sendingNode = attach(sender, receiver)) {
            limitSnapshots(sender, RATE_BEFORE_UPGRADE);
            NodeSocket interrupted;
            TestNode oldNode = attach(receiver, sender);
            try (oldNode) {
                interrupted = sendSnapshot(sendingNode, sender, receiver, data);
                eventually("the start of the snapshot").until(() -> storedBytes(sender) >= BYTES_BEFORE_UPGRADE);
            }
            assertThat(TestNode.result(interrupted)).isNotEmpty();

            assertThat(receiver.terminateSidecar()).isZero();
            receiver.startSidecar(SIDECAR_OPTIONS);

            try (TestNode newNode = attach(receiver, sender)) {
                limitSnapshots(sender, RATE_AFTER_UPGRADE);
                NodeSocket resumed = sendSnapshot(sendingNode, sender, receiver, data);
                eventually("the resumed snapshot").until(() -> storedBytes(sender) >= BYTES_BEFORE_UPGRADE);
                limitSnapshots(sender, 0);
                ByteArrayOutputStream received = new ByteArrayOutputStream();
                newNode.fetch(newNode.nextOffer(), received, "");
                assertThat(received.toByteArray()).isEqualTo(data);
                assertThat(TestNode.result(resumed)).isEmpty();
            }
        }
    }

    private static NodeSocket sendSnapshot(TestNode node, RaftMember sender, RaftMember receiver, byte[] data)
            throws IOException {
        eventually("a connection to " + receiver).until(() -> peers(sender).allMatch(peer -> peer.has("activeSince")));
        return node.sendSnapshot(snapshotFor(receiver), new ByteArrayInputStream(data));
    }

    private static Path baseline() {
        return Path.of(Objects.requireNonNull(
                System.getProperty("upgrade.baseline"), "upgrade.baseline is not set; run .ci/run full upgrade"));
    }

    private static Path oldLauncher() {
        return baseline().resolve("apps/dist/target/rafthttp/bin/rafthttp");
    }

    private RaftMember addMember(String id) throws IOException {
        RaftMember member = new RaftMember(id, directory, URI.create("unix:" + directory.resolve(id + ".sock")));
        members.add(member);
        return member;
    }

    private static TestNode attach(RaftMember member, RaftMember peer) throws IOException {
        TestNode node = member.attach();
        assertThat(node.setMembers(
                        TestNode.member(MemberId.parse(peer.id()), Member.Status.STATUS_VOTER, peer.peers())))
                .isEmpty();
        return node;
    }

    private Path buildOldGoNode(String main) {
        Path program = directory.resolve("old-node");
        Toolchains.go(baseline().resolve("examples/etcd-raft").toString(), "build", "-o", program, main)
                .check();
        return program;
    }

    private Path buildOldJavaNode() throws IOException {
        Path target = baseline().resolve("examples/microraft/target");
        String classPath = directory + ":" + target.resolve("classes") + ":" + target.resolve("lib") + "/*";
        String main = "dev.rafthttp.kvstore.node.StoreMain";
        Path source = baseline().resolve("tests/system/src/test/java/" + main.replace('.', '/') + ".java");
        Command.of(Jvm.JAVA.resolveSibling("javac"), "-proc:none", "-cp", classPath, "-d", directory, source)
                .check();
        return Jvm.script(
                directory.resolve("old-node"),
                Command.of(
                        Jvm.JAVA,
                        "-Djava.io.tmpdir=" + directory,
                        "-Dlogback.configurationFile=kvstore-logback.xml",
                        "-cp",
                        classPath,
                        main));
    }

    private void startNode(RaftMember member, Path program) throws IOException {
        member.startNode(program, StoreCluster.urls(members), "--groups=" + GROUPS, "--election-timeout=5s");
    }

    private WriteLoad.Client client(RaftMember member) {
        return number -> {
            member.put("key-" + number, "value-" + number);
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

    private static Envelope snapshotFor(RaftMember receiver) {
        SnapshotMetadata.Builder metadata =
                SnapshotMetadata.newBuilder().setTerm(1).setIndex(1);
        Message message = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(1)
                .setTo(2)
                .setTerm(1)
                .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
                .build();
        return new Envelope(MemberId.parse(receiver.id()), 1, message);
    }

    private static void limitSnapshots(RaftMember member, int bytesPerSecond) {
        String json = "{\"bytesPerSecond\": " + bytesPerSecond + "}";
        member.curl("/v1/snapshot-rate", "-X", "PUT", "-H", "Content-Type: application/json", "-d", json)
                .check();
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
                .filter(transfer -> transfer.get("direction").getAsString().equals("to"));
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
