package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.Goodbye;
import dev.rafthttp.session.SnapshotOffer;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.NodeSocket;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DrainIT extends SidecarPair {
    /**
     * The message is several times larger than the socket buffers. When the sidecar closes, the queue is therefore
     * empty, but the message is still being written.
     */
    @Test
    void shouldDeliverInFlightMessageBeforeClosing() throws Exception {
        Sidecar a = a(Sidecars.withGrace(optionsOfA(), TIMEOUT));
        b();
        awaitStreams();
        Message large = Sidecars.message(1).toBuilder()
                .setContext(ByteString.copyFrom(new byte[32 << 20]))
                .build();
        send(large);
        sync(sender());

        a.close();

        await().untilAsserted(() ->
                assertThat(firstPeerOf(nodeB).get("received").getAsLong()).isOne());
    }

    @Test
    void shouldAnnounceDrainingAndCarryMessagesUntilClosed() throws Exception {
        Sidecar a = a();
        b();
        awaitStreams();

        a.drain();
        send(1, 1);

        assertThat(sender().next(ToNode.FrameCase.DRAINING).getDraining().getGraceMillis())
                .isEqualTo(a.grace().toMillis());
        assertThat(receiver().nextMessage()).isEqualTo(Sidecars.message(1));
        assertThat(get(nodeA.resolve("/readyz")).statusCode()).isEqualTo(503);
        TestNode later = attach(optionsOfA());
        assertThat(later.next(ToNode.FrameCase.DRAINING).hasDraining()).isTrue();
        a.close();
        assertThat(later.goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_SHUTDOWN);
    }

    @Test
    void shouldSendLastMessagesWhenNodeClosesRightAfterWriting() throws Exception {
        connect();

        send(1, 100);
        sender().close();

        for (int index = 1; index <= 100; index++) {
            assertThat(receiver().nextMessage()).isEqualTo(Sidecars.message(index));
        }
    }

    @Test
    void shouldWaitForSnapshotOnClose() throws Exception {
        Sidecar a = a(optionsOfA().withGrace(AWAIT_TIMEOUT));
        b();
        awaitStreams();
        NodeSocket transfer = sender().sendSnapshot(Envelope.of(Sidecars.snapshot(100)));
        SnapshotOffer offer = receiver().nextOffer();
        a.drain();
        CompletableFuture<Void> closing = CompletableFuture.runAsync(a::close, task -> new Thread(task).start());
        await().during(Duration.ofMillis(200)).until(() -> !closing.isDone());

        receiver().fetch(offer, OutputStream.nullOutputStream(), "");

        assertThat(TestNode.result(transfer)).isEmpty();
        assertThat(sender().goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_SHUTDOWN);
        sender().close();
        closing.join();
    }

    @Test
    void shouldFailSnapshotWhenGracePeriodExpires() throws Exception {
        Sidecar a = a(optionsOfA().withGrace(Duration.ofMillis(10)));
        b();
        awaitStreams();
        NodeSocket transfer = sender().sendSnapshot(Envelope.of(Sidecars.snapshot(100)));
        receiver().nextOffer();

        a.close();

        assertThatThrownBy(() -> TestNode.result(transfer)).isInstanceOf(IOException.class);
        assertThat(sender().goodbye().getReason()).isEqualTo(Goodbye.Reason.REASON_SHUTDOWN);
        assertThat(optionsOfA().snapshotDir()).isDirectoryNotContaining("glob:**/upload-*");
    }

    @Test
    void shouldCloseSessionWithoutGoodbyeWhenKilled() throws Exception {
        Sidecar a = a();

        a.kill();

        assertThatThrownBy(sender()::goodbye).isInstanceOfAny(EOFException.class, SocketException.class);
    }
}
