package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.interop.follower.Founders;
import dev.rafthttp.interop.follower.SidecarFollower;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.tls.PeerTls;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a Java follower that joins an etcd cluster through a sidecar using the etcd dialect. */
@Tag("etcd")
class SidecarMemberIT extends JavaMemberInterop<SidecarFollower> {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /**
     * The number of batches to write. Their total number of entries exceeds the 5,000 that a leader retains for slow
     * followers.
     */
    private static final int BATCHES = 6;

    private static final int BATCH_SIZE = 1_000;

    private final URI node = FreeUrls.next();
    private final List<ChildProcess> sidecars = new ArrayList<>();
    private Command command;

    @Override
    Optional<PeerTls> tls(String name) {
        return Optional.empty();
    }

    /** Makes the leader compact its log early. */
    @Override
    List<String> etcdOptions() {
        return List.of("--snapshot-count=100");
    }

    @Override
    SidecarFollower javaMember(String name, Founders founders) {
        command = SidecarLauncher.named(name)
                .listenNode(node)
                .snapshotDir(directory.resolve("sidecar-snapshots"))
                .options("--peer-dialect=etcd", "--server-version=" + release.version())
                .options(founders.options())
                .fromClassPath();
        startSidecar();
        return new SidecarFollower(name, founders, node, snapshotData());
    }

    private Path snapshotData() {
        return directory.resolve("received.db");
    }

    private void startSidecar() {
        sidecars.add(command.start(directory.resolve("sidecar.log")));
    }

    @AfterEach
    void closeSidecars() {
        Closeables.closeAll(sidecars);
    }

    @Test
    void shouldCatchUpFromSnapshotAfterSidecarRestart() {
        assertThat(voters()).contains(java.id().toString()).hasSize(3);
        put(a, "all-up", 300, 64);
        put(b, "large", 3, 1_000_000);
        assertPutsApplied();
        propose("proposed", "by the member behind the sidecar");
        assertPutsApplied();
        requestReadIndex();
        awaitClusterVersion(release.clusterVersion());

        sidecars.get(0).kill();
        EtcdMember leader = leader();
        for (int i = 0; i < BATCHES; i++) {
            put(leader, "away-" + i, BATCH_SIZE, 16);
        }
        startSidecar();
        await("snapshot to arrive")
                .atMost(TIMEOUT)
                .until(() -> java.receivedTypes().contains(MessageType.MsgSnap));
        assertThat(revisionOf(snapshotData())).isEqualTo(revision(leader));
        clearExpectedPuts();

        EtcdMember killed = leader();
        assertQuorumWithout(killed, other(killed), "leader-down");

        assertThat(java.receivedTypes())
                .contains(MessageType.MsgApp, MessageType.MsgHeartbeat, MessageType.MsgVote)
                .contains(MessageType.MsgSnap, MessageType.MsgReadIndexResp);
        assertThat(java.failures()).isEmpty();
        assertThat(java.removals()).isEmpty();
        ExpectedWarnings expected = new ExpectedWarnings();
        expected.markDisrupted("c", java.id().toString());
        assertThat(warnings()).allMatch(expected::matches);
    }

    /** Returns the revision of a snapshot file. etcd's tool reads the entire file, which also validates it. */
    private long revisionOf(Path snapshotData) {
        JsonObject status = JsonParser.parseString(Command.of(
                                release.snapshotTool(),
                                "snapshot",
                                "status",
                                snapshotData.toString(),
                                "--write-out=json")
                        .timeout(TIMEOUT)
                        .check())
                .getAsJsonObject();
        return status.get("revision").getAsLong();
    }
}
