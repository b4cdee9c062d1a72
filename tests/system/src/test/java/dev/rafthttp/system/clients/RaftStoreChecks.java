package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.SocketServer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Shared tests for the example stores, whose members communicate only through their sidecars. */
@TestInstance(Lifecycle.PER_CLASS)
abstract class RaftStoreChecks {
    /** Enough writes to force a snapshot. The stores create a snapshot every 1,000 entries. */
    private static final int WRITES_TO_FORCE_SNAPSHOT = 1_200;

    private static final int EXIT_REMOVED = 3;

    private Path program;

    /** Contains the member logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<RaftMember> members = new ArrayList<>();

    /** Builds the store in {@code programs} and returns the executable. */
    abstract Path build(Path programs) throws Exception;

    /** Returns whether the store's adapter asks the sidecar to merge messages. */
    boolean merges() {
        return true;
    }

    /** Waits until the removal of the fourth member has taken effect. */
    void awaitRemoval(RaftMember removed, RaftMember remaining) throws InterruptedException {
        assertThat(removed.awaitNodeExit()).isEqualTo(EXIT_REMOVED);
    }

    @BeforeAll
    void buildOnce(@TempDir Path programs) throws Exception {
        program = build(programs.toAbsolutePath());
    }

    @AfterEach
    void close() {
        members.forEach(RaftMember::close);
        members.clear();
    }

    @Test
    void shouldReplicateAcrossFailuresAndMembershipChanges() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        String all = urls();
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, all);
        }
        RaftMember follower = follower();
        follower.requestUntilOk("PUT", "/kv/proposed", "by a follower");
        for (RaftMember member : members) {
            assertThat(member.requestUntilOk("GET", "/kv/proposed", "")).isEqualTo("by a follower");
        }

        // Retry, because the leader aborts the transfer if the follower stalls for an election timeout.
        await("leadership of " + follower).atMost(RaftMember.TIMEOUT).until(() -> {
            follower.requestUntilOk("PUT", "/leader/" + follower.id(), "");
            return follower.leader().equals(follower.id());
        });

        catchUpBySnapshot();
        restartLeaderSidecar();
        addAndRemoveMember();
        PrivateDataIT.stopAndAssertPrivate(members.get(0), directory);
    }

    @Test
    void shouldExitWhenSidecarReportsRemoval() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        RaftMember member = members.get(0);
        try (SocketServer sidecar = SocketServer.bind(member.sidecarUrl().getPort())) {
            sidecar.start(socket -> {
                OutputStream out = socket.getOutputStream();
                out.write("HTTP/1.1 101 Switching Protocols\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                ToNode.newBuilder()
                        .setGoodbye(Goodbye.newBuilder().setReason(Goodbye.Reason.REASON_REMOVED))
                        .build()
                        .writeDelimitedTo(out);
            });
            member.startNode(program, urls());

            assertThat(member.awaitNodeExit()).isEqualTo(EXIT_REMOVED);
        }
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldKeepAcknowledgedWritesDuringRollingRestart() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, urls());
        }
        members.forEach(member -> member.requestUntilOk("PUT", "/kv/started", ""));

        Writers writers = new Writers(members);
        try (writers) {
            for (RaftMember member : members) {
                // Test the worst case: each member is the leader when it is restarted.
                await("leadership of " + member).atMost(RaftMember.TIMEOUT).until(() -> {
                    member.requestUntilOk("PUT", "/leader/" + member.id(), "");
                    return member.leader().equals(member.id());
                });
                writers.awaitProgress();
                assertThat(member.terminate()).containsExactly(0, 0);
                assertThat(nodeLog(member)).contains("MsgTimeoutNow");
                writers.awaitProgress();
                member.startSidecar();
                member.startNode(program, urls());
                member.requestUntilOk("PUT", "/kv/restarted", "");
            }
        }

        System.out.println("rolling restart of " + program.getFileName() + ": " + writers);
        for (RaftMember member : members) {
            JsonObject keys = JsonParser.parseString(member.requestUntilOk("GET", "/kv/", ""))
                    .getAsJsonObject();
            assertThat(writers.acknowledged()).allMatch(keys::has);
        }
    }

    @Test
    void shouldKeepLeaderAndAcceptWritesWhenFollowerSidecarRestarts() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, directory));
        }
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, urls());
        }
        members.forEach(member -> member.requestUntilOk("PUT", "/kv/started", ""));
        RaftMember follower = follower();
        RaftMember leader = leader();
        long term = leader.status().get("term").getAsLong();

        Writers writers = new Writers(Collections.nCopies(8, leader));
        try (writers) {
            writers.awaitProgress();
            follower.killSidecar();
            writers.awaitProgress();
            follower.startSidecar();
            long applied = leader.applied();
            await("catch-up of " + follower).atMost(RaftMember.TIMEOUT).until(() -> follower.applied() >= applied);
            writers.awaitProgress();
        }

        System.out.println("follower sidecar restart with " + program.getFileName() + ": " + writers);
        assertThat(writers.failed()).isZero();
        assertThat(members).allMatch(member -> member.status().get("term").getAsLong() == term);
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldSurviveEachFaultOnEachMessageType() throws Exception {
        new FaultMatrix(StoreCluster.start(program, directory, members), List.of()).run();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void shouldCauseNoAlarmUnderNemesis() throws Exception {
        StoreCluster.runNemesis(program, directory, members);
    }

    @Test
    void shouldMergeAppendsAndResponsesUnderLoadOnlyWhenAdapterAsks() throws Exception {
        StoreCluster.start(program, directory, members);
        members.forEach(member -> member.requestUntilOk("PUT", "/kv/started", ""));

        try (Writers writers = new Writers(Collections.nCopies(32, leader()))) {
            await("merged messages").atMost(RaftMember.TIMEOUT).untilAsserted(() -> {
                writers.awaitProgress();
                assertThat(members.stream().flatMap(RaftMember::mergedTypes).collect(Collectors.toSet()))
                        .isEqualTo(merges() ? Set.of("MsgApp", "MsgAppResp") : Set.of());
            });
        }
    }

    @Test
    void shouldServeSimultaneousConnections() throws Throwable {
        RaftMember member = new RaftMember("1", directory);
        members.add(member);
        member.startSidecar();
        member.startNode(program, urls());
        member.status();
        List<RawConnection> sockets = new ArrayList<>();
        try {
            member.whileNodeIsSuspended(() -> {
                for (int i = 0; i < 8; i++) {
                    sockets.add(member.connect());
                }
            });

            for (RawConnection socket : sockets) {
                socket.send("GET /status HTTP/1.1\r\nHost: store\r\n\r\n");
                assertThat(socket.status()).isEqualTo(200);
            }
        } finally {
            sockets.forEach(RawConnection::close);
        }
    }

    /** The leader, and a follower that has restarted without the log entries that it acknowledged to that leader. */
    record LostLog(RaftMember leader, RaftMember follower) {}

    /** Starts a cluster, and restarts one follower with an empty data directory. */
    LostLog loseFollowerLog() throws IOException {
        StoreCluster.start(program, directory, members);
        members.forEach(member -> member.requestUntilOk("PUT", "/kv/started", ""));
        RaftMember follower = follower();
        RaftMember leader = leader();
        follower.killNode();
        Path home = directory.resolve(follower.id());
        Files.move(home.resolve("data"), home.resolve("lost"));
        follower.startNode(program, urls());
        return new LostLog(leader, follower);
    }

    String nodeLog(RaftMember member) throws IOException {
        return Files.readString(directory.resolve(member.id()).resolve("node.log"));
    }

    private RaftMember leader() {
        String id = members.get(0).leader();
        return members.stream().filter(each -> each.id().equals(id)).findFirst().orElseThrow();
    }

    private void catchUpBySnapshot() throws IOException {
        RaftMember stopped = follower();
        RaftMember other = other(stopped);
        stopped.killNode();
        IntStream.range(0, WRITES_TO_FORCE_SNAPSHOT)
                .parallel()
                .forEach(i -> other.requestUntilOk("PUT", "/kv/key-" + i, "value-" + i));
        long applied = other.applied();

        stopped.startNode(program, urls());

        await("catch-up of " + stopped).atMost(RaftMember.TIMEOUT).until(() -> stopped.applied() >= applied);
        assertThat(stopped.requestUntilOk("GET", "/kv/key-0", "")).isEqualTo("value-0");
        assertThat(nodeLog(stopped)).contains("restored snapshot");
    }

    private void restartLeaderSidecar() throws IOException {
        RaftMember leader = leader();
        leader.killSidecar();
        other(leader).requestUntilOk("PUT", "/kv/without", "the old leader");

        leader.startSidecar();

        assertThat(leader.requestUntilOk("GET", "/kv/without", "")).isEqualTo("the old leader");
    }

    private void addAndRemoveMember() throws Exception {
        RaftMember added = new RaftMember("4", directory);
        members.get(0).requestUntilOk("PUT", "/members/4", added.peers().toString());
        members.add(added);
        added.startSidecar();
        added.startNode(program, urls(), "--join");
        assertThat(added.requestUntilOk("GET", "/kv/without", "")).isEqualTo("the old leader");

        members.get(0).requestUntilOk("DELETE", "/members/4", "");

        awaitRemoval(added, members.get(0));
        assertThat(members.get(0).requestUntilOk("GET", "/kv/without", "")).isEqualTo("the old leader");
    }

    private String urls() {
        return StoreCluster.urls(members);
    }

    private RaftMember other(RaftMember member) {
        return members.stream().filter(each -> each != member).findFirst().orElseThrow();
    }

    private RaftMember follower() {
        String leader = await("a leader")
                .atMost(RaftMember.TIMEOUT)
                .until(() -> members.get(0).leader(), id -> !id.equals("0"));
        return members.stream()
                .filter(member -> !member.id().equals(leader))
                .findFirst()
                .orElseThrow();
    }
}
