package dev.rafthttp.resilience;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.Backpressure;
import dev.rafthttp.internal.config.Timers;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/** A transport on an ephemeral port, with a recording callback and long timeouts. */
final class TestMember implements RaftCallback, AutoCloseable {
    private final MemberId id;
    private final JettyRaftTransport transport;

    private final BiConsumer<Lane, Message> inbox;

    /**
     * Whether the next message that this thread processes arrived in a post. The listener is notified just before a
     * post is processed.
     */
    private final ThreadLocal<Boolean> isPost = ThreadLocal.withInitial(() -> false);

    /** Stream messages that this thread has processed. They are held here until the listener reports their lane. */
    private final ThreadLocal<Deque<Message>> read = ThreadLocal.withInitial(ArrayDeque::new);

    /**
     * Holds messages to simulate a slow Raft node. Once released, they are recorded as received on the pipeline lane.
     */
    final Backpressure backpressure;

    final Queue<Long> unreachableAtNanos = new ConcurrentLinkedQueue<>();
    final Set<MemberId> removedIds = ConcurrentHashMap.newKeySet();
    final Queue<RemovedMemberException> removed = new ConcurrentLinkedQueue<>();

    TestMember(long id, BiConsumer<Lane, Message> inbox) {
        this(id, inbox, builder -> builder);
    }

    TestMember(long id, BiConsumer<Lane, Message> inbox, UnaryOperator<JettyRaftTransport.Builder> configured) {
        this.id = new MemberId(id);
        this.inbox = inbox;
        this.backpressure = new Backpressure(message -> inbox.accept(Lane.PIPELINE, message));
        transport = configured
                .apply(JettyRaftTransport.builder(this.id, new ClusterId(0xcafe))
                        .unreachableTimeout(Timeouts.LONG))
                .listen("127.0.0.1", 0)
                .listener(new LaneMetrics())
                .build(this);
        transport.start();
    }

    /** Restores the default unreachable, dial and stream timeouts, for a test that depends on them. */
    static JettyRaftTransport.Builder productionTimers(JettyRaftTransport.Builder builder) {
        return builder.unreachableTimeout(Timers.DEFAULT_UNREACHABLE_TIMEOUT);
    }

    static Message message(MessageType type, long from, long to, long index) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(from)
                .setTo(to)
                .setTerm(1)
                .setIndex(index)
                .build();
    }

    MemberId id() {
        return id;
    }

    JettyRaftTransport transport() {
        return transport;
    }

    URI url() {
        return transport.urls().get(0);
    }

    void addPeer(TestMember peer, URI url) {
        transport.addPeer(peer.id, List.of(url));
    }

    PeerStatus statusOf(MemberId peer) {
        return transport.status().peers().stream()
                .filter(status -> status.id().equals(peer))
                .findFirst()
                .orElseThrow();
    }

    boolean isAttached(MemberId peer, Lane lane) {
        PeerStatus.LaneStatus status = statusOf(peer).lanes().get(lane);
        return status != null && status.attached();
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        Message message = envelope.message();
        if (isPost.get() || backpressure.wouldHold(message)) {
            isPost.remove();
            return backpressure.take(message);
        }
        read.get().add(message);
        return ACCEPTED;
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        return removedIds.contains(member);
    }

    @Override
    public void reportUnreachable(MemberId member) {
        unreachableAtNanos.add(System.nanoTime());
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        removed.add(cause);
    }

    @Override
    public void close() {
        transport.close();
    }

    private final class LaneMetrics implements TransportListener {
        @Override
        public PeerListener forPeer(MemberId peer) {
            return new PeerListener() {
                @Override
                public void onEvent(PeerEvent event) {}

                @Override
                public void received(Lane lane, MessageType type, int messages, long bytes) {
                    if (lane == Lane.PIPELINE) {
                        isPost.set(true);
                        return;
                    }
                    Deque<Message> pending = read.get();
                    for (int i = 0; i < messages && !pending.isEmpty(); i++) {
                        inbox.accept(lane, pending.remove());
                    }
                }
            };
        }
    }
}
