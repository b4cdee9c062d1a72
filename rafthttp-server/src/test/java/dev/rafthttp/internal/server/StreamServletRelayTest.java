package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.node.RelayHooks;
import dev.rafthttp.internal.node.RelayHooks.StreamRequest;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.server.DialingPeer.Request;
import dev.rafthttp.internal.server.DialingPeer.Response;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests stream requests that a relay accepts or rejects asynchronously. */
class StreamServletRelayTest {
    private final Hooks hooks = new Hooks();
    private final ReceivingMember member =
            new ReceivingMember(ReceivingMember.ID, ReceivingMember.PEER, Dialect.ETCD, hooks, builder -> builder);

    /** Queues stream requests for the test, and records events. */
    private static final class Hooks implements RelayHooks, TransportListener, PeerListener {
        private final BlockingQueue<StreamRequest> requests = new LinkedBlockingQueue<>();
        private final List<String> events = new CopyOnWriteArrayList<>();
        private volatile @Nullable Error failure;

        @Override
        public Optional<ServerVersion> announcedVersion() {
            Error thrown = failure;
            if (thrown != null) {
                throw thrown;
            }
            return Optional.empty();
        }

        @Override
        public boolean intercept(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
            events.add("requested " + type.label() + " " + direction);
            requests.add(request);
            return true;
        }

        @Override
        public PeerListener forPeer(MemberId id) {
            return this;
        }

        @Override
        public void onEvent(PeerEvent event) {
            if (event instanceof PeerEvent.StreamOpened stream) {
                events.add("opened " + stream.type().label() + " " + stream.direction());
            } else if (event instanceof PeerEvent.StreamClosed stream) {
                events.add("closed " + stream.type().label() + " " + stream.direction());
            }
        }

        private StreamRequest next() throws InterruptedException {
            return Objects.requireNonNull(requests.poll(20, TimeUnit.SECONDS), "no request");
        }
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void awaitEvents(String... events) {
        await().untilAsserted(() -> assertThat(hooks.events).containsExactly(events));
    }

    private Peer peer() {
        return Objects.requireNonNull(member.peers.get(ReceivingMember.PEER));
    }

    private DialingPeer requestStream(StreamType type) throws Exception {
        DialingPeer peer = new DialingPeer(member.url());
        peer.send(Request.pull(type).bytes());
        return peer;
    }

    @Test
    void shouldDeferResponseUntilRelayAccepts() throws Exception {
        try (DialingPeer reader = requestStream(StreamType.MSGAPP)) {
            RelayHooks.StreamRequest request = hooks.next();
            await().during(Duration.ofMillis(300)).until(() -> !reader.hasResponse());
            assertThat(peer().streams().isAttached(StreamType.MSGAPP)).isFalse();

            request.accept();

            assertThat(reader.readHeaders().status()).isEqualTo(200);
            awaitEvents("requested msgapp OUTBOUND", "opened msgapp OUTBOUND");
        }
    }

    @Test
    void shouldSendRelayedResponseWhenRelayRejects() throws Exception {
        try (DialingPeer reader = requestStream(StreamType.MESSAGE)) {
            hooks.next().reject(Rejection.relayed(410, Map.of("X-Why", List.of("test")), "gone\n", new Exception()));

            Response response = reader.readResponse();
            assertThat(response.status()).isEqualTo(410);
            assertThat(response.body()).isEqualTo("gone\n");
            assertThat(response.header("X-Why")).isEqualTo("test");
            assertThat(response.header("X-Server-Version")).isEqualTo("3.6.0");
        }
        awaitEvents("requested message OUTBOUND");
    }

    @Test
    void shouldAbortConnectionWhenAcceptRunsOutOfMemory() throws Exception {
        Error failure = new OutOfMemoryError("injected");
        try (DialingPeer reader = requestStream(StreamType.MSGAPP)) {
            RelayHooks.StreamRequest request = hooks.next();
            hooks.failure = failure;

            assertThatThrownBy(request::accept).isSameAs(failure);

            assertThat(reader.isAborted()).isTrue();
        }
    }

    @Test
    void shouldIgnoreAllButFirstDecision() throws Exception {
        try (DialingPeer reader = requestStream(StreamType.MESSAGE)) {
            RelayHooks.StreamRequest request = hooks.next();
            request.accept();
            request.reject(Rejection.abort(PeerException.unreachable("too late")));
            request.accept();

            assertThat(reader.readHeaders().status()).isEqualTo(200);
            awaitEvents("requested message OUTBOUND", "opened message OUTBOUND");
        }
    }

    @Test
    void shouldNotifyRelayOnceWhenStreamIsClosedRepeatedly() throws Exception {
        try (DialingPeer reader = requestStream(StreamType.MESSAGE)) {
            hooks.next().accept();
            assertThat(reader.readHeaders().status()).isEqualTo(200);
            awaitEvents("requested message OUTBOUND", "opened message OUTBOUND");

            for (int i = 0; i < 3; i++) {
                peer().streams()
                        .closeStream(
                                StreamType.MESSAGE,
                                Direction.OUTBOUND,
                                PeerException.unreachable("the other half is gone"));
            }

            assertThat(reader.isAborted()).isTrue();
        }
        awaitEvents("requested message OUTBOUND", "opened message OUTBOUND", "closed message OUTBOUND");
    }

    @Test
    void shouldReportCloseBeforeOpenWhenStreamIsReplaced() throws Exception {
        try (DialingPeer older = requestStream(StreamType.MESSAGE)) {
            hooks.next().accept();
            awaitEvents("requested message OUTBOUND", "opened message OUTBOUND");
            try (DialingPeer newer = requestStream(StreamType.MESSAGE)) {
                hooks.next().accept();

                assertThat(newer.readHeaders().status()).isEqualTo(200);
                older.readHeaders();
                assertThat(older.isAborted()).isTrue();
                awaitEvents(
                        "requested message OUTBOUND",
                        "opened message OUTBOUND",
                        "requested message OUTBOUND",
                        "closed message OUTBOUND",
                        "opened message OUTBOUND");
            }
        }
    }

    @Test
    void shouldCloseStreamAcceptedAfterClientDisconnects() throws Exception {
        requestStream(StreamType.MESSAGE).close();
        RelayHooks.StreamRequest request = hooks.next();

        request.accept();

        await().until(() -> {
            peer().send(Envelope.of(new Frames(StreamType.MESSAGE)
                    .message(1).toBuilder().setTo(ReceivingMember.PEER.value()).build()));
            return hooks.events.contains("closed message OUTBOUND");
        });
        awaitEvents("requested message OUTBOUND", "opened message OUTBOUND", "closed message OUTBOUND");
        await().until(() -> member.connections() == 0);
    }

    @Test
    void shouldReportPushStreamLifecycle() throws Exception {
        try (ReceivingMember pushedTo = new ReceivingMember(
                        ReceivingMember.ID, ReceivingMember.PEER, Dialect.PUSH, hooks, builder -> builder);
                DialingPeer writer = new DialingPeer(pushedTo.url())) {
            writer.send(Request.stream(StreamType.MESSAGE).bytes());
            hooks.next().accept();
            assertThat(writer.readHeaders().status()).isEqualTo(100);
            assertThat(writer.readHeaders().status()).isEqualTo(200);
            writer.sendChunk(new Frames(StreamType.MESSAGE).linkHeartbeats(1));
            awaitEvents("requested message INBOUND", "opened message INBOUND");
        }
        awaitEvents("requested message INBOUND", "opened message INBOUND", "closed message INBOUND");
    }

    @Test
    void shouldRejectRemovedPeerWithoutCallingRelay() throws Exception {
        member.raft.remove(ReceivingMember.PEER);

        assertThat(DialingPeer.exchange(member, Request.pull(StreamType.MESSAGE), new byte[0])
                        .status())
                .isEqualTo(410);
        assertThat(hooks.events).isEmpty();
    }
}
