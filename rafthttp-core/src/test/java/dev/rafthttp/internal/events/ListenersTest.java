package dev.rafthttp.internal.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Direction;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingListener;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;

@ExpectedErrors("IllegalStateException: broken")
class ListenersTest {
    private static final MemberId PEER = new MemberId(2);

    private final RecordingListener recording = new RecordingListener();

    private Listeners after(TransportListener first) {
        return new Listeners(List.of(first, recording), new VirtualScheduler());
    }

    @Test
    void shouldNotifyOthersAndLogOnceWhenListenerThrows() {
        PeerListener throwing = (PeerListener) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PeerListener.class}, (proxy, method, arguments) -> {
                    throw new IllegalStateException("broken");
                });
        Listeners listeners = after(id -> throwing);
        try (LogLines log = LogLines.of(Listeners.class)) {
            PeerListener peer = listeners.forPeer(PEER);
            peer.onEvent(new PeerEvent.Unreachable());
            peer.sent(Lane.MSGAPP, MessageType.MsgApp, 2, 10);
            peer.received(Lane.MSGAPP, MessageType.MsgApp, 3, 10);
            Envelope append = new Envelope(
                    PEER, 0, Message.newBuilder().setType(MessageType.MsgApp).build());
            listeners
                    .forUnknown(PEER)
                    .onEvent(new PeerEvent.Dropped(
                            Direction.OUTBOUND, Lane.MSGAPP, append, DropReason.UNKNOWN_PEER, ""));

            assertThat(log.all()).hasSize(1);
        }
        assertThat(recording.count("unreachable")).isEqualTo(1);
        assertThat(recording.count("sent", Lane.MSGAPP, MessageType.MsgApp)).isEqualTo(2);
        assertThat(recording.count("received", Lane.MSGAPP, MessageType.MsgApp)).isEqualTo(3);
        assertThat(recording.count("dropped", Lane.MSGAPP, MessageType.MsgApp, DropReason.UNKNOWN_PEER))
                .isEqualTo(1);
    }

    @Test
    void shouldSkipListenerWhenPeerListenerCreationFails() {
        Listeners listeners = after(id -> {
            throw new IllegalStateException("broken");
        });
        try (LogLines log = LogLines.of(Listeners.class)) {
            listeners.forPeer(PEER).onEvent(new PeerEvent.Unreachable());

            assertThat(log.all()).hasSize(1);
        }
        assertThat(recording.count("unreachable")).isEqualTo(1);
    }
}
