package dev.rafthttp.relay;

import static dev.rafthttp.relay.fixture.Relays.A;
import static dev.rafthttp.relay.fixture.Relays.B;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rafthttp.Checksums;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.PeerEncoding;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.snapshot.UploadHeaders;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.fixture.ScriptedOrigin;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.zstd.ZstdCompression;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests checksums, compression and shutdown on the uplink between two relays. */
class UplinkEncodingIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final byte[] POST = Relays.heartbeatOfB();
    private static final String DIGEST = "Content-Digest: " + UploadHeaders.crc32c(List.of(ByteBuffer.wrap(POST)));

    private final URI frontendOfA = Relays.freeUrl();
    private final URI frontendOfB = Relays.freeUrl();
    private final URI uplinkOfA = Relays.freeUrl();
    private final URI uplinkOfB = Relays.freeUrl();
    private final List<Message> tapped = new CopyOnWriteArrayList<>();
    private final List<AutoCloseable> running = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    @ParameterizedTest
    @EnumSource(Checksums.class)
    void shouldAlwaysAddChecksumToPost(Checksums checksums) {
        ScriptedOrigin otherRelay = closeLater(new ScriptedOrigin());
        relay(B, uplinkOfB, otherRelay.url(), Relays.freeUrl(), new PeerEncoding(checksums, Optional.empty()));

        closeLater(RawConnection.to(frontendOfA))
                .send(Relays.headersOfB("POST /raft", POST.length))
                .send(POST);

        RawConnection next = closeLater(otherRelay.accept());
        // Skip the relay's stream requests.
        while (next.beginsWith("POST /raft/stream/")) {
            next = closeLater(otherRelay.accept());
        }
        assertThat(next.headers()
                        .lines()
                        .filter(line -> line.startsWith("Content-Digest"))
                        .toList())
                .containsExactly(DIGEST);
        assertThat(next.bytes(POST.length)).isEqualTo(POST);
    }

    @Test
    void shouldRejectAndCountPostWhenChecksumMismatches() {
        ScriptedOrigin member = closeLater(new ScriptedOrigin());
        RelayOptions besideA = relay(A, uplinkOfA, member.url(), uplinkOfB, PeerEncoding.DEFAULT);
        String headers = Relays.headersOfB("POST /raft", POST.length).replace("\n\n", "\n" + DIGEST + "\n\n");
        byte[] altered = POST.clone();
        // Change the message type, so that the checksum no longer matches but the message is still valid.
        altered[1] ^= 1;

        RawConnection rejected =
                closeLater(RawConnection.to(uplinkOfA)).send(headers).send(altered);

        assertThat(rejected.headers()).startsWith("HTTP/1.1 400 ");
        assertThat(rejected.beginsWith("checksum mismatch")).isTrue();
        assertThat(tapped).isEmpty();
        assertThat(Relays.encoding(besideA, A, "pipeline")
                        .get("checksumMismatches")
                        .getAsLong())
                .isOne();

        closeLater(RawConnection.to(uplinkOfA)).send(headers).send(POST);

        RawConnection next = closeLater(member.accept());
        assertThat(next.headers()).doesNotContainIgnoringCase("digest");
        assertThat(next.bytes(POST.length)).isEqualTo(POST);
    }

    @Test
    void shouldCompressBothLanesWhenEnabledOnBothRelays() {
        PeerEncoding zstd = new PeerEncoding(Checksums.AUTO, Optional.of(new ZstdCompression()));
        RecordingCallback inboxOfA = new RecordingCallback();
        JettyRaftTransport a = member(A, B, frontendOfB, inboxOfA);
        JettyRaftTransport b = member(B, A, frontendOfA, new RecordingCallback());
        relay(A, uplinkOfA, a.urls().get(0), uplinkOfB, zstd);
        RelayOptions besideB = relay(B, uplinkOfB, uplinkOfA, b.urls().get(0), zstd);
        Entry.Builder entry = Entry.newBuilder().setData(ByteString.copyFromUtf8("pod ".repeat(25_000)));

        Map.of(Lane.MSGAPP, MessageType.MsgApp, Lane.MESSAGE, MessageType.MsgProp)
                .forEach((lane, type) -> {
                    Message message = Message.newBuilder()
                            .setType(type)
                            .setFrom(B.value())
                            .setTo(A.value())
                            .setIndex(7)
                            .addEntries(entry)
                            .build();
                    // Keep sending until the streams are open. Until then, messages are sent as POST requests.
                    await().atMost(TIMEOUT).untilAsserted(() -> {
                        b.send(message);
                        JsonObject encoding = Relays.encoding(besideB, B, lane.label());
                        assertThat(encoding.get("bytesAfter").getAsLong())
                                .isPositive()
                                .isLessThan(encoding.get("bytesBefore").getAsLong() / 10);
                        assertThat(encoding.toString()).contains("\"compression\":\"zstd\"", "\"checksums\":true");
                        assertThat(inboxOfA.processed().contains(message)).isTrue();
                    });
                });
    }

    @Test
    void shouldAbortUplinkStreamsWhenRelayStops() {
        List<PeerEvent> events = new CopyOnWriteArrayList<>();
        JettyRaftTransport otherRelay = closeLater(JettyRaftTransport.builder(A, Relays.CLUSTER)
                .listen("127.0.0.1", 0)
                .listener(id -> events::add)
                .build(new RecordingCallback()));
        otherRelay.addPeer(B, List.of(Relays.freeUrl()));
        otherRelay.start();
        JettyRaftTransport b = member(B, A, frontendOfA, new RecordingCallback());
        relay(B, uplinkOfB, otherRelay.urls().get(0), b.urls().get(0), PeerEncoding.DEFAULT);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(events)
                        .filteredOn(PeerEvent.StreamOpened.class::isInstance)
                        .hasSizeGreaterThanOrEqualTo(2));

        ((Relay) running.remove(0)).close();

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(events)
                        .filteredOn(PeerEvent.StreamClosed.class::isInstance)
                        .hasSizeGreaterThanOrEqualTo(2)
                        .noneMatch(event ->
                                FailureReason.GRACEFUL_CLOSE.matches(((PeerEvent.StreamClosed) event).cause())));
    }

    private <T extends AutoCloseable> T closeLater(T opened) {
        running.add(0, opened);
        return opened;
    }

    private JettyRaftTransport member(MemberId id, MemberId other, URI peerFrontend, RecordingCallback inbox) {
        JettyRaftTransport transport = closeLater(Relays.etcdMember(id, other, peerFrontend)
                .unreachableTimeout(TIMEOUT)
                .build(inbox));
        transport.start();
        return transport;
    }

    private RelayOptions relay(MemberId local, URI uplink, URI toA, URI toB, PeerEncoding encoding) {
        RelayOptions options = Relays.options(
                new Topology(Relays.CLUSTER, Optional.of(local), Optional.of(uplink), Optional.empty()),
                Relays.SETTINGS.withEncoding(encoding),
                Relays.member(A, frontendOfA, toA),
                Relays.member(B, frontendOfB, toB));
        closeLater(Relays.observed(options, tapped::add)).start();
        return options;
    }
}
