package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.http.HttpClient;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
                .build(envelope -> RaftCallback.ACCEPTED);
        members.stream()
                .filter(other -> !other.equals(member))
                .forEach(other -> transport.addPeer(other.id(), other.frontends()));
        transport.start();
        return transport;
    }

    /**
     * Waits for the eight streams to and from c, as the relay sees them. Member c accepts a stream before the relay
     * learns of it, and a dial that succeeds after c has stopped would end the outage.
     */
    private static void awaitStreams(EventReader events) throws IOException {
        Set<List<JsonElement>> attached = new HashSet<>();
        while (attached.size() < 8) {
            JsonObject event = JsonParser.parseString(events.await("lane-attached", "\"c\""))
                    .getAsJsonObject();
            attached.add(List.of(event.get("from"), event.get("to"), event.get("lane")));
        }
    }

    private static Message heartbeat(MemberId from) {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(from.value())
                .setTo(Relays.C.value())
                .build();
    }

    private static long unreachablePosts(Relay relay, MemberId from) {
        return relay.traffic().of(from, Relays.C).types().values().stream()
                .mapToLong(counts -> counts.dropped().getOrDefault("unreachable", 0L))
                .sum();
    }

    @Test
    void shouldWarnOncePerOutage() throws Exception {
        RelayOptions options = Relays.options(members.toArray(RelayMember[]::new));
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        try (Relay relay = new Relay(options);
                JettyRaftTransport a = start(members.get(0));
                JettyRaftTransport b = start(members.get(1))) {
            relay.start();
            for (int outage = 0; outage < 2; outage++) {
                JettyRaftTransport c;
                try (EventReader events = EventReader.open(http, options.api().listen(), "")) {
                    c = start(members.get(2));
                    awaitStreams(events);
                }
                long before = unreachablePosts(relay, Relays.A);
                try (LogLines log = LogLines.named("dev.rafthttp")) {
                    c.close();

                    await().until(() -> {
                        a.send(heartbeat(Relays.A));
                        b.send(heartbeat(Relays.B));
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
