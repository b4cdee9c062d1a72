package dev.rafthttp.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Suspends a sidecar with SIGSTOP. Raft would commit a proposal that arrives afterward, overwriting newer writes. */
class SuspendedSidecarIT extends SidecarFixture {
    /** Longer than the session timeout of four seconds. */
    private static final Duration SUSPENSION = Duration.ofMillis(4_500);

    @Test
    void shouldDiscardProposalsInItsSocketsWhenSidecarResumes() throws Exception {
        ChildProcess sidecar = commandOfA(
                        List.of(),
                        nodeA,
                        // Keep the streams open, so that only the end of the session can discard the proposals.
                        "--peer-unreachable-timeout=60s")
                .start(directory.resolve("a.log"));
        running.add(sidecar);
        sidecar.awaitHealthy(nodeA);
        TestNode b = startWithNode(
                Sidecars.with(optionsOfB(), builder -> builder.unreachableTimeout(Duration.ofSeconds(60))));
        TestNode a = attach(optionsOfA());
        awaitStreams(nodeA);
        awaitStreams(nodeB);

        sidecar.suspend();
        for (int i = 0; i < 10; i++) {
            a.send(proposal(Sidecars.A, Sidecars.B, "stale"));
            b.send(proposal(Sidecars.B, Sidecars.A, "stale"));
        }
        Thread.sleep(SUSPENSION.toMillis());
        sidecar.resume();

        assertThatIOException().as("the session ends without a message").isThrownBy(a::nextMessage);
        TestNode reconnected = attach(optionsOfA());
        assertFirstArrivalIsNew(reconnected, proposal(Sidecars.A, Sidecars.B, "new"), nodeB, b);
        assertFirstArrivalIsNew(b, proposal(Sidecars.B, Sidecars.A, "new"), nodeA, reconnected);
        assertThat(b.nextLoss(DropReason.UNREACHABLE).getMember()).isEqualTo(Sidecars.A.value());
    }

    /** Resends the proposal, because messages written to a closing stream are lost. */
    private void assertFirstArrivalIsNew(TestNode sender, Message proposal, URI api, TestNode receiver)
            throws Exception {
        await().atMost(AWAIT_TIMEOUT).until(() -> {
            sender.send(proposal);
            return nodeStatus(api).get("taken").getAsLong() > 0;
        });
        assertThat(receiver.nextMessage()).isEqualTo(proposal);
    }

    private static Message proposal(MemberId from, MemberId to, String data) {
        return Message.newBuilder()
                .setType(MessageType.MsgProp)
                .setFrom(from.value())
                .setTo(to.value())
                .addEntries(Entry.newBuilder().setData(ByteString.copyFromUtf8(data)))
                .build();
    }
}
