package dev.rafthttp.internal.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.AccessLimits;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Protocol;
import dev.rafthttp.internal.server.DialingPeer.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that a connection flood from unauthenticated clients neither blocks nor disconnects members that share their
 * IP address.
 */
class ConnectionFloodIT {
    private static final AccessLimits LOW_LIMITS = new AccessLimits(64, 8, Duration.ofMinutes(1), 0);
    private static final int FLOOD_SIZE = 4 * LOW_LIMITS.connections();

    private final List<DialingPeer> clients = new ArrayList<>();
    private ReceivingMember member = new ReceivingMember(builder -> builder.access(LOW_LIMITS));

    @AfterEach
    void close() throws IOException {
        for (DialingPeer each : clients) {
            each.close();
        }
        member.close();
    }

    private void open(String prefix) throws IOException {
        for (int i = 0; i < FLOOD_SIZE; i++) {
            DialingPeer client = new DialingPeer(member.url());
            clients.add(client);
            client.send(prefix);
        }
        await().untilAsserted(() -> assertThat(member.connections()).isLessThanOrEqualTo(LOW_LIMITS.connections()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "POST /ra", "GET /raft/probing HTTP/1.1\r\nHost: x\r\nX-A: a"})
    void shouldKeepAndAcceptStreamsDuringConnectionFlood(String prefix) throws Exception {
        Frames frames = new Frames(StreamType.MESSAGE);
        try (DialingPeer before = DialingPeer.onStream(member, StreamType.MESSAGE)) {
            open(prefix);

            before.sendChunk(frames.of(frames.message(1)));
            before.readAcksUpTo(1);
            try (DialingPeer late = DialingPeer.onStream(member, StreamType.MSGAPP)) {
                open(prefix);

                Frames appends = new Frames(StreamType.MSGAPP);
                late.sendChunk(appends.of(appends.message(1)));
                late.readAcksUpTo(1);
            }
        }
    }

    @Test
    void shouldCloseConnectionWhenSecondRequestHeadersTimeOut() throws Exception {
        member.close();
        // Use a longer header timeout, because it also applies to the first request, which must succeed.
        member = new ReceivingMember(builder -> builder.access(new AccessLimits(64, 8, Duration.ofSeconds(1), 0)));
        try (DialingPeer slow = new DialingPeer(member.url())) {
            slow.send(new Request("GET", Protocol.PROBING_PATH).bytes());
            assertThat(slow.readResponse().status()).isEqualTo(200);
            slow.send("GET ");

            slow.readToEndOfConnection();
        }
    }

    @Test
    void shouldRejectPostWhenMemberReachesConnectionLimit() throws Exception {
        for (int i = 0; i < LOW_LIMITS.connectionsPerMember(); i++) {
            DialingPeer slow = new DialingPeer(member.url());
            clients.add(slow);
            slow.send(Request.post(100).with("Expect", "100-continue").bytes());
            assertThat(slow.readHeaders().status()).isEqualTo(100);
        }

        assertThat(DialingPeer.exchange(member, Request.post(0), new byte[0]).body())
                .isEqualTo("too many connections from this member\n");
    }

    private static final byte[] MALFORMED = {-1};

    @Test
    void shouldEvictLeastRecentlyUsedConnection() throws Exception {
        byte[] probe = new Request("GET", Protocol.PROBING_PATH)
                .without(Protocol.SERVER_FROM)
                .bytes();
        try (DialingPeer oldest = new DialingPeer(member.url())) {
            for (int i = 0; i <= LOW_LIMITS.unauthenticatedConnectionsPerAddress(); i++) {
                DialingPeer other = new DialingPeer(member.url());
                clients.add(other);
                for (DialingPeer each : List.of(other, oldest)) {
                    each.send(probe);
                    assertThat(each.readResponse().status()).isEqualTo(200);
                }
            }
            clients.get(0).readToEndOfConnection();
        }
    }

    @Test
    void shouldCountRejectedRequestsByStatus() throws Exception {
        DialingPeer.exchange(member, new Request("GET", Protocol.PROBING_PATH), new byte[0]);
        DialingPeer.exchange(member, Request.post(1), MALFORMED);
        DialingPeer.exchange(member, Request.post(1).with(Protocol.CLUSTER_ID, "beef"), MALFORMED);

        await().untilAsserted(() -> assertThat(member.rejectedRequests()).containsOnly(entry(400, 1L), entry(412, 1L)));
    }
}
