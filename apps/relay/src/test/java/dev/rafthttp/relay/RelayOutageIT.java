package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.rafthttp.Dialect;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a relay in front of three members logs while one of them is down. */
class RelayOutageIT {
    private final List<RelayMember> members = Stream.of(Relays.A, Relays.B, Relays.C)
            .map(id -> Relays.member(id, Relays.freeUrl(), Relays.freeUrl()))
            .toList();

    private JettyRaftTransport start(RelayMember member) {
        JettyRaftTransport transport = JettyRaftTransport.builder(member.id(), Relays.CLUSTER)
                .peerDialect(Dialect.ETCD)
                .listen(member.nextHop().getHost(), member.nextHop().getPort())
                .build(envelope -> RaftCallback.TAKEN);
        members.stream()
                .filter(other -> !other.equals(member))
                .forEach(other -> transport.addPeer(other.id(), other.frontends()));
        transport.start();
        return transport;
    }

    private static void awaitStreams(JettyRaftTransport... all) {
        await().until(() -> Stream.of(all)
                .flatMap(member -> member.status().peers().stream())
                .flatMap(peer -> Stream.of(Lane.MSGAPP, Lane.MESSAGE).map(peer.lanes()::get))
                .allMatch(lane -> lane != null && lane.attached()));
    }

    private static long unreachablePosts(Relay relay, MemberId from) {
        return relay.traffic().of(from, Relays.C).types().values().stream()
                .mapToLong(counts -> counts.dropped().getOrDefault("unreachable", 0L))
                .sum();
    }

    @Test
    void shouldWarnOncePerOutage() {
        try (Relay relay = new Relay(Relays.options(members.toArray(RelayMember[]::new)));
                JettyRaftTransport a = start(members.get(0));
                JettyRaftTransport b = start(members.get(1))) {
            relay.start();
            for (int outage = 0; outage < 2; outage++) {
                JettyRaftTransport c = start(members.get(2));
                awaitStreams(a, b, c);
                long before = unreachablePosts(relay, Relays.A);
                try (LogLines log = LogLines.named("dev.rafthttp")) {
                    c.close();

                    await().until(() -> {
                        a.send(Message.newBuilder()
                                .setType(MessageType.MsgHeartbeat)
                                .setFrom(Relays.A.value())
                                .setTo(Relays.C.value())
                                .build());
                        return unreachablePosts(relay, Relays.A) > before + 10;
                    });

                    // The members log too, on threads of their own.
                    assertThat(log.all())
                            .filteredOn(line -> line.getThreadName().startsWith("relay")
                                    && line.getLevel().isGreaterOrEqual(Level.WARN))
                            .singleElement()
                            .satisfies(line ->
                                    assertThat(line.getFormattedMessage()).startsWith("member c is unreachable: "));
                }
            }
        }
    }
}
