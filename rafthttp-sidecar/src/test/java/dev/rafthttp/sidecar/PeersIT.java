package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import dev.rafthttp.Checksums;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.NodeSocket;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the sidecar follows the node's membership. */
class PeersIT extends SidecarPair {
    private static final MemberId C = MemberId.parse("c");
    private static final MemberId D = MemberId.parse("d");

    private final URI nowhere = Sidecars.freeUrl();

    private static Member voter(MemberId id, URI... urls) {
        return TestNode.member(id, Member.Status.STATUS_VOTER, urls);
    }

    private static Member removed(MemberId id) {
        return TestNode.member(id, Member.Status.STATUS_REMOVED);
    }

    private static Member etcd(Member member) {
        return member.toBuilder().setDialect(Member.Dialect.DIALECT_ETCD).build();
    }

    private String amend(Member... members) throws IOException {
        return sender().apply(
                        Membership.newBuilder().addAllMembers(List.of(members)).build());
    }

    private List<String> peers() throws Exception {
        return status(nodeA).getAsJsonArray("peers").asList().stream()
                .map(peer -> peer.getAsJsonObject().get("id").getAsString())
                .sorted()
                .toList();
    }

    @Test
    void shouldKeepConfiguredPeersOnlyWhenMembershipIsPartial() throws Exception {
        a();

        assertThat(amend(voter(C, nowhere))).isEmpty();
        assertThat(peers()).containsExactly("b", "c");
        assertThat(amend(TestNode.member(Sidecars.B, Member.Status.STATUS_FORGOTTEN)))
                .isEmpty();
        assertThat(peers()).isEmpty();
        assertThat(sender().setMembers(voter(Sidecars.A), voter(D, nowhere))).isEmpty();
        assertThat(peers()).containsExactly("d");
    }

    @Test
    void shouldKeepMembershipBetweenSessionsButNotAfterRestart() throws Exception {
        Sidecar first = start(optionsOfA());
        Hello hello = TestNode.hello(Sidecars.A, Sidecars.CLUSTER).toBuilder()
                .setMembership(Membership.newBuilder().setComplete(true).addMembers(voter(C, nowhere)))
                .build();
        try (TestNode node = TestNode.attach(NodeSocket.Address.of(nodeA), hello)) {
            assertThat(node.next(ToNode.FrameCase.MEMBERSHIP_RESULT)
                            .getMembershipResult()
                            .getError())
                    .isEmpty();
        }

        attach(optionsOfA()).close();
        assertThat(peers()).containsExactly("c");
        first.close();
        a();
        assertThat(peers()).containsExactly("b");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "127.0.0.1:9",
                "ftp://host:9",
                "http://host:9/path",
                "http://host:99999",
                "http://user:secret@host:9"
            })
    void shouldApplyOtherEntriesWhenUrlIsInvalid(String url) throws Exception {
        a();

        String error =
                sender().setMembers(voter(Sidecars.B).toBuilder().addUrls(url).build(), voter(C, nowhere));

        assertThat(error).startsWith("invalid membership: member b: ").doesNotContain("secret");
        assertThat(peers()).containsExactly("b", "c");
        assertThat(firstPeerOf(nodeA).get("urls").toString()).contains(peerB.toString());
    }

    @Test
    void shouldReportEachInvalidEntry() throws Exception {
        a();

        String error = amend(
                Member.getDefaultInstance(),
                voter(C),
                voter(D, nowhere),
                removed(D),
                voter(Sidecars.B, peerB).toBuilder().setStatusValue(9).build());

        assertThat(error)
                .contains(
                        "0 is not a member ID",
                        "member c: a peer needs",
                        "member d: it is listed more",
                        "unknown status 9");
        assertThat(peers()).containsExactly("b");
    }

    @Test
    void shouldKeepMembershipWhenThereAreTooManyPeers() throws Exception {
        a();

        String error = sender().setMembers(LongStream.range(0, 257)
                .mapToObj(id -> voter(new MemberId(0x100 + id), nowhere))
                .toArray(Member[]::new));

        assertThat(error).contains("257 (limit 256)");
        assertThat(peers()).containsExactly("b");
    }

    @Test
    void shouldRejectEtcdDialectWhenChecksumsAreOn() throws Exception {
        a(optionsOfA()
                .withTransport(
                        optionsOfA().transport().withEncoding(new PeerEncoding(Checksums.ON, Optional.empty()))));

        assertThat(amend(etcd(voter(C, nowhere)))).contains("--peer-checksums");
        assertThat(peers()).containsExactly("b");
    }

    @Test
    void shouldKeepConnectionsOfUnchangedPeers() throws Exception {
        connect();
        sendUntilReceived(1);
        JsonElement since = firstPeerOf(nodeA).get("activeSince");

        sender().setMembers(TestNode.member(Sidecars.B, Member.Status.STATUS_LEARNER, peerB), voter(C, nowhere));

        assertThat(firstPeerOf(nodeA).get("activeSince")).isNotNull().isEqualTo(since);
    }

    @Test
    void shouldReconnectWhenDialectChanges() throws Exception {
        connect();

        assertThat(sender().setMembers(etcd(voter(Sidecars.B, peerB)))).isEmpty();
        assertThat(receiver().setMembers(etcd(voter(Sidecars.A, peerA)))).isEmpty();

        assertThat(firstPeerOf(nodeA).get("dialect").getAsString()).isEqualTo("etcd");
        awaitStreams();
        sendUntilReceived(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @ExpectedErrors("was removed from the cluster")
    void shouldTellRemovedMemberToStop(boolean wasPeer) throws Exception {
        a(wasPeer ? optionsOfA() : withPeers(optionsOfA(), List.of()));
        b();
        awaitStreams(nodeB);

        assertThat(amend(removed(Sidecars.B))).isEmpty();

        Goodbye goodbye = receiver().goodbye();
        assertThat(goodbye.getReason()).isEqualTo(Goodbye.Reason.REASON_REMOVED);
        assertThat(goodbye.getDetail()).contains("bert", "anna");
        assertThatThrownBy(() -> attach(optionsOfB()))
                .hasMessageContainingAll("REASON_REMOVED", "until it is restarted");
        assertThat(status(nodeA).get("removedMembers")).hasToString("[\"b\"]");
    }

    @Test
    void shouldAcceptMemberWhenRemovalIsUndone() throws Exception {
        a();
        amend(removed(Sidecars.B));

        assertThat(amend()).isEmpty();
        b();

        awaitStreams(nodeB);
        receiver().send(reply(1));
        assertThat(sender().nextMessage()).isEqualTo(reply(1));
    }

    @Test
    void shouldKeepSendingWhenLocalMemberIsListedAsRemoved() throws Exception {
        connect();

        assertThat(amend(removed(Sidecars.A))).isEmpty();
        send(1, 1);

        assertThat(receiver().nextMessage()).isEqualTo(Sidecars.message(1));
    }

    @Test
    void shouldCountOnlyVotersInQuorum() throws Exception {
        connect();
        awaitStreams(nodeB);
        Member learner = TestNode.member(D, Member.Status.STATUS_LEARNER, nowhere);
        sender().setMembers(
                        voter(Sidecars.B, peerB),
                        voter(C, nowhere),
                        learner,
                        learner.toBuilder().setId(0xe).build());

        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> {
            for (long member = 0xb; member <= 0xe; member++) {
                send(Sidecars.message(0).toBuilder()
                        .setType(MessageType.MsgHeartbeat)
                        .setTo(member)
                        .build());
            }
            receiver()
                    .send(reply(0).toBuilder()
                            .setType(MessageType.MsgHeartbeatResp)
                            .build());
            assertThat(status(nodeA).getAsJsonObject("raft").get("quorum"))
                    .hasToString("{\"voters\":3,\"needed\":2,\"connected\":2,\"tolerates\":0,\"assumed\":false}");
        });
        assertThat(status(nodeA).get("learners")).hasToString("[\"d\",\"e\"]");
        assertThat(problems()).doesNotContain("no_quorum");
        assertThat(get(nodeA.resolve("/metrics")).body())
                .containsPattern("(?m)^rafthttp_raft_tolerated_failures\\S* 0");
    }

    @Test
    void shouldListRemoteThatAcknowledgesEntriesUntilItBecomesPeer() throws Exception {
        a(withPeers(optionsOfA(), List.of()));
        b();
        awaitStreams(nodeB);
        assertThat(problems()).doesNotContain("missing_peer");

        receiver().send(reply(1));
        sender().nextMessage();

        assertThat(problems()).contains("missing_peer", "bert acknowledges entries");
        amend(voter(Sidecars.B, peerB));
        assertThat(problems()).doesNotContain("missing_peer");
    }
}
