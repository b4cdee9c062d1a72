package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.internal.peer.receive.RequestHistory;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that a transport retains nothing of the members that it no longer knows. */
class PeerStateIT {
    private static final int MEMBERS = 8;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final TestCa ca = new TestCa("ca");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"PUSH, false", "ETCD, false", "PUSH, true"})
    void shouldFreeAllStateWhenPeersAreRemoved(Dialect dialect, boolean hasTls) throws Exception {
        // Each case has its own IDs, because the memory budget is shared by the process.
        long firstId = 0x7700 + 0x100 * dialect.ordinal() + (hasTls ? 0x10 : 0);
        try (TestMember staying = member(1, hasTls)) {
            long before = liveMemberIds();
            for (int i = 0; i < MEMBERS; i++) {
                joinAndLeave(staying, firstId + i, dialect, hasTls);
            }

            awaitFreed(before);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldFreeAllStateWhenRemotesExpire(Dialect dialect) throws Exception {
        // A remote expires after six stream timeouts.
        try (TestMember staying = new TestMember(
                1, (lane, message) -> {}, builder -> withStore(builder, 1).streamTimeout(Duration.ofSeconds(1)))) {
            long before = liveMemberIds();
            for (int id = 2; id < 2 + MEMBERS; id++) {
                try (TestMember remote = member(id, false)) {
                    remote.transport().addPeer(staying.id(), List.of(staying.url()), dialect);
                    sendSnapshot(remote, staying, id);
                }
            }

            awaitFreed(before);
        }
    }

    /** Any state of a member refers to its ID. Idle connections and timers may take a few seconds to expire. */
    private static void awaitFreed(long before) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(liveMemberIds() - before).isLessThan(MEMBERS / 2));
    }

    private void joinAndLeave(TestMember staying, long id, Dialect dialect, boolean hasTls) throws IOException {
        try (TestMember leaving = member(id, hasTls)) {
            staying.transport().addPeer(leaving.id(), List.of(leaving.url()), dialect);
            leaving.transport().addPeer(staying.id(), List.of(staying.url()), dialect);
            await().atMost(TIMEOUT).until(() -> staying.isAttached(leaving.id(), Lane.MESSAGE));
            sendSnapshot(leaving, staying, id);
            sendSnapshot(staying, leaving, id);
            // Unlike removePeer, this does not remember the ID in order to reject it.
            staying.transport().setPeers(Map.of());
        }
    }

    private void sendSnapshot(TestMember from, TestMember to, long index) throws IOException {
        Message.Builder message =
                TestMember.message(
                        MessageType.MsgSnap, from.id().value(), to.id().value(), index)
                        .toBuilder();
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(index);
        Path data = Files.write(directory.resolve("data"), new byte[100_000]);
        assertThat(from.transport().sendSnapshot(Envelope.of(message.build()), SnapshotSource.of(data)))
                .succeedsWithin(TIMEOUT);
    }

    private TestMember member(long id, boolean hasTls) {
        return new TestMember(id, (lane, message) -> {}, builder -> {
            withStore(builder, id).remotePolicy((member, urls) -> false);
            return hasTls ? builder.tls(ca.mutual(directory, "member-" + id, "127.0.0.1")) : builder;
        });
    }

    private JettyRaftTransport.Builder withStore(JettyRaftTransport.Builder builder, long id) {
        // Uploads are cleaned up four times per snapshot timeout.
        return TestMember.productionTimers(builder)
                .snapshotReceiver(new FileSnapshotStore(directory.resolve("snapshots-" + id)))
                .snapshotTimeout(Duration.ofSeconds(10));
    }

    /** Counts the instances after a full garbage collection. */
    private static long liveMemberIds() throws JMException {
        String histogram = (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
        long ids = instances(histogram, MemberId.class.getName());
        assertThat(ids).isPositive();
        // The request history must outlive a peer to detect replays, and has its own limit.
        return ids - instances(histogram, RequestHistory.class.getName() + "$Sender");
    }

    private static long instances(String histogram, String type) {
        Matcher row =
                Pattern.compile("(\\d+) +\\d+ +" + Pattern.quote(type) + "\\s").matcher(histogram);
        return row.find() ? Long.parseLong(row.group(1)) : 0;
    }
}
