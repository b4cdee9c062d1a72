package dev.rafthttp.system.matrix;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgProp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Checksums;
import dev.rafthttp.Dialect;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.system.matrix.Combination.Ends;
import dev.rafthttp.system.matrix.Combination.Groups;
import dev.rafthttp.system.matrix.Combination.Route;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/**
 * The test scenario for each {@link Combination}. It covers messages of every class, a slow callback, snapshots
 * interrupted by a reset and by a restart, a flipped bit and an oversized message. It then checks message order,
 * message integrity and the message counters.
 *
 * <p>If both members support a feature, its effect must be visible on the wire. If the feature is off, the transport
 * status must report that.
 */
final class Scenario {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final List<Lane> STREAMS = List.of(Lane.MSGAPP, Lane.MESSAGE);
    private static final int ENTRY_BYTES = 100_000;

    private final Combination row;
    private final Host sender;
    private final Host receiver;
    private final boolean isPush;
    private final List<Long> groups;
    private final MessageLoad load;
    private final List<Envelope> snapshots = new ArrayList<>();
    private final Random random = new Random(1);

    /** The stage that the receiver's node returns for a MsgApp. */
    private volatile CompletionStage<Void> appendResult = RaftCallback.ACCEPTED;

    private interface Fault {
        void inject() throws Exception;
    }

    private Scenario(Combination row, Host sender, Host receiver, MessageLoad load) {
        this.row = row;
        this.sender = sender;
        this.receiver = receiver;
        this.load = load;
        isPush = row.has(Dialect.PUSH);
        groups = isPush && row.has(Groups.MANY_GROUPS) ? List.of(1L, 7L, -1L) : List.of(0L);
    }

    static void run(Combination row, Path directory) throws Exception {
        TestCa ca = new TestCa("matrix");
        try (MessageLoad load = new MessageLoad();
                Host receiver = new Host(2, row, row.has(Ends.UNEQUAL), ca, directory);
                Host sender = new Host(1, row, false, ca, directory)) {
            new Scenario(row, sender, receiver, load).run();
        }
    }

    private void run() throws Exception {
        receiver.member.onMessage(this::process);
        receiver.start(sender);
        sender.start(receiver);
        awaitStreams();
        checkCompression();
        checkStatus();
        checkGroupsInEtcdDialect();
        sendInOrder();
        slowRaft();
        snapshotAcross(() -> {
            sender.front.cut();
            receiver.front.cut();
        });
        sendInOrder();
        snapshotAcross(() -> {
            receiver.stop();
            receiver.start(sender);
        });
        sendInOrder();
        flipBit();
        exceedLimit();
        load.assertIntact();
        checkAccounting();
    }

    private CompletionStage<Void> process(Envelope envelope) {
        CompletionStage<Void> result = envelope.message().getType() == MsgApp ? appendResult : RaftCallback.ACCEPTED;
        load.process(envelope);
        return result;
    }

    private Envelope next(long group, MessageType type, byte[] data) {
        ByteString entry = type == MsgApp || type == MsgProp ? ByteString.copyFrom(data) : ByteString.EMPTY;
        Envelope envelope = load.next(sender.member.id(), receiver.member.id(), group, type, entry);
        if (type == MsgSnap) {
            snapshots.add(envelope);
        }
        return envelope;
    }

    private Envelope send(long group, MessageType type, byte[] data) {
        Envelope envelope = next(group, type, data);
        sender.member.transport().send(envelope);
        return envelope;
    }

    private byte[] randomBytes(int bytes) {
        byte[] data = new byte[bytes];
        random.nextBytes(data);
        return data;
    }

    /** Sends messages of every class in every group and returns them. */
    private List<Envelope> sendRound() {
        List<Envelope> round = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            for (long group : groups) {
                for (MessageType type : List.of(MsgApp, MsgHeartbeat, MsgProp, MsgVote)) {
                    round.add(send(group, type, randomBytes(i == 2 ? ENTRY_BYTES : 100)));
                }
            }
        }
        groups.forEach(group -> round.add(send(group, MsgSnap, new byte[0])));
        return round;
    }

    private static List<Long> numbers(Stream<Envelope> envelopes) {
        return envelopes.map(each -> each.message().getCommit()).toList();
    }

    private boolean haveArrived(List<Envelope> envelopes) {
        return envelopes.stream().allMatch(load::hasArrived);
    }

    private void awaitArrival(List<Envelope> envelopes) {
        eventually(() -> assertThat(numbers(envelopes.stream().filter(each -> !load.hasArrived(each))))
                .as("missing messages: %s", sender.status())
                .isEmpty());
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT).pollInSameThread().untilAsserted(assertion);
    }

    private void sendInOrder() {
        awaitInOrder(sendRound());
    }

    private void awaitInOrder(List<Envelope> round) {
        awaitArrival(round);
        assertThat(load.overtaken()).as("overtaken messages").doesNotContainAnyElementsOf(numbers(round.stream()));
    }

    /** Waits until probe messages arrive on both streams, because a dead stream can still appear attached. */
    private void awaitStreams() {
        List<List<Envelope>> probes = new ArrayList<>();
        eventually(() -> {
            assertThat(STREAMS)
                    .as("%s", sender.status())
                    .allMatch(lane -> lane(lane).attached());
            if (probes.stream().noneMatch(this::haveArrived)) {
                long group = groups.get(0);
                probes.add(List.of(send(group, MsgApp, randomBytes(1)), send(group, MsgHeartbeat, randomBytes(0))));
            }
            assertThat(probes).as("%s", sender.status()).anyMatch(this::haveArrived);
        });
    }

    private LaneStatus lane(Lane lane) {
        return sender.member.lane(receiver.member, lane);
    }

    private boolean expectsCompression() {
        return isPush && sender.compresses() && receiver.compresses();
    }

    private boolean expectsChecksums() {
        return isPush
                && (requestsChecksums(sender, sender.dialsTls())
                        || requestsChecksums(receiver, receiver.listensWithTls()));
    }

    private static boolean requestsChecksums(Host host, boolean hasTls) {
        return host.checksums() == Checksums.ON || (host.checksums() == Checksums.AUTO && !hasTls);
    }

    private void checkCompression() {
        long before = sender.front.bytes() + receiver.front.bytes();
        awaitArrival(List.of(send(groups.get(0), MsgApp, new byte[ENTRY_BYTES])));
        long wireBytes = sender.front.bytes() + receiver.front.bytes() - before;
        assertThat(wireBytes < ENTRY_BYTES / 2).as("%d bytes", wireBytes).isEqualTo(expectsCompression());
    }

    private void checkStatus() {
        for (Lane stream : STREAMS) {
            eventually(() -> {
                LaneStatus status = lane(stream);
                assertThat(status.encoding().compression().isPresent()).isEqualTo(expectsCompression());
                assertThat(status.encoding().checksums()).isEqualTo(expectsChecksums());
                assertThat(status.batched()).isEqualTo(isPush && row.has(Route.BUFFERING_PROXY));
            });
        }
        assertThat(sender.hasTunneled()).isEqualTo(row.has(Route.FORWARD_PROXY));
    }

    private void checkGroupsInEtcdDialect() {
        if (!isPush && row.has(Groups.MANY_GROUPS)) {
            send(7, MsgApp, randomBytes(1));
            eventually(() ->
                    assertThat(sender.member.drops).contains(new TestMember.Drop(7, DropReason.GROUPS_UNSUPPORTED)));
            assertThat(sendSnapshot(next(7, MsgSnap, randomBytes(0)), new GatedSource(randomBytes(2))))
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("group");
        }
    }

    /**
     * Verifies that a pending MsgApp blocks later MsgApp messages in its group but does not block heartbeats, and that
     * no MsgApp is lost.
     */
    private void slowRaft() {
        CompletableFuture<Void> accepted = new CompletableFuture<>();
        appendResult = accepted;
        List<Envelope> round = sendRound();
        awaitArrival(ofType(round.stream(), MsgHeartbeat));
        awaitArrival(ofType(round.stream(), MsgApp).subList(0, groups.size()));
        assertThat(ofType(round.stream(), MsgApp)).filteredOn(load::hasArrived).hasSameSizeAs(groups);
        accepted.complete(null);
        awaitInOrder(round);
    }

    private static List<Envelope> ofType(Stream<Envelope> envelopes, MessageType type) {
        return envelopes.filter(each -> each.message().getType() == type).toList();
    }

    private CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return sender.member.transport().sendSnapshot(snapshot, data);
    }

    /**
     * Interrupts a snapshot transfer with {@code fault}. In the push dialect the upload must resume; in the etcd
     * dialect the test sends the snapshot again.
     */
    private void snapshotAcross(Fault fault) throws Exception {
        long group = groups.get(groups.size() - 1);
        byte[] data = HexFormat.of().formatHex(randomBytes(512 << 10)).getBytes(StandardCharsets.US_ASCII);
        GatedSource source = new GatedSource(data);
        Envelope snapshot = next(group, MsgSnap, randomBytes(0));
        CompletionStage<Void> outcome = sendSnapshot(snapshot, source);
        eventually(() -> assertThat(sender.status().snapshots())
                .anyMatch(progress -> progress.bytes() >= source.gatePosition()));

        sendRound();
        fault.inject();
        sendRound();
        source.open();
        awaitStreams();

        if (!isPush) {
            assertThat(outcome).failsWithin(TIMEOUT);
            assertThat(load.hasArrived(snapshot)).isFalse();
            snapshot = next(group, MsgSnap, randomBytes(0));
            outcome = sendSnapshot(snapshot, SnapshotSource.of(ByteString.copyFrom(data)));
        }
        assertThat(outcome).succeedsWithin(TIMEOUT);
        assertThat(load.hasArrived(snapshot)).isTrue();
        assertThat(receiver.dataOf(snapshot)).hasBinaryContent(data);
        PeerStatus.Encoding encoding = lane(Lane.PIPELINE).encoding();
        assertThat(encoding.checksums()).isEqualTo(isPush);
        assertThat(encoding.bytesAfter() < encoding.bytesBefore()).isEqualTo(expectsCompression());
    }

    /**
     * Verifies that checksums detect a flipped bit when TLS is off. Retries because the flipped bit may be in the HTTP
     * framing rather than in a message.
     */
    private void flipBit() {
        if (expectsChecksums() && !receiver.listensWithTls()) {
            eventually(() -> {
                receiver.front.flipBit(true);
                send(groups.get(0), MsgApp, randomBytes(ENTRY_BYTES));
                assertThat(receiver.status().lanes().values())
                        .anyMatch(lane -> lane.encoding().checksumMismatches() > 0);
            });
            receiver.front.flipBit(false);
            awaitStreams();
        }
    }

    /** Verifies that a message above the receiver's limit is dropped without affecting other messages. */
    private void exceedLimit() {
        if (isPush && row.has(Ends.UNEQUAL)) {
            send(groups.get(0), MsgApp, randomBytes(2 * Host.LOW_LIMIT));
            sendInOrder();
            eventually(() -> assertThat(lane(Lane.MSGAPP).dropped()).containsEntry(DropReason.TOO_LARGE, 1L));
        }
    }

    private void checkAccounting() {
        eventually(() -> {
            assertThat(sender.member.snapshotReports.stream().map(TestMember.SnapshotReport::index))
                    .as("one report for each snapshot in %s: %s", row, sender.status())
                    .containsExactlyInAnyOrderElementsOf(numbers(snapshots.stream()));
            PeerStatus status = sender.status();
            long written = sum(status, LaneStatus::sent);
            long inDoubt = sum(status, LaneStatus::inDoubt);
            long rejected = sum(status, lane -> lane.dropped().getOrDefault(DropReason.REJECTED, 0L));
            long dropped = sum(status, lane -> lane.dropped().values().stream().reduce(0L, Long::sum));
            assertThat(written + dropped - rejected).as("%s", status).isEqualTo(load.sent());
            // Check delivery counts only in the push dialect, because the etcd dialect has no acknowledgments.
            if (isPush) {
                assertThat(sum(status, LaneStatus::delivered) + inDoubt + rejected)
                        .as("%s", status)
                        .isEqualTo(written);
                assertThat(load.missing())
                        .as("lost messages: %s", status)
                        .isLessThanOrEqualTo(dropped + inDoubt + receiver.droppedByClose.get());
            }
        });
    }

    private static long sum(PeerStatus status, ToLongFunction<LaneStatus> count) {
        return status.lanes().values().stream().mapToLong(count).sum();
    }
}
