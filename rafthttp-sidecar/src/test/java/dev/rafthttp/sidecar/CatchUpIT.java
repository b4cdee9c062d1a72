package dev.rafthttp.sidecar;

import static dev.rafthttp.sidecar.fixture.Sidecars.A;
import static dev.rafthttp.sidecar.fixture.Sidecars.B;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ExpectedErrors;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a node that states past memberships while it replays the log of member a, with certificates bound to hosts. */
class CatchUpIT extends SidecarPair {
    private static final long COMMIT = 100;
    private static final URI FORMER = URI.create("https://127.0.0.9:9");

    private final URI current = URI.create("https://" + peerA.getAuthority());
    private Sidecar leader;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepVerifiedUrlOfLeaderUntilNodeHasCaughtUp(boolean isRemote) throws Exception {
        startReplication(isRemote);

        assertThat(receiver().setMembers()).isEmpty();
        assertThat(receiver().setMembers(TestNode.member(A, Member.Status.STATUS_VOTER, FORMER)))
                .isEmpty();
        acknowledge(COMMIT - 1);

        assertThat(urlsOfLeader()).containsExactly(current.toString(), FORMER.toString());
        sendUntilReceived(1);

        acknowledge(COMMIT);

        await().atMost(AWAIT_TIMEOUT).until(this::urlsOfLeader, List.of(FORMER.toString())::equals);
        await().atMost(AWAIT_TIMEOUT)
                .until(() -> firstPeerOf(nodeB).get("impersonated").getAsLong() > 0);
    }

    @Test
    void shouldKeepOmittedLeaderOnlyWhileItIsActive() throws Exception {
        startReplication(false);

        assertThat(receiver().setMembers()).isEmpty();
        assertThat(firstPeerOf(nodeB).has("remote")).isFalse();

        leader.kill();
        await().atMost(AWAIT_TIMEOUT).until(this::urlsOfLeader, List::isEmpty);
    }

    @Test
    @ExpectedErrors("was removed from the cluster")
    void shouldRemoveLeaderAtOnce() throws Exception {
        startReplication(false);

        assertThat(receiver().setMembers(TestNode.member(A, Member.Status.STATUS_REMOVED)))
                .isEmpty();

        assertThat(urlsOfLeader()).isEmpty();
    }

    private void startReplication(boolean isRemote) throws IOException {
        TestCa ca = new TestCa("ca");
        URI follower = URI.create("https://" + peerB.getAuthority());
        SidecarOptions ofB = Sidecars.withTls(
                Sidecars.options(B, follower, A, current, nodeB, directory, Optional.empty()),
                ca.mutual(directory, "b", "127.0.0.1"));
        b(isRemote ? withPeers(ofB, List.of()) : ofB);
        leader = a(Sidecars.withTls(
                Sidecars.options(A, current, B, follower, nodeA, directory, Optional.empty()),
                ca.mutual(directory, "a", "127.0.0.1")));
        awaitStreams(nodeA);
        if (!isRemote) {
            awaitStreams(nodeB);
        }
        Message append = Sidecars.message(0).toBuilder()
                .setType(MessageType.MsgApp)
                .setCommit(COMMIT)
                .build();
        send(append);
        assertThat(receiver().nextMessage()).isEqualTo(append);
    }

    private void acknowledge(long index) throws IOException {
        receiver().send(reply(index));
    }

    private List<String> urlsOfLeader() throws Exception {
        return status(nodeB).getAsJsonArray("peers").asList().stream()
                .flatMap(peer -> peer.getAsJsonObject().getAsJsonArray("urls").asList().stream())
                .map(JsonElement::getAsString)
                .toList();
    }
}
