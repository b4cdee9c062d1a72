package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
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
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.http.HttpClient;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the log volume of a relay during member outages. */
class RelayOutageIT {
    private final List<RelayMember> members = Stream.of(Relays.A, Relays.B, Relays.C)
            .map(id -> Relays.member(id, Relays.freeUrl(), Relays.freeUrl()))
            .toList();
    private final RelayOptions options = Relays.options(members.toArray(RelayMember[]::new));

    private JettyRaftTransport start(RelayMember member) {
        JettyRaftTransport transport = JettyRaftTransport.builder(member.id(), Relays.CLUSTER)
                .unreachableTimeout(Timeouts.LONG)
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
     * Waits until the relay has attached all eight streams to and from member c. Otherwise, a dial that completes after
     * c has stopped could be mistaken for a recovery.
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

    private JettyRaftTransport startAndAwaitC() throws Exception {
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        try (EventReader events = EventReader.open(http, options.api().listen(), "")) {
            JettyRaftTransport c = start(members.get(2));
            awaitStreams(events);
            return c;
        }
    }

    /** Returns the relay's log messages. The members' messages are excluded by thread name. */
    private static List<String> relayLines(LogLines log, Level minLevel) {
        return log.all().stream()
                .filter(line -> !line.getThreadName().startsWith("rafthttp-"))
                .filter(line -> line.getLevel().isGreaterOrEqual(minLevel))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    /** Waits for a log message about member c, while the other members keep posting to c. */
    private static void awaitLine(LogLines log, String prefix, JettyRaftTransport a, JettyRaftTransport b) {
        await().until(() -> {
            a.send(heartbeat(Relays.A));
            b.send(heartbeat(Relays.B));
            return relayLines(log, Level.INFO).stream().anyMatch(line -> line.startsWith(prefix));
        });
    }

    @Test
    void shouldWarnAboutOutageButNotCleanShutdown() throws Exception {
        try (Relay relay = new Relay(options);
                JettyRaftTransport a = start(members.get(0));
                JettyRaftTransport b = start(members.get(1));
                LogLines log = LogLines.named("dev.rafthttp")) {
            relay.start();
            awaitLine(log, "peer c ", a, b);

            startAndAwaitC().close();
            awaitLine(log, "peer c has shut down", a, b);

            assertThat(relayLines(log, Level.WARN))
                    .singleElement()
                    .asString()
                    .startsWith("peer c ")
                    .endsWith("; retrying");
            assertThat(relayLines(log, Level.INFO))
                    .filteredOn(line -> line.startsWith("connected to peer c after"))
                    .hasSize(1);
        }
    }

    @Test
    @SuppressWarnings("try")
    void shouldNotWarnWhenRelayStops() throws Exception {
        try (JettyRaftTransport a = start(members.get(0));
                JettyRaftTransport b = start(members.get(1));
                Relay relay = new Relay(options)) {
            relay.start();
            try (JettyRaftTransport c = startAndAwaitC();
                    LogLines log = LogLines.named("dev.rafthttp")) {
                relay.close();

                assertThat(relayLines(log, Level.WARN)).isEmpty();
            }
        }
    }
}
