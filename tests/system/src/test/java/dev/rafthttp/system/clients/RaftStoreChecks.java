package dev.rafthttp.system.clients;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
    /** The stores take a snapshot every 1,000 entries. */
    private static final int MORE_THAN_A_LEADER_KEEPS = 1_200;

    private static final int REMOVED = 3;

    private Path program;

    /** Contains the member logs. Kept if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    private final List<RaftMember> members = new ArrayList<>();

    /** Builds the store in {@code programs} and returns the executable. */
    abstract Path build(Path programs) throws Exception;

    /** Returns a substring expected in the {@code verify-node} summary line. */
    String verificationSummary() {
        return ", 0 failed,";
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
    void shouldReplicateThroughSidecarsWhateverHappensToItsMembers() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, folder));
        }
        String all = urls();
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, all);
        }
        RaftMember follower = follower();
        follower.get("PUT", "/kv/proposed", "by a follower");
        for (RaftMember member : members) {
            assertThat(member.get("GET", "/kv/proposed", "")).isEqualTo("by a follower");
        }

        // Retry, because the leader aborts the transfer if the follower stalls for an election timeout.
        await("leadership of " + follower).atMost(RaftMember.PATIENCE).until(() -> {
            follower.get("PUT", "/leader/" + follower.id(), "");
            return follower.leader().equals(follower.id());
        });

        catchUpBySnapshot();
        replaceTheLeadersSidecar();
        addAndRemoveAMember();
    }

    @Test
    void shouldKeepEachRuleForANodeBehindASidecar() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, folder));
        }
        RaftMember tried = members.get(0);
        tried.startVerification(members);
        tried.startNode(program, urls());

        String report = tried.awaitVerification();

        System.out.println(report);
        assertThat(report)
                .contains(
                        "passed    order",
                        "passed    reconnect",
                        "passed    peers",
                        "passed    removal",
                        verificationSummary());
        assertThat(tried.awaitEnd()).isEqualTo(REMOVED);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldLoseNoAcknowledgedWriteWhenEachLeaderIsSignalledTogetherWithItsSidecar() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, folder));
        }
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, urls());
        }
        members.forEach(member -> member.get("PUT", "/kv/started", ""));

        Writers writers = new Writers(members);
        try (writers) {
            for (RaftMember member : members) {
                // Test the worst case: each member is the leader when it is restarted.
                await("leadership of " + member).atMost(RaftMember.PATIENCE).until(() -> {
                    member.get("PUT", "/leader/" + member.id(), "");
                    return member.leader().equals(member.id());
                });
                writers.awaitProgress();
                assertThat(member.terminate()).containsExactly(0, 0);
                assertThat(Files.readString(folder.resolve(member.id()).resolve("node.log")))
                        .contains("MsgTimeoutNow");
                writers.awaitProgress();
                member.startSidecar();
                member.startNode(program, urls());
                member.get("PUT", "/kv/restarted", "");
            }
        }

        System.out.println("rolling restart of " + program.getFileName() + ": " + writers);
        for (RaftMember member : members) {
            JsonObject keys =
                    JsonParser.parseString(member.get("GET", "/kv/", "")).getAsJsonObject();
            assertThat(writers.acknowledged()).allMatch(keys::has);
        }
    }

    @Test
    void shouldNeitherElectNorFailAWriteWhenTheSidecarOfAFollowerRestarts() throws Exception {
        for (String id : List.of("1", "2", "3")) {
            members.add(new RaftMember(id, folder));
        }
        for (RaftMember member : members) {
            member.startSidecar();
            member.startNode(program, urls());
        }
        members.forEach(member -> member.get("PUT", "/kv/started", ""));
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
            await("the log of " + follower).atMost(RaftMember.PATIENCE).until(() -> follower.applied() >= applied);
            writers.awaitProgress();
        }

        System.out.println("restart of a follower's sidecar beside " + program.getFileName() + ": " + writers);
        assertThat(writers.failed()).isZero();
        assertThat(members).allMatch(member -> member.status().get("term").getAsLong() == term);
    }

    @Test
    void shouldServeEveryConnectionWhenSeveralArriveAtOnce() throws Throwable {
        RaftMember member = new RaftMember("1", folder);
        members.add(member);
        member.startSidecar();
        member.startNode(program, urls());
        member.status();
        List<Socket> sockets = new ArrayList<>();
        try {
            member.whileNodeIsSuspended(() -> {
                for (int i = 0; i < 8; i++) {
                    sockets.add(member.connect());
                }
            });

            for (Socket socket : sockets) {
                socket.getOutputStream().write("GET /status HTTP/1.1\r\nHost: store\r\n\r\n".getBytes(US_ASCII));
                assertThat(socket.getInputStream().readNBytes(12)).endsWith(" 200".getBytes(US_ASCII));
            }
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private RaftMember leader() {
        String id = members.get(0).leader();
        return members.stream().filter(each -> each.id().equals(id)).findFirst().orElseThrow();
    }

    private void catchUpBySnapshot() throws IOException {
        RaftMember away = follower();
        RaftMember other = other(away);
        away.killNode();
        IntStream.range(0, MORE_THAN_A_LEADER_KEEPS)
                .parallel()
                .forEach(i -> other.get("PUT", "/kv/key-" + i, "value-" + i));
        long applied = other.applied();

        away.startNode(program, urls());

        await("the log of " + away).atMost(RaftMember.PATIENCE).until(() -> away.applied() >= applied);
        assertThat(away.get("GET", "/kv/key-0", "")).isEqualTo("value-0");
        assertThat(Files.readString(folder.resolve(away.id()).resolve("node.log")))
                .contains("restored snapshot");
    }

    private void replaceTheLeadersSidecar() throws IOException {
        RaftMember leader = leader();
        leader.killSidecar();
        other(leader).get("PUT", "/kv/without", "the old leader");

        leader.startSidecar();

        assertThat(leader.get("GET", "/kv/without", "")).isEqualTo("the old leader");
    }

    private void addAndRemoveAMember() throws Exception {
        RaftMember added = new RaftMember("4", folder);
        members.get(0).get("PUT", "/members/4", added.peers().toString());
        members.add(added);
        added.startSidecar();
        added.startNode(program, urls(), "--join");
        assertThat(added.get("GET", "/kv/without", "")).isEqualTo("the old leader");

        members.get(0).get("DELETE", "/members/4", "");

        assertThat(added.awaitEnd()).isEqualTo(REMOVED);
        assertThat(members.get(0).get("GET", "/kv/without", "")).isEqualTo("the old leader");
    }

    private String urls() {
        return members.stream()
                .map(member -> member.id() + "=" + member.peers())
                .collect(Collectors.joining(","));
    }

    private RaftMember other(RaftMember member) {
        return members.stream().filter(each -> each != member).findFirst().orElseThrow();
    }

    private RaftMember follower() {
        String leader = await("a leader")
                .atMost(RaftMember.PATIENCE)
                .until(() -> members.get(0).leader(), id -> !id.equals("0"));
        return members.stream()
                .filter(member -> !member.id().equals(leader))
                .findFirst()
                .orElseThrow();
    }
}
