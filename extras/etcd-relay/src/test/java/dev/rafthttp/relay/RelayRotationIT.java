package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.fixture.RotatingFiles;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.Topology;
import dev.rafthttp.relay.traffic.DirectionCounts;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.tls.PeerTls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotates the CA while messages flow through relays. Like etcd, the members never renew their streams. */
@Tag("network")
class RelayRotationIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration NEVER = Duration.ofDays(10_000);

    private final TestCa old = new TestCa("old");
    private final TestCa next = new TestCa("next");
    private final URI frontendOfA = secureUrl();
    private final URI frontendOfB = secureUrl();
    private final RecordingCallback inboxOfB = new RecordingCallback();
    private final LogLines log = LogLines.named("dev.rafthttp");
    private final List<RotatingFiles> files = new ArrayList<>();
    private final List<Relay> relays = new ArrayList<>();

    @TempDir
    private Path directory;

    private JettyRaftTransport a;
    private JettyRaftTransport b;
    private long sent;

    private static URI secureUrl() {
        return URI.create("https://" + Relays.freeUrl().getAuthority());
    }

    @BeforeEach
    void start() throws IOException {
        a = member(Relays.A, Relays.B, frontendOfB, new RecordingCallback());
        b = member(Relays.B, Relays.A, frontendOfA, inboxOfB);
    }

    @AfterEach
    void close() {
        relays.forEach(Relay::close);
        a.close();
        b.close();
        log.close();
    }

    @Test
    void shouldAccountForAllMessagesDuringCaRotation() throws IOException {
        relay(Optional.empty(), Optional.empty(), a.urls().get(0), b.urls().get(0));

        rotateCa(0);
    }

    @Test
    void shouldAccountForAllMessagesDuringCaRotationWithUplinks() throws IOException {
        URI uplinkOfA = secureUrl();
        URI uplinkOfB = secureUrl();
        relay(Optional.of(Relays.A), Optional.of(uplinkOfA), a.urls().get(0), uplinkOfB);
        relay(Optional.of(Relays.B), Optional.of(uplinkOfB), uplinkOfA, b.urls().get(0));

        rotateCa(4);
    }

    private void rotateCa(int uplinkStreams) throws IOException {
        await().atMost(TIMEOUT).until(() -> isAttached(a) && isAttached(b));
        sendBatch();
        // Record a baseline, because messages may already have been lost while the initial streams were replaced.
        long unaccounted = Math.max(0, unaccounted());
        Optional<Instant> since = peerOf(a).activeSince();

        for (RotatingFiles each : files) {
            each.use(next.issue("new-" + each.member(), "127.0.0.1"));
        }
        String withNew = ".* certificate CN=new-relay.* peer certificate CN=new-";
        sendUntil(() -> lines("^closing" + withNew) >= 4 && lines("^reopened" + withNew + "relay") >= uplinkStreams);
        sendBatch();
        // Trust only the new CA, which makes every member and member proxy reload its TLS files a second time.
        int transports = 2 + 2 * relays.size();
        for (RotatingFiles each : files) {
            each.trust(next);
        }
        sendUntil(() -> lines("^reloaded TLS") >= 2L * transports);
        sendBatch();

        assertThat(peerOf(a).activeSince())
                .as(() -> String.join("\n", log.texts()))
                .isEqualTo(since);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(unaccounted()).isLessThanOrEqualTo(unaccounted));
    }

    private long lines(String pattern) {
        return log.texts().stream()
                .filter(Pattern.compile(pattern).asPredicate())
                .count();
    }

    /** Returns the number of messages that were neither delivered nor counted as dropped or in doubt. */
    private long unaccounted() {
        long counted = peerOf(a).lanes().values().stream()
                .mapToLong(lane -> lane.inDoubt() + sum(lane.dropped()))
                .sum();
        for (Relay relay : relays) {
            DirectionCounts counts = relay.traffic().of(Relays.A, Relays.B);
            counted += counts.inDoubtSum()
                    + counts.types().values().stream()
                            .mapToLong(type -> sum(type.dropped()))
                            .sum();
        }
        return sent - inboxOfB.processed().size() - counted;
    }

    private static long sum(Map<?, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }

    private void sendBatch() {
        int targetCount = inboxOfB.processed().size() + 200;
        sendUntil(() -> inboxOfB.processed().size() >= targetCount);
    }

    private void sendUntil(BooleanSupplier isDone) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(2))
                .atMost(TIMEOUT)
                .until(() -> {
                    if (isDone.getAsBoolean()) {
                        return true;
                    }
                    for (MessageType type : List.of(MessageType.MsgApp, MessageType.MsgHeartbeat)) {
                        a.send(Message.newBuilder()
                                .setType(type)
                                .setFrom(Relays.A.value())
                                .setTo(Relays.B.value())
                                .setTerm(1)
                                .setIndex(sent++)
                                .build());
                    }
                    return false;
                });
    }

    private static PeerStatus peerOf(JettyRaftTransport member) {
        return member.status().peers().get(0);
    }

    private static boolean isAttached(JettyRaftTransport member) {
        Map<Lane, PeerStatus.LaneStatus> lanes = peerOf(member).lanes();
        return lanes.get(Lane.MSGAPP).attached() && lanes.get(Lane.MESSAGE).attached();
    }

    private PeerTls tls(String process, Duration renewal) throws IOException {
        RotatingFiles processFiles = new RotatingFiles(directory, process, old);
        processFiles.trust(old, next);
        files.add(processFiles);
        return processFiles.files().toBuilder().renewal(renewal).build();
    }

    private JettyRaftTransport member(MemberId id, MemberId other, URI peerFrontend, RecordingCallback inbox)
            throws IOException {
        JettyRaftTransport transport = Relays.etcdMember(id, other, peerFrontend)
                .tls(tls("member-" + id, NEVER))
                .unreachableTimeout(TIMEOUT)
                .build(inbox);
        transport.start();
        return transport;
    }

    private void relay(Optional<MemberId> local, Optional<URI> uplink, URI toA, URI toB) throws IOException {
        PeerTls tls = tls("relay-" + relays.size(), Duration.ofSeconds(1));
        Relay relay = new Relay(Relays.options(
                new Topology(Relays.CLUSTER, local, uplink, Optional.of(tls)),
                // Prevent streams from timing out under load.
                Relays.SETTINGS,
                Relays.member(Relays.A, frontendOfA, toA),
                Relays.member(Relays.B, frontendOfB, toB)));
        relays.add(relay);
        relay.start();
    }
}
