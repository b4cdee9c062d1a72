package dev.rafthttp.network;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.error.GracefulClose;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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

    final Flow heartbeats = new Flow();
    final Flow responses = new Flow();
    final Flow apps = new Flow();

    /** Event counts, summed over both members. Counting starts when the streams are attached. */
    final AtomicInteger unreachable = new AtomicInteger();

    final AtomicInteger cuts = new AtomicInteger();
    final AtomicInteger snapshotRetries = new AtomicInteger();

    /** Completes with the time at which the follower is next reported unreachable. */
    private volatile CompletableFuture<Long> reportNanos = new CompletableFuture<>();

    private final MemberId leaderId = new MemberId(IDS.incrementAndGet());
    private final MemberId followerId = new MemberId(IDS.incrementAndGet());
    private final FileSnapshotStore followerStore;
    private final JettyRaftTransport leader;
    private final JettyRaftTransport follower;
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();

    /** Starts both members. Call {@link #connect} to add them as peers. */
    Pair(Dialect dialect, URI leaderListenUrl, URI followerListenUrl, Path directory) {
        this(leaderListenUrl, followerListenUrl, directory, builder -> builder.peerDialect(dialect));
    }

    Pair(
            URI leaderListenUrl,
            URI followerListenUrl,
            Path directory,
            UnaryOperator<JettyRaftTransport.Builder> options) {
        followerStore = new FileSnapshotStore(directory.resolve(followerId.toString()));
        leader = member(
                leaderId, options, leaderListenUrl, new FileSnapshotStore(directory.resolve(leaderId.toString())));
        follower = member(followerId, options, followerListenUrl, followerStore);
    }

    private JettyRaftTransport member(
            MemberId id, UnaryOperator<JettyRaftTransport.Builder> options, URI listenUrl, FileSnapshotStore store) {
        JettyRaftTransport transport = options.apply(JettyRaftTransport.builder(id, new ClusterId(1)))
                .listen(listenUrl.getHost(), listenUrl.getPort())
                .snapshotReceiver(store)
                .listener(peer -> event -> {
                    if (event instanceof PeerEvent.StreamClosed stream) {
                        if (stream.direction() == Direction.OUTBOUND && !(stream.cause() instanceof GracefulClose)) {
                            cuts.incrementAndGet();
                        }
                    } else if (event instanceof PeerEvent.SnapshotRetried retry) {
                        if (retry.direction() == Direction.OUTBOUND) {
                            snapshotRetries.incrementAndGet();
                        }
                    }
                })
                .build(new Raft());
        transport.start();
        return transport;
    }

    private final class Raft implements RaftCallback {
        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            Message message = envelope.message();
            switch (message.getType()) {
                case MsgHeartbeat -> {
                    heartbeats.onReceive(message);
                    follower.send(responses
                            .stamp(message(MessageType.MsgHeartbeatResp, followerId, leaderId))
                            .build());
                }
                case MsgHeartbeatResp -> responses.onReceive(message);
                case MsgApp -> apps.onReceive(message);
                default -> {}
            }
            return ACCEPTED;
        }

        @Override
        public void reportUnreachable(MemberId id) {
            unreachable.incrementAndGet();
            if (id.equals(followerId)) {
                reportNanos.complete(System.nanoTime());
            }
        }
    }

    /** Adds each member as a peer of the other, at the given URLs. */
    void connect(URI leaderUrl, URI followerUrl) {
        leader.addPeer(followerId, List.of(followerUrl));
        follower.addPeer(leaderId, List.of(leaderUrl));
    }

    /** Waits for all four streams, then resets the counters to exclude failed dials during setup. */
    void awaitAttached() {
        await("streams to attach between " + this)
                .atMost(Duration.ofMinutes(1))
                .until(() -> streams().allMatch(LaneStatus::attached));
        List.of(unreachable, cuts).forEach(count -> count.set(0));
    }

    private Stream<LaneStatus> streams() {
        return Stream.of(leader, follower)
                .map(member -> member.status().peers().get(0).lanes())
                .flatMap(lanes -> Stream.of(lanes.get(Lane.MSGAPP), lanes.get(Lane.MESSAGE)));
    }

    /** Returns the transfer mode of the four streams: {@code streams}, {@code batches} or {@code batches+streams}. */
    String mode() {
        return streams()
                .map(lane -> lane.batched() ? "batches" : "streams")
                .distinct()
                .sorted()
                .collect(Collectors.joining("+"));
    }

    /** Returns the median round-trip time that the leader measured on the message stream. */
    double roundTripMillis() {
        return Objects.requireNonNull(leader.status().peers().get(0).lanes().get(Lane.MESSAGE))
                        .roundTripP50Nanos()
                / 1e6;
    }

    /** Returns whether a log line mentions either member. */
    boolean isMentionedIn(String line) {
        return line.contains(leaderId.toString()) || line.contains(followerId.toString());
    }

    /** Sends open-loop traffic at a fixed rate. The returned future completes after the last message is sent. */
    CompletableFuture<Void> send(Load load, Duration duration) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        AtomicLong ticks = new AtomicLong();
        // Offset the schedule so that different pairs do not send their large messages at the same time.
        long phase = leaderId.value() * 37 % TICKS_PER_LARGE;
        Future<?> ticking = clock.scheduleAtFixedRate(
                () -> {
                    long tick = ticks.getAndIncrement();
                    if (tick < duration.toSeconds() * TICKS_PER_SECOND) {
                        tick(load, tick, tick % TICKS_PER_LARGE == phase % (duration.toSeconds() * TICKS_PER_SECOND));
                    } else {
                        sent.complete(null);
                    }
                },
                0,
                1_000 / TICKS_PER_SECOND,
                TimeUnit.MILLISECONDS);
        return sent.thenRun(() -> ticking.cancel(false));
    }

    private void tick(Load load, long tick, boolean withLarge) {
        if (tick % TICKS_PER_HEARTBEAT == 0) {
            leader.send(heartbeats
                    .stamp(message(MessageType.MsgHeartbeat, leaderId, followerId))
                    .build());
        }
        long due = (tick + 1) * load.appsPerSecond / TICKS_PER_SECOND - tick * load.appsPerSecond / TICKS_PER_SECOND;
        for (int i = 0; i < due; i++) {
            leader.send(app(withLarge && i == 0 ? load.largeData : load.data));
        }
    }

    /** Measures the peak throughput of 100-byte MsgApp messages, in messages per second. */
    long peakRate(Duration duration) {
        long before = apps.received();
        long lost = apps.missing();
        Future<?> filling = clock.scheduleWithFixedDelay(
                () -> leader.sendAll(Stream.generate(() -> app(SMALL))
                        .limit(PEAK_WINDOW + lost - apps.missing())
                        .map(Envelope::of)
                        .toList()),
                0,
                1,
                TimeUnit.MILLISECONDS);
        long start = System.nanoTime();
        await().until(() -> System.nanoTime() - start > duration.toNanos());
        filling.cancel(false);
        return (apps.received() - before) * 1_000_000_000 / (System.nanoTime() - start);
    }

    CompletionStage<Void> sendSnapshot(int bytes) {
        return leader.sendSnapshot(Envelope.of(snapshot()), SnapshotSource.of(ByteString.copyFrom(new byte[bytes])));
    }

    /**
     * Sends a snapshot from the leader to the follower.
     *
     * @param bytesPerSecond the rate limit, or 0 for no limit
     */
    CompletionStage<Void> sendSnapshot(Path data, long bytesPerSecond) {
        leader.setSnapshotRate(bytesPerSecond);
        return leader.sendSnapshot(Envelope.of(snapshot()), SnapshotSource.of(data));
    }

    /** Returns the path of the snapshot data that the follower stored. */
    Path storedSnapshot() {
        return followerStore.path(new Key(0, 1, 1));
    }

    private Message snapshot() {
        return message(MessageType.MsgSnap, leaderId, followerId)
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(1).setIndex(1)))
                .build();
    }

    /** Returns a future that completes with {@link System#nanoTime} when the follower is next reported unreachable. */
    CompletableFuture<Long> nextReport() {
        CompletableFuture<Long> next = new CompletableFuture<>();
        reportNanos = next;
        return next;
    }

    long missing() {
        return heartbeats.missing() + responses.missing() + apps.missing();
    }

    long reordered() {
        return heartbeats.reordered() + responses.reordered() + apps.reordered();
    }

    private Message app(ByteString data) {
        Message.Builder app =
                apps.stamp(message(MessageType.MsgApp, leaderId, followerId)).setLogTerm(1);
        return app.addEntries(Entry.newBuilder()
                        .setTerm(1)
                        .setIndex(app.getIndex() + 1)
                        .setData(data))
                .build();
    }

    private static Message.Builder message(MessageType type, MemberId from, MemberId to) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(from.value())
                .setTo(to.value())
                .setTerm(1);
    }

    @Override
    public void close() {
        clock.shutdownNow();
        leader.close();
        follower.close();
    }

    @Override
    public String toString() {
        return "members " + leaderId + " and " + followerId;
    }
}
