package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneFailure;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemotePolicy;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.SocketServer;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests remotes. Member 2 knows member 1 as a peer, but member 1 has missed the membership change that added member 2.
 */
class RemotesIT {
    private static final MemberId ONE = new MemberId(1);
    private static final MemberId TWO = new MemberId(2);

    private final Queue<Envelope> received = new ConcurrentLinkedQueue<>();
    private final Set<MemberId> removed = ConcurrentHashMap.newKeySet();
    private final List<JettyRaftTransport> transports = new ArrayList<>();
    private final TestCa ca = new TestCa("ca");

    @TempDir
    private Path directory;

    @AfterEach
    void close() {
        transports.forEach(JettyRaftTransport::close);
    }

    private static JettyRaftTransport.Builder member(MemberId id) {
        return JettyRaftTransport.builder(id, new ClusterId(0xcafe))
                .groups(true)
                .listen("127.0.0.1", 0);
    }

    private JettyRaftTransport start(JettyRaftTransport.Builder builder) {
        JettyRaftTransport transport = builder.build(new RaftCallback() {
            @Override
            public CompletionStage<Void> process(Envelope envelope) {
                received.add(envelope);
                return ACCEPTED;
            }

            @Override
            public boolean isIdRemoved(MemberId id) {
                return removed.contains(id);
            }
        });
        transports.add(transport);
        transport.start();
        return transport;
    }

    private JettyRaftTransport startLeader(JettyRaftTransport.Builder builder, JettyRaftTransport follower) {
        return start(builder.peer(ONE, follower.urls().get(0).toString()));
    }

    private static Envelope heartbeat(MemberId from, MemberId to, long group) {
        return new Envelope(to, group, TestMember.message(MessageType.MsgHeartbeat, from.value(), to.value(), 1));
    }

    private boolean hasReceived(MemberId from, long group) {
        return received.stream().anyMatch(each -> each.peer().equals(from) && each.group() == group);
    }

    /**
     * Asserts that messages flow in both directions. The leader resends its heartbeat until it arrives, as Raft does,
     * but the follower sends only one message.
     */
    private void assertExchange(JettyRaftTransport leader, JettyRaftTransport follower, long group) {
        await().until(() -> {
            leader.send(heartbeat(TWO, ONE, group));
            return hasReceived(TWO, group);
        });
        follower.send(heartbeat(ONE, TWO, group));
        await().until(() -> hasReceived(ONE, group));
    }

    private void assertRejected(JettyRaftTransport leader, JettyRaftTransport follower) {
        await().until(() -> {
            leader.send(heartbeat(TWO, ONE, Envelope.NO_GROUP));
            return !lastFailure(leader).isEmpty();
        });
        assertThat(received).isEmpty();
        assertThat(follower.status().peers()).isEmpty();
    }

    @Test
    void shouldCorrectGuessedDialectWhenRemoteRequestsStream() {
        JettyRaftTransport follower = start(member(ONE));
        JettyRaftTransport leader = start(member(TWO));
        // In etcd's dialect, a member without a node posts its messages, but requests no streams.
        TransportInternals.of(leader).peers().replaceNode(null);
        leader.addPeer(ONE, follower.urls(), Dialect.ETCD);
        leader.send(heartbeat(TWO, ONE, Envelope.NO_GROUP));
        await().until(() -> hasReceived(TWO, Envelope.NO_GROUP));
        assertThat(follower.status().peers()).extracting(PeerStatus::dialect).containsExactly(Dialect.PUSH);

        TransportInternals.of(leader).peers().replaceNode(PeerFixture.node(envelope -> {
            received.add(envelope);
            return RaftCallback.ACCEPTED;
        }));

        await().until(() -> {
            follower.send(heartbeat(ONE, TWO, Envelope.NO_GROUP));
            return hasReceived(ONE, Envelope.NO_GROUP);
        });
        assertThat(follower.status().peers()).extracting(PeerStatus::dialect).containsExactly(Dialect.ETCD);
    }

    @ParameterizedTest
    @CsvSource({"PUSH, 0", "PUSH, 7", "ETCD, 0"})
    void shouldExchangeMessagesWithUnknownMemberByDefault(Dialect dialect, long group) {
        JettyRaftTransport follower = start(member(ONE).peerDialect(dialect));
        JettyRaftTransport leader = startLeader(member(TWO).peerDialect(dialect), follower);

        assertExchange(leader, follower, group);

        follower.addPeer(TWO, leader.urls());
        received.clear();
        assertExchange(leader, follower, group);
        assertThat(follower.status().peers()).singleElement().matches(peer -> !peer.remote());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7})
    void shouldExchangeMessagesWithUnknownMemberOverMutualTls(long group) throws IOException {
        JettyRaftTransport follower = start(member(ONE).tls(ca.mutual(directory, "one", "127.0.0.1")));

        assertExchange(
                startLeader(member(TWO).tls(ca.mutual(directory, "two", "127.0.0.1")), follower), follower, group);
    }

    @ParameterizedTest
    @CsvSource({"localhost, https://127.0.0.1:1", "127.0.0.1, http://127.0.0.1:1"})
    void shouldRejectMemberWhenTlsCannotVerifyUrl(String certifiedHost, URI advertised) throws IOException {
        JettyRaftTransport follower = start(member(ONE).tls(ca.mutual(directory, "one", "127.0.0.1")));
        PeerTls tls = ca.mutual(directory, "two", certifiedHost);

        assertRejected(startLeader(member(TWO).tls(tls).advertisedUrls(List.of(advertised)), follower), follower);
    }

    @Test
    void shouldRejectClientWithoutCertificate() throws IOException {
        JettyRaftTransport follower = start(member(ONE).tls(ca.mutual(directory, "one", "127.0.0.1")));
        JettyRaftTransport.Builder anonymous = member(TWO)
                .dialTls(PeerTls.trustOnly(directory.resolve("one-ca.pem")))
                .advertisedUrls(List.of(URI.create("https://127.0.0.1:1")));

        assertRejected(startLeader(anonymous, follower), follower);
    }

    @Test
    void shouldRejectMemberRemovedFromCluster() {
        removed.add(TWO);
        JettyRaftTransport follower = start(member(ONE));

        assertRejected(startLeader(member(TWO), follower), follower);
    }

    @Test
    void shouldRejectMemberWhenRemotesAreDisabled() {
        JettyRaftTransport follower = start(member(ONE).remotePolicy(RemotePolicy.DENY_ALL));

        assertRejected(startLeader(member(TWO), follower), follower);
    }

    @Test
    void shouldKeepRemoteWhenAnotherSenderClaimsSameId() throws IOException {
        JettyRaftTransport follower = start(member(ONE).tls(ca.mutual(directory, "one", "127.0.0.1")));
        JettyRaftTransport leader = startLeader(member(TWO).tls(ca.mutual(directory, "two", "127.0.0.1")), follower);
        assertExchange(leader, follower, Envelope.NO_GROUP);
        JettyRaftTransport.Builder other = member(TWO)
                .tls(ca.mutual(directory, "other", "localhost"))
                .advertisedUrls(List.of(URI.create("https://localhost:1")));

        JettyRaftTransport impostor = startLeader(other, follower);

        await().until(() -> !lastFailure(impostor).isEmpty());
        assertThat(follower.status().peers().get(0).urls()).isEqualTo(leader.urls());
    }

    @Test
    void shouldExpireMembersThatAreEachOthersRemotes() {
        JettyRaftTransport follower = start(member(ONE).streamTimeout(Duration.ofMillis(600)));
        JettyRaftTransport leader = startLeader(member(TWO).streamTimeout(Duration.ofMillis(600)), follower);
        assertExchange(leader, follower, Envelope.NO_GROUP);

        // The follower redials its remote, and thereby becomes a remote itself.
        leader.setPeers(Map.of());
        await().until(() -> !leader.status().peers().isEmpty());
        received.clear();
        assertExchange(leader, follower, Envelope.NO_GROUP);

        await().until(() ->
                leader.status().peers().isEmpty() && follower.status().peers().isEmpty());
    }

    @Test
    void shouldNameBothDialectsWhenMembersDisagree() {
        JettyRaftTransport one = start(member(ONE).peerDialect(Dialect.ETCD));
        JettyRaftTransport two = startLeader(member(TWO), one);
        one.addPeer(TWO, two.urls());

        await().until(() -> lastFailure(one).contains("this member uses etcd and its peer uses push"));
        await().until(() -> lastFailure(two).contains("this member uses push and its peer uses etcd"));
        assertThat(lastFailure(two)).contains("--peer-dialect", "peerDialect");
    }

    private static String lastFailure(JettyRaftTransport transport) {
        return transport
                .status()
                .peers()
                .get(0)
                .lanes()
                .get(Lane.MESSAGE)
                .lastFailure()
                .map(LaneFailure::reason)
                .orElse("");
    }

    @Test
    void shouldExpireRemoteWithoutDialing() {
        try (SocketServer advertised = SocketServer.bind(0)) {
            advertised.start(socket -> {});
            JettyRaftTransport follower = start(member(ONE).streamTimeout(Duration.ofMillis(600)));
            JettyRaftTransport leader = startLeader(member(TWO).advertisedUrls(List.of(advertised.url())), follower);
            await().until(() -> !follower.status().peers().isEmpty());

            leader.close();

            await().until(() -> follower.status().peers().isEmpty());
            assertThat(advertised.connections()).isEmpty();
        }
    }
}
