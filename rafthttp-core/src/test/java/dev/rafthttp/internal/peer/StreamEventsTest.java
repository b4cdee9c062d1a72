package dev.rafthttp.internal.peer;

import static dev.rafthttp.fixture.TestMessages.heartbeat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.StreamType;
import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.ScriptedInbound;
import dev.rafthttp.fixture.ScriptedPoster;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.peer.context.PeerEnvironment;
import dev.rafthttp.internal.peer.receive.InboundStream;
import dev.rafthttp.internal.peer.receive.StreamReceiver;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests the order of the calls to the relay hooks for an inbound stream. */
class StreamEventsTest {
    private static final PeerException CUT = PeerException.unreachable("cut");

    private final PeerFixture fixture = new PeerFixture();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private volatile Runnable whileOpening = () -> {};
    private CompletableFuture<Void> readable = CompletableFuture.completedFuture(null);
    private final Peer peer = peer();

    private Peer peer() {
        PeerEnvironment defaults = fixture.environment();
        PeerListener listener = event -> {
            if (event instanceof PeerEvent.StreamOpened) {
                whileOpening.run();
                events.add("opened");
            } else if (event instanceof PeerEvent.StreamClosed stream) {
                events.add("closed: " + stream.cause().getMessage());
            }
        };
        RelayHooks hooks = new RelayHooks() {
            @Override
            public CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
                return readable;
            }
        };
        PeerEnvironment environment = PeerFixture.environment(
                defaults.config(),
                PeerFixture.node(fixture.raft),
                fixture.scheduler,
                fixture.executor,
                new Random(1),
                List.of(id -> listener, fixture.metrics),
                hooks);
        return new Peer(
                environment, PeerHarness.ID, List.of(PeerHarness.URL), Dialect.PUSH, false, new ScriptedPoster());
    }

    private StreamReceiver accept() {
        return peer.streams()
                .accept(StreamType.MESSAGE, PeerParts.attachment(peer), new ScriptedInbound(), Duration.ofSeconds(3));
    }

    @Test
    void shouldWaitForRelayBeforeReadingStream() {
        readable = new CompletableFuture<>();
        InboundStream connection = new InboundStream() {
            @Override
            public void resume() {
                events.add("resumed");
            }

            @Override
            public void close(Throwable cause) {}
        };
        StreamReceiver receiver = peer.streams()
                .accept(StreamType.MESSAGE, PeerParts.attachment(peer), connection, Duration.ofSeconds(3));
        ByteBuffer frames = PeerHarness.frames(heartbeat(1));

        assertThat(receiver.receive(frames)).isFalse();
        assertThat(fixture.raft.processed()).isEmpty();

        readable.complete(null);

        assertThat(events).containsExactly("opened", "resumed");
        assertThat(receiver.receive(frames)).isTrue();
        assertThat(fixture.raft.processed()).hasSize(1);
    }

    @Test
    void shouldFireOpenEventBeforeCloseEvent() {
        StreamReceiver receiver = accept();
        receiver.receive(PeerHarness.frames(heartbeat(1)));
        receiver.begin();
        receiver.close(CUT);

        assertThat(events).containsExactly("opened", "closed: cut");
    }

    @Test
    void shouldPreserveEventOrderWhenClosedConcurrently() {
        StreamReceiver receiver = accept();
        whileOpening = () -> {
            Thread other = new Thread(() -> receiver.close(CUT));
            other.start();
            try {
                other.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        };

        assertThatThrownBy(() -> receiver.receive(PeerHarness.frames(heartbeat(1))))
                .hasMessage("the stream has been closed");

        assertThat(events).containsExactly("opened", "closed: cut");
        assertThat(fixture.raft.processed()).isEmpty();
    }

    @Test
    void shouldNotFireOpenEventWhenStreamIsAlreadyClosed() {
        StreamReceiver receiver = accept();
        receiver.close(CUT);

        assertThatThrownBy(() -> receiver.receive(PeerHarness.frames(heartbeat(1))))
                .hasMessage("the stream has been closed");

        assertThat(events).containsExactly("closed: cut");
    }
}
