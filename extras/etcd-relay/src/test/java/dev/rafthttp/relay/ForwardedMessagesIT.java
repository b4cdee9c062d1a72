package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests messages that Raft forwards on behalf of another member. Member c sends messages to member a with {@code from}
 * set to member b, and the relay must route them like c's own messages.
 */
class ForwardedMessagesIT {
    private static final List<MessageType> FORWARDED =
            List.of(MessageType.MsgProp, MessageType.MsgReadIndex, MessageType.MsgTransferLeader);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<AutoCloseable> running = new ArrayList<>();

    /** The members' listen addresses. Member b is never started. */
    private final Map<MemberId, URI> targets =
            Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl(), Relays.C, Relays.freeUrl());

    /** The peer URLs that members a and c dial. */
    private Map<MemberId, URI> frontendsOfA = Map.of();

    private Map<MemberId, URI> frontendsOfC = Map.of();

    private final RecordingCallback inboxOfA = new RecordingCallback();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    @Test
    void shouldRouteBySenderOverUplink() {
        Map<MemberId, URI> uplinks =
                Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl(), Relays.C, Relays.freeUrl());
        Relay besideA = beside(Relays.A, uplinks);
        Relay besideC = beside(Relays.C, uplinks);

        forwardFromC();

        assertForwarded(besideC);
        assertForwarded(besideA);
    }

    @Test
    void shouldRouteBySenderWhenRelayIsStandalone() {
        Map<MemberId, URI> frontends = frontends();
        Relay alone = start(new Relay(new RelayOptions(
                Relays.alone(),
                members(frontends, targets),
                ApiSettings.plain(Relays.freeUrl()),
                Duration.ofSeconds(2),
                directory,
                Relays.SETTINGS)));
        frontendsOfA = frontends;
        frontendsOfC = frontends;

        forwardFromC();

        assertForwarded(alone);
    }

    private static Map<MemberId, URI> frontends() {
        return Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl(), Relays.C, Relays.freeUrl());
    }

    private Relay beside(MemberId local, Map<MemberId, URI> uplinks) {
        Map<MemberId, URI> frontends = frontends();
        if (local.equals(Relays.A)) {
            frontendsOfA = frontends;
        } else {
            frontendsOfC = frontends;
        }
        List<RelayMember> members = new ArrayList<>();
        frontends.forEach((id, frontend) ->
                members.add(Relays.member(id, frontend, id.equals(local) ? targets.get(id) : uplinks.get(id))));
        return start(new Relay(new RelayOptions(
                new Topology(Relays.CLUSTER, Optional.of(local), Optional.of(uplinks.get(local)), Optional.empty()),
                members,
                ApiSettings.plain(Relays.freeUrl()),
                Duration.ofSeconds(2),
                directory.resolve(local.toString()),
                Relays.SETTINGS)));
    }

    private static List<RelayMember> members(Map<MemberId, URI> frontends, Map<MemberId, URI> nextHops) {
        List<RelayMember> members = new ArrayList<>();
        frontends.forEach((id, frontend) -> members.add(Relays.member(id, frontend, nextHops.get(id))));
        return members;
    }

    private Relay start(Relay relay) {
        running.add(relay);
        relay.start();
        return relay;
    }

    /** Starts a transport that simulates an etcd member. */
    private JettyRaftTransport member(MemberId id, Map<MemberId, URI> frontends, RecordingCallback inbox) {
        JettyRaftTransport transport = Relays.startEtcdMember(id, targets.get(id), frontends, inbox);
        running.add(0, transport);
        return transport;
    }

    private void forwardFromC() {
        JettyRaftTransport a = member(Relays.A, frontendsOfA, inboxOfA);
        JettyRaftTransport c = member(Relays.C, frontendsOfC, new RecordingCallback());
        // Wait for the streams to attach, so that no message falls back to a POST request.
        await().atMost(TIMEOUT).until(() -> isAttached(c) && isAttached(a));
        // Retry, because under load the first stream may time out and lose its messages.
        await().atMost(TIMEOUT).until(() -> {
            c.send(heartbeat(1));
            return wasReceived(heartbeat(1));
        });
        for (MessageType type : FORWARDED) {
            c.send(Message.newBuilder()
                    .setType(type)
                    .setTo(Relays.A.value())
                    .setFrom(Relays.B.value())
                    .build());
        }
        // This heartbeat follows the forwarded messages on the same stream, so it arrives last.
        c.send(heartbeat(2));
        await().atMost(TIMEOUT).until(() -> wasReceived(heartbeat(2)));
    }

    private static Message heartbeat(long term) {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setTo(Relays.A.value())
                .setFrom(Relays.C.value())
                .setTerm(term)
                .build();
    }

    private boolean wasReceived(Message message) {
        return inboxOfA.processed().contains(message);
    }

    private static boolean isAttached(JettyRaftTransport transport) {
        return transport.status().peers().stream()
                .anyMatch(peer -> peer.lanes().get(Lane.MESSAGE).attached());
    }

    /** Asserts that the messages are attributed to c. Order is not checked, because MsgProp has its own queue. */
    private void assertForwarded(Relay relay) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                relay.traffic().of(Relays.C, Relays.A).types())
                        .containsAllEntriesOf(Map.of(
                                MessageType.MsgProp, new DirectionCounts.TypeCounts(1, 1, Map.of()),
                                MessageType.MsgReadIndex, new DirectionCounts.TypeCounts(1, 1, Map.of()),
                                MessageType.MsgTransferLeader, new DirectionCounts.TypeCounts(1, 1, Map.of()))));
        assertThat(relay.traffic().of(Relays.B, Relays.A).types()).isEmpty();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(inboxOfA.processed())
                        .filteredOn(message -> message.getFrom() == Relays.B.value())
                        .extracting(Message::getType)
                        .containsExactlyInAnyOrderElementsOf(FORWARDED));
        assertThat(inboxOfA.senders()).containsOnly(Relays.C);
    }
}
