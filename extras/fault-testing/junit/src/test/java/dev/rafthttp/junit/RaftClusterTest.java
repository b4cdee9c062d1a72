package dev.rafthttp.junit;

import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the cluster with clients that send scripted messages instead of running Raft. */
class RaftClusterTest {
    private final RaftCluster cluster = RaftCluster.start("a", "db2");

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void shouldWarnWithoutFailingWhenNoMessageWasObserved() {
        try (LogLines log = LogLines.of(RaftCluster.class)) {
            RaftCluster.start("a", "b").close();

            assertThat(log.warnings()).anyMatch(line -> line.endsWith("not checked: no message was observed"));
        }
    }

    @Test
    @ExpectedErrors("single-vote violated")
    void shouldFailOnCloseWhenMemberVotesTwice() {
        voteTwice();

        assertThatThrownBy(cluster::close)
                .hasMessageContaining("member a voted twice in term 1")
                .satisfies(RaftClusterTest::deleteEvidence);
    }

    @Test
    @ExpectedErrors("single-vote violated")
    void shouldPassWhenViolatedPropertyIsIgnored() {
        cluster.ignoreProperty(SafetyProperty.SINGLE_VOTE);
        voteTwice();

        assertThat(cluster.safety().count()).isOne();
        cluster.close();
    }

    @Test
    @ExpectedErrors("state-machine-safety violated")
    void shouldFailOnCloseWhenMembersApplyDifferentEntries() {
        cluster.reportApplied("a", 7, "one");
        cluster.reportApplied("db2", 7, "other");

        assertThatThrownBy(cluster::close)
                .hasMessageContaining("members a and db2 applied entry 7 with different digests")
                .satisfies(RaftClusterTest::deleteEvidence);
    }

    @Test
    void shouldReportThatStateMachineProgressIsIgnored() {
        cluster.setTimeout(Duration.ofMillis(1));
        cluster.ignoreStateMachineProgress();

        assertThatThrownBy(() -> cluster.runNemesis("split-vote"))
                .hasMessageContaining("ignored: state-machine-progress")
                .satisfies(RaftClusterTest::deleteEvidence);
    }

    @Test
    void shouldFailRunWhenNoNodeIsRunning() {
        cluster.setTimeout(Duration.ofMillis(1));

        assertThatThrownBy(cluster::runNemesis)
                .hasMessageStartingWith("inconclusive")
                .satisfies(RaftClusterTest::deleteEvidence);
    }

    @Test
    void shouldAcceptRestartStepOnlyWhenRestartsAreEnabled() {
        cluster.setTimeout(Duration.ofMillis(1));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.runNemesis("restarted-follower"))
                .withMessageContaining("functions to kill and start a node");

        cluster.enableRestarts(member -> {}, member -> {});

        assertThatThrownBy(() -> cluster.runNemesis("restarted-follower"))
                .hasMessageStartingWith("inconclusive")
                .satisfies(RaftClusterTest::deleteEvidence);
    }

    @Test
    void shouldRejectRunWhenItsLengthIsOutOfRange() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.runNemesisRounds(501))
                .withMessageContaining("501");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.runNemesis(10_001))
                .withMessageContaining("10001");
    }

    @Test
    void shouldServeApiAndPeerPortAtItsUrls() {
        String request = "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";

        assertThat(RawConnection.exchange(cluster.url(), request.formatted("/v1/status")))
                .contains("\"db2\"");
        assertThat(RawConnection.exchange(cluster.peerUrl("db2"), request.formatted("/raft/probing")))
                .contains("X-Server-From: db2");
    }

    @Test
    void shouldRejectNameWhenMisspelled() {
        assertThatThrownBy(() -> cluster.isolate("db0")).hasMessageContaining("unknown member db0");
        assertThatThrownBy(() -> cluster.expectStop("db0")).hasMessageContaining("unknown member db0");
        assertThatThrownBy(() -> cluster.runNemesis("split")).hasMessageContaining("unknown step split");
    }

    private void voteTwice() {
        BlockingQueue<Message> received = new LinkedBlockingQueue<>();
        RaftCallback node = new RaftRelayTest.Node(received);
        try (SidecarClient sender = cluster.clientBuilder("a").build(node);
                SidecarClient receiver = cluster.clientBuilder("db2").build(node)) {
            sender.start();
            receiver.start();
            for (MessageType type : List.of(MsgVote, MsgVoteResp)) {
                Message vote = Message.newBuilder()
                        .setType(type)
                        .setFrom(0xa)
                        .setTo(0xdb2)
                        .setTerm(1)
                        .build();
                await().atMost(Duration.ofMinutes(1)).until(() -> {
                    sender.send(vote);
                    return received.contains(vote);
                });
                assertThat(cluster.awaitMessage(type)).isEqualTo(vote);
            }
        }
    }

    private static void deleteEvidence(Throwable failure) {
        assertThat(Pattern.compile("(?m)^(?:trace|diagram): (.*)")
                        .matcher(failure.toString())
                        .results())
                .hasSize(2)
                .allSatisfy(path -> Files.delete(Path.of(path.group(1))));
    }
}
