package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.Loss;
import dev.rafthttp.sidecar.fixture.NodeSocket;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionTest extends SidecarFixture {
    @Test
    void shouldDeliverMessagesInOrder() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        TestNode b = startWithNode(optionsOfB());
        awaitStreams();
        List<Envelope> sent = LongStream.range(0, 1000)
                .mapToObj(Sidecars::message)
                .map(Envelope::of)
                .toList();

        a.sendAll(sent);

        for (Envelope each : sent) {
            assertThat(b.nextEnvelope()).isEqualTo(new Envelope(Sidecars.A, Envelope.NO_GROUP, each.message()));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5 << 20})
    void shouldDeliverSnapshotAsSameMessage(int bytes) throws Exception {
        TestNode a = startWithNode(optionsOfA());
        TestNode b = startWithNode(optionsOfB());
        awaitStreams();

        NodeSocket transfer = a.sendSnapshot(Envelope.of(Sidecars.snapshot(bytes)));

        assertThat(b.nextSnapshot().message()).isEqualTo(Sidecars.snapshot(bytes));
        assertThat(TestNode.result(transfer)).isEmpty();
    }

    @Test
    void shouldContinueSessionWhenMessageIsOversized() throws Exception {
        TestNode a = startWithNode(Sidecars.with(optionsOfA(), builder -> {}));
        TestNode b = startWithNode(optionsOfB());
        awaitStreams();
        int limit = (int) a.welcome().getMaxMessageBytes();

        a.send(
                Sidecars.message(1).toBuilder()
                        .setContext(ByteString.copyFrom(new byte[limit + 100]))
                        .build(),
                Sidecars.message(2));

        Loss loss = a.nextLoss(DropReason.TOO_LARGE);
        assertThat(loss.getMember()).isEqualTo(Sidecars.B.value());
        assertThat(loss.getDetail()).contains("limit of " + limit + " bytes");
        assertThat(b.nextMessage()).isEqualTo(Sidecars.message(2));
    }

    @Test
    void shouldEndSessionWhenAnotherOpens() throws Exception {
        TestNode first = startWithNode(optionsOfA());

        attach(optionsOfA());

        assertThat(first.goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_REPLACED);
    }

    @Test
    void shouldEndSessionWhenNodeIsSilent() throws Exception {
        TestNode a = startWithNode(optionsOfA());

        a.silence();

        assertThat(a.goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_TIMEOUT);
    }
}
