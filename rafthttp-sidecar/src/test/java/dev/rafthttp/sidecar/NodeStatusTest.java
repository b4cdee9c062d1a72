package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.internal.node.NodeProblems;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.net.http.HttpClient;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class NodeStatusTest extends SidecarPair {

    private JsonObject raftOfA() throws Exception {
        return status(nodeA).getAsJsonObject("raft");
    }

    @Test
    void shouldReportNeitherLeaderNorOwnVoteWhenNodeDetaches() throws Exception {
        connect();
        send(Sidecars.message(0).toBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setTerm(3)
                .build());
        await().atMost(AWAIT_TIMEOUT).until(() -> raftOfA().has("leader"));

        sender().close();

        await().atMost(AWAIT_TIMEOUT)
                .until(() -> !nodeStatus(nodeA).get("attached").getAsBoolean());
        JsonObject raft = raftOfA();
        assertThat(raft.keySet()).contains("stale", "lastLeader").doesNotContain("leader");
        assertThat(raft.getAsJsonObject("quorum").get("connected").getAsInt()).isLessThan(2);
        assertThat(get(nodeA.resolve("/metrics")).body()).contains("rafthttp_raft_leaders{member=\"a\"} 0");
    }

    @Test
    void shouldKeepNameAndDropsOfRemovedPeer() throws Exception {
        a();
        Member carl = TestNode.member(new MemberId(0xc), Member.Status.STATUS_VOTER, Sidecars.freeUrl()).toBuilder()
                .setName("carl")
                .build();
        assertThat(sender().setMembers(carl)).isEmpty();
        send(Sidecars.message(1).toBuilder().setTo(0xc).build());
        await().atMost(AWAIT_TIMEOUT).until(() -> status(nodeA).get("dropped").getAsLong() == 1);

        assertThat(sender().setMembers(TestNode.member(new MemberId(0xc), Member.Status.STATUS_REMOVED)))
                .isEmpty();

        JsonObject status = status(nodeA);
        assertThat(status.get("peers").toString()).doesNotContain("carl");
        assertThat(status.getAsJsonObject("names").get("c").getAsString()).isEqualTo("carl");
        assertThat(status.get("dropped").getAsLong()).isEqualTo(1);
    }

    @Test
    void shouldReportProblemOnReceiverUntilSnapshotFits() throws Exception {
        SidecarOptions options = Sidecars.withQuota(optionsOfB(), 100_000);
        b(options);
        a();
        awaitStreams();
        var leftover = Files.write(options.snapshotDir().resolve("leftover"), new byte[90_000]);
        Envelope snapshot = Envelope.of(Sidecars.snapshot(50_000));

        assertThat(TestNode.result(sender().sendSnapshot(snapshot))).contains("not enough space");

        assertThat(status(nodeB).get("problems").toString()).contains("snapshot_dir_full", "--max-snapshot-dir-bytes");
        assertThat(get(nodeB.resolve("/metrics")).body())

                // The lock file has a few bytes too.
                .containsPattern("rafthttp_snapshot_dir_used_bytes 90\\d{3}\\.0")
                .containsPattern("rafthttp_snapshot_dir_available_bytes 9\\d{3}\\.0");

        Files.delete(leftover);
        // The sender pauses only the group whose snapshot was rejected.
        running.add(0, sender().sendSnapshot(new Envelope(Sidecars.B, 7, Sidecars.snapshot(60_000))));
        receiver().nextSnapshot();
        assertThat(status(nodeB).get("problems").toString()).doesNotContain("snapshot_dir_full");
    }

    @Test
    void shouldShowProblemsOfJavaNodeAfterReconnectAndKeepCauseOfStop() throws Exception {
        SidecarOptions options = optionsOfA();
        Sidecar first = start(options);
        SidecarClient client = SidecarClient.builder(
                        nodeA, Sidecars.A, options.cluster().id())
                .build(envelope -> RaftCallback.ACCEPTED);
        running.add(0, client);
        NodeProblems problems = NodeProblems.of(client);
        problems.set(7, "Group 7 stopped at index 3");
        client.start();
        await().atMost(AWAIT_TIMEOUT).until(() -> problemsOfA().contains("Group 7 stopped at index 3"));

        problems.set(8, "Group 8 stopped");
        problems.clear(7);
        await().atMost(AWAIT_TIMEOUT).until(() -> !problemsOfA().contains("Group 7"));
        first.close();
        start(options);
        await().atMost(AWAIT_TIMEOUT)
                .ignoreExceptions()
                .until(() -> problemsOfA().contains("Group 8 stopped"));
        assertThat(get(nodeA.resolve("/readyz")).statusCode()).isEqualTo(200);

        problems.memberStopped("the disk is full");

        assertThat(client.stopped()).succeedsWithin(AWAIT_TIMEOUT);
        await().atMost(AWAIT_TIMEOUT).until(() -> problemsOfA().contains("no_node"));
        assertThat(problemsOfA()).contains("This member has stopped: the disk is full", "Group 8 stopped");
        assertThat(get(nodeA.resolve("/readyz")).statusCode()).isEqualTo(503);

        attach(options);
        await().atMost(AWAIT_TIMEOUT).until(() -> !problemsOfA().contains("stopped"));

        try (EventReader events = EventReader.open(HttpClient.newHttpClient(), nodeA, "0000000000000000-0-0")) {
            events.await("node-attached");
            events.await("replica-failed", "Group 8 stopped");
            events.await("member-stopped", "the disk is full");
            events.await("node-detached", "it has stopped: the disk is full");
            events.await("node-attached");
        }
    }

    private String problemsOfA() throws Exception {
        return status(nodeA).get("problems").toString();
    }
}
