package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Member;
import dev.rafthttp.session.Membership;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.NodeSocket;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests merging between two sidecars. {@code MergerTest} has the rules. */
class MergingSessionTest extends SidecarPair {
    private static final int LIMIT_OF_B = 4 << 10;

    private TestNode connect(boolean merges) throws IOException {
        SidecarOptions b = optionsOfB();
        b(new SidecarOptions(
                b.cluster(),
                b.transport().with(builder -> builder.maxMessageBytes(LIMIT_OF_B)),
                b.api(),
                b.snapshotDir(),
                b.snapshotQuota(),
                b.grace()));
        TestNode node = startA(merges);
        awaitStreams();
        return node;
    }

    private TestNode startA(boolean merges) throws IOException {
        start(optionsOfA());
        TestNode node = TestNode.attach(
                NodeSocket.Address.of(nodeA),
                TestNode.hello(Sidecars.A, Sidecars.CLUSTER).toBuilder()
                        .setMerge(merges)
                        .build());
        running.add(0, node);
        return node;
    }

    private static Message append(long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setFrom(Sidecars.A.value())
                .setTo(Sidecars.B.value())
                .setTerm(1)
                .setLogTerm(1)
                .setIndex(index)
                .addEntries(
                        Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(ByteString.copyFrom(new byte[500])))
                .build();
    }

    private static FromNode frame(Message message) {
        return FromNode.newBuilder()
                .setMessage(TestNode.frame(Envelope.of(message)))
                .build();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMergeWithinPeerLimitAndCountOnlyWhenNodeAsks(boolean merges) throws Exception {
        TestNode node = connect(merges);

        node.send(LongStream.range(0, 40).mapToObj(MergingSessionTest::append).toArray(Message[]::new));

        int messages = 0;
        for (long next = 0; next < 40; messages++) {
            Message received = receiver().nextMessage();
            assertThat(received.getIndex()).isEqualTo(next);
            next += received.getEntriesCount();
        }
        assertThat(messages < 40).isEqualTo(merges);
        assertThat(nodeStatus(nodeA).getAsJsonObject("merged").get("MsgApp").getAsInt())
                .isEqualTo(40 - messages);
    }

    @Test
    void shouldRejectInvalidMessageAlone() throws Exception {
        TestNode node = connect(true);

        node.send(append(0), append(1).toBuilder().setFrom(9).build(), append(1));

        assertThat(node.nextLoss(DropReason.FROM_MISMATCH).getMember()).isEqualTo(Sidecars.B.value());
        assertThat(receiver().nextMessage().getEntriesCount()).isEqualTo(2);
    }

    @Test
    void shouldPassPendingMessageOnBeforeMembershipRemovesItsRecipient() throws Exception {
        // Member b does not run, because it would redial and be known again, as a remote.
        TestNode node = startA(true);
        Member c = TestNode.member(new MemberId(0xc), Member.Status.STATUS_VOTER, peerB);
        FromNode withoutB = FromNode.newBuilder()
                .setMembership(Membership.newBuilder().setComplete(true).addMembers(c))
                .build();

        node.socket().write(frame(append(0)), withoutB, frame(append(1)));

        node.nextLoss(DropReason.UNKNOWN_PEER);
        assertThat(get(nodeA.resolve("/metrics")).body().lines())
                .as("the transport still knew b when it was given the first message")
                .contains("rafthttp_unknown_peer_messages_total{local=\"a\"} 0.0");
    }
}
