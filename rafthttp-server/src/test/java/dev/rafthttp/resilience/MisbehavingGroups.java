package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs two members in one JVM with stalled or flooding groups and three healthy, asynchronous groups. The arguments are
 * a {@link Behavior} and the number of misbehaving groups. Exits with 0 if the healthy groups are unaffected.
 */
final class MisbehavingGroups implements RaftCallback {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final MemberId SENDER = new MemberId(1);
    private static final MemberId RECEIVER = new MemberId(2);
    private static final ByteString DATA = ByteString.copyFrom(new byte[1 << 20]);
    private static final long FIRST_HEALTHY = 1_000_000;
    private static final List<Integer> HEALTHY_BYTES = List.of(100, 10 << 10, 1 << 20);
    private static final int ROUNDS = 20;
    private static final long BUDGET_BYTES = 16 << 20;

    enum Behavior {
        /**
         * The receivers accept no messages, while the leaders send messages whose total size is twice the memory
         * budget.
         */
        STALLED,
        /** In each round, the leaders send messages whose total size is twice the memory budget. */
        FLOODING
    }

    private final Behavior behavior;
    private final int groups;
    private final CompletableFuture<Void> never = new CompletableFuture<>();
    private final AtomicInteger healthyProcessed = new AtomicInteger();
    private final AtomicInteger unreachable = new AtomicInteger();
    private final Set<Long> reported = ConcurrentHashMap.newKeySet();

    private MisbehavingGroups(Behavior behavior, int groups) {
        this.behavior = behavior;
        this.groups = groups;
    }

    public static void main(String[] args) {
        new MisbehavingGroups(Behavior.valueOf(args[0]), Integer.parseInt(args[1])).run();
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        if (envelope.group() >= FIRST_HEALTHY) {
            return CompletableFuture.runAsync(healthyProcessed::incrementAndGet);
        }
        return behavior == Behavior.STALLED ? never : ACCEPTED;
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        reported.add(group);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        unreachable.incrementAndGet();
    }

    private JettyRaftTransport start(MemberId id) {
        JettyRaftTransport transport = JettyRaftTransport.builder(id, new ClusterId(1))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", 0)
                .groups(true)
                .maxMemoryBytes(BUDGET_BYTES)
                .build(this);
        transport.start();
        return transport;
    }

    private void run() {
        try (JettyRaftTransport sender = start(SENDER);
                JettyRaftTransport receiver = start(RECEIVER)) {
            receiver.addPeer(SENDER, sender.urls());
            sender.addPeer(RECEIVER, receiver.urls());
            await().atMost(TIMEOUT)
                    .until(() -> lane(sender).attached() && lane(receiver).attached());
            unreachable.set(0);

            for (int round = 1; round <= ROUNDS; round++) {
                sendRound(sender);
                int expected = 2 * round * HEALTHY_BYTES.size();
                await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).untilAsserted(() -> {
                    assertThat(reported.stream().filter(group -> group >= FIRST_HEALTHY))
                            .isEmpty();
                    assertThat(healthyProcessed).hasValue(expected);
                });
            }

            await().atMost(TIMEOUT).until(() -> !reported.isEmpty());
            assertThat(unreachable).hasValue(0);
            assertThat(lane(sender).lastFailure()).isEmpty();
            assertThat(usedHeap()).isLessThan(2 * BUDGET_BYTES + (24 << 20));
        }
    }

    private void sendRound(JettyRaftTransport sender) {
        long bytes = 2 * BUDGET_BYTES / (behavior == Behavior.STALLED ? ROUNDS : 1);
        Message entry = append((int) Math.min(64 << 10, bytes / groups / (behavior == Behavior.STALLED ? 1 : 4)));
        for (long sent = 0; sent * entry.getSerializedSize() < bytes; sent++) {
            sender.send(new Envelope(RECEIVER, 1 + sent % groups, entry));
        }
        for (int i = 0; i < 2 * HEALTHY_BYTES.size(); i++) {
            sender.send(new Envelope(RECEIVER, FIRST_HEALTHY + i / 2, append(HEALTHY_BYTES.get(i / 2))));
        }
    }

    private static Message append(int bytes) {
        return Message.newBuilder()
                .setType(MessageType.MsgApp)
                .setTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setData(DATA.substring(0, bytes)))
                .build();
    }

    private static LaneStatus lane(JettyRaftTransport transport) {
        return Objects.requireNonNull(transport.status().peers().get(0).lanes().get(Lane.MSGAPP));
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
