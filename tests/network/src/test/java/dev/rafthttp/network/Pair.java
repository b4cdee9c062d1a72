package dev.rafthttp.network;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.transport.JettyRaftTransport;
import dev.rafthttp.transport.fixture.MessageLoad;
import dev.rafthttp.transport.fixture.TestMember;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An in-process leader and follower. The leader sends heartbeats and MsgApp messages, and the follower responds to the
 * heartbeats. Thread-safe.
 */
final class Pair implements AutoCloseable {
    /** Generates member IDs that are long enough to be matched unambiguously in log lines. */
    private static final AtomicLong IDS = new AtomicLong(0xabcd000);

    private static final int TICKS_PER_SECOND = 100;
    private static final int TICKS_PER_HEARTBEAT = 10;
    private static final int TICKS_PER_LARGE = 10 * TICKS_PER_SECOND;
    private static final int PEAK_WINDOW = 2_048;
    private static final ByteString SMALL = ByteString.copyFrom(new byte[100]);

    /**
     * The traffic that the leader sends in addition to 10 heartbeats per second.
     *
     * @param data the payload of a regular MsgApp
     * @param largeData the payload of the large MsgApp that is sent every 10 s
     */
    record Load(int appsPerSecond, ByteString data, ByteString largeData) {
        Load(int appsPerSecond, int bytes, int largeBytes) {
            this(appsPerSecond, ByteString.copyFrom(new byte[bytes]), ByteString.copyFrom(new byte[largeBytes]));
        }
    }

    final MessageLoad messages = new MessageLoad();

    /** The streams that both members have lost since they were attached. */
    final AtomicInteger cuts = new AtomicInteger();

    final AtomicInteger snapshotRetries = new AtomicInteger();

    private final FileSnapshotStore followerStore;
    private final TestMember leader = TestMember.unstarted(new MemberId(IDS.incrementAndGet()));
    private final TestMember follower = TestMember.unstarted(new MemberId(IDS.incrementAndGet()));

    /** Starts both members. Call {@link #connect} to add them as peers. */
    Pair(Dialect dialect, URI leaderListenUrl, URI followerListenUrl, Path directory) {
        this(leaderListenUrl, followerListenUrl, directory, builder -> builder.peerDialect(dialect));
    }

    Pair(
            URI leaderListenUrl,
            URI followerListenUrl,
            Path directory,
            UnaryOperator<JettyRaftTransport.Builder> options) {
        followerStore = new FileSnapshotStore(directory.resolve(follower.id().toString()));
        start(
                leader,
                options,
                leaderListenUrl,
                new FileSnapshotStore(directory.resolve(leader.id().toString())));
        start(follower, options, followerListenUrl, followerStore);
    }

    private void start(
            TestMember member, UnaryOperator<JettyRaftTransport.Builder> options, URI url, FileSnapshotStore store) {
        member.onMessage(this::process)
                .start(options.apply(TestMember.productionTimers(member.builder()))
                        .listen(url.getHost(), url.getPort())
                        .snapshotReceiver(store)
                        .listener(peer -> this::count));
    }

    private void count(PeerEvent event) {
        if (event instanceof PeerEvent.StreamClosed stream) {
            if (stream.direction() == Direction.OUTBOUND && !FailureReason.GRACEFUL_CLOSE.matches(stream.cause())) {
                cuts.incrementAndGet();
            }
        } else if (event instanceof PeerEvent.SnapshotRetried retry && retry.direction() == Direction.OUTBOUND) {
            snapshotRetries.incrementAndGet();
        }
    }

    private CompletionStage<Void> process(Envelope envelope) {
        MessageType type = envelope.message().getType();
        if (type == MessageType.MsgHeartbeat) {
            messages.send(follower, leader, MessageType.MsgHeartbeatResp, ByteString.EMPTY);
        }
        return type == MessageType.MsgSnap ? RaftCallback.ACCEPTED : messages.process(envelope);
    }

    /** Adds each member as a peer of the other, at the given URLs. */
    void connect(URI leaderUrl, URI followerUrl) {
        leader.addPeer(follower, followerUrl);
        follower.addPeer(leader, leaderUrl);
    }

    /** Waits for all four streams, then resets the counters to exclude failed dials during setup. */
    void awaitAttached() {
        leader.awaitStreamsTo(follower);
        follower.awaitStreamsTo(leader);
        leader.unreachableAtNanos.clear();
        follower.unreachableAtNanos.clear();
        cuts.set(0);
    }

    /** Returns the number of unreachable reports to both members since the streams were attached. */
    int unreachable() {
        return leader.unreachableAtNanos.size() + follower.unreachableAtNanos.size();
    }

    /** Returns when the follower was first reported unreachable after {@code nanos}, a {@link System#nanoTime}. */
    Optional<Long> reportAfter(long nanos) {
        return leader.unreachableAtNanos.stream()
                .filter(time -> time - nanos > 0)
                .findFirst();
    }

    /** Returns the transfer mode of the four streams: {@code streams}, {@code batches} or {@code batches+streams}. */
    String mode() {
        return Stream.of(Lane.MSGAPP, Lane.MESSAGE)
                .flatMap(lane -> Stream.of(leader.lane(follower, lane), follower.lane(leader, lane)))
                .map(lane -> lane.batched() ? "batches" : "streams")
                .distinct()
                .sorted()
                .collect(Collectors.joining("+"));
    }

    /** Returns the median round-trip time that the leader measured on the message stream. */
    double roundTripMillis() {
        return leader.lane(follower, Lane.MESSAGE).roundTripP50Nanos() / 1e6;
    }

    /** Returns whether a log line mentions either member. */
    boolean isMentionedIn(String line) {
        return line.contains(leader.id().toString())
                || line.contains(follower.id().toString());
    }

    /** Sends open-loop traffic at a fixed rate. The returned future completes after the last message is sent. */
    CompletableFuture<Void> send(Load load, Duration duration) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        AtomicLong ticks = new AtomicLong();
        // Offset the schedule so that different pairs do not send their large messages at the same time.
        long offset = leader.id().value() * 37 % TICKS_PER_LARGE;
        Future<?> ticking = messages.every(Duration.ofMillis(1_000 / TICKS_PER_SECOND), () -> {
            long tick = ticks.getAndIncrement();
            if (tick < duration.toSeconds() * TICKS_PER_SECOND) {
                tick(load, tick, tick % TICKS_PER_LARGE == offset % (duration.toSeconds() * TICKS_PER_SECOND));
            } else {
                sent.complete(null);
            }
        });
        return sent.thenRun(() -> ticking.cancel(false));
    }

    private void tick(Load load, long tick, boolean withLarge) {
        if (tick % TICKS_PER_HEARTBEAT == 0) {
            messages.send(leader, follower, MessageType.MsgHeartbeat, ByteString.EMPTY);
        }
        long due = (tick + 1) * load.appsPerSecond / TICKS_PER_SECOND - tick * load.appsPerSecond / TICKS_PER_SECOND;
        for (int i = 0; i < due; i++) {
            messages.send(leader, follower, MessageType.MsgApp, withLarge && i == 0 ? load.largeData : load.data);
        }
    }

    /** Measures the peak throughput of 100-byte MsgApp messages, in messages per second. */
    long peakRate(Duration duration) {
        long before = messages.received();
        long lost = messages.missing();
        Future<?> filling = messages.every(
                Duration.ofMillis(1),
                () -> leader.transport()
                        .sendAll(Stream.generate(() -> messages.next(
                                        leader.id(), follower.id(), Envelope.NO_GROUP, MessageType.MsgApp, SMALL))
                                .limit(PEAK_WINDOW + lost - messages.missing())
                                .toList()));
        long start = System.nanoTime();
        await().until(() -> System.nanoTime() - start > duration.toNanos());
        filling.cancel(false);
        return (messages.received() - before) * 1_000_000_000 / (System.nanoTime() - start);
    }

    CompletionStage<Void> sendSnapshot(int bytes) {
        return leader.transport()
                .sendSnapshot(Envelope.of(snapshot()), SnapshotSource.of(ByteString.copyFrom(new byte[bytes])));
    }

    /**
     * Sends a snapshot from the leader to the follower.
     *
     * @param bytesPerSecond the rate limit, or 0 for no limit
     */
    CompletionStage<Void> sendSnapshot(Path data, long bytesPerSecond) {
        leader.transport().setSnapshotRate(bytesPerSecond);
        return leader.transport().sendSnapshot(Envelope.of(snapshot()), SnapshotSource.of(data));
    }

    /** Returns the path of the snapshot data that the follower stored. */
    Path storedSnapshot() {
        return followerStore.path(new Key(0, 1, 1));
    }

    private Message snapshot() {
        return TestMember.message(
                        MessageType.MsgSnap, leader.id().value(), follower.id().value(), 0)
                .toBuilder()
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(1).setIndex(1)))
                .build();
    }

    @Override
    public void close() {
        messages.close();
        leader.close();
        follower.close();
    }

    @Override
    public String toString() {
        return "members " + leader.id() + " and " + follower.id();
    }
}
