package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.forwarding.PeerPaths;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.TunnelProxy;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests two relays connected through a forward proxy that blocks push streams. */
class UplinkProxyIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final TunnelProxy proxy = new TunnelProxy();
    private final URI frontendOfA = Relays.freeUrl();
    private final URI frontendOfB = Relays.freeUrl();
    private final URI uplinkOfA = Relays.freeUrl();
    private final URI uplinkOfB = Relays.freeUrl();
    private final RecordingCallback inboxOfB = new RecordingCallback();
    private final List<AutoCloseable> running = new ArrayList<>(List.of(proxy));
    private long sent;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    @Test
    void shouldDeliverMessagesInOrderWhenUplinksAreBatched() {
        proxy.blockStreams();
        JettyRaftTransport a = member(Relays.A, Relays.B, frontendOfB, new RecordingCallback());
        JettyRaftTransport b = member(Relays.B, Relays.A, frontendOfA, inboxOfB);
        RelayOptions besideA = relay(Relays.A, uplinkOfA, a.urls().get(0), uplinkOfB);
        relay(Relays.B, uplinkOfB, uplinkOfA, b.urls().get(0));
        await().atMost(TIMEOUT).until(() -> isAttached(a) && isAttached(b));

        await().atMost(TIMEOUT).until(() -> Relays.status(besideA).toString().contains("\"batched\":true"));
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(5))
                .atMost(TIMEOUT)
                .until(() -> {
                    a.send(Message.newBuilder()
                            .setType(MessageType.MsgHeartbeat)
                            .setFrom(Relays.A.value())
                            .setTo(Relays.B.value())
                            .setCommit(sent++)
                            .build());
                    return sent >= 300;
                });

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(inboxOfB.processed())
                        .extracting(Message::getCommit)
                        .isEqualTo(LongStream.range(0, sent).boxed().toList()));
        try (RawConnection forwarded = RawConnection.to(frontendOfB)) {
            assertThat(forwarded.send("GET /version HTTP/1.0\n\n").headers()).contains(" 200 ");
        }
        assertThat(proxy.targets()).containsExactlyInAnyOrder(uplinkOfA.getAuthority(), uplinkOfB.getAuthority());
    }

    private static boolean isAttached(JettyRaftTransport member) {
        return member.status().peers().get(0).lanes().get(Lane.MESSAGE).attached();
    }

    private JettyRaftTransport member(MemberId id, MemberId other, URI peerFrontend, RecordingCallback inbox) {
        JettyRaftTransport transport = Relays.etcdMember(id, other, peerFrontend)
                .unreachableTimeout(TIMEOUT)
                .build(inbox);
        running.add(0, transport);
        transport.start();
        return transport;
    }

    private RelayOptions relay(MemberId local, URI uplink, URI toA, URI toB) {
        RelayOptions options = Relays.options(
                new Topology(
                        Relays.CLUSTER,
                        Optional.of(local),
                        Optional.of(uplink),
                        Optional.empty(),
                        PeerPaths.ETCD,
                        true,
                        Optional.of(proxy.url())),
                Relays.SETTINGS,
                Relays.member(Relays.A, frontendOfA, toA),
                Relays.member(Relays.B, frontendOfB, toB));
        Relay relay = new Relay(options);
        running.add(0, relay);
        relay.start();
        return options;
    }
}
