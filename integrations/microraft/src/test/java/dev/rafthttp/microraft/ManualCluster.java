package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.fixture.FailingStore;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Stubs;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.NopRaftStore;
import io.microraft.transport.Transport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs nodes and their adapters on the test's thread. Timers of at most a millisecond fire when nothing else is left to
 * do. MicroRaft's are longer and never fire, so it neither retries nor times out.
 */
final class ManualCluster implements RaftNodeExecutor {
    static final List<RaftEndpoint> MEMBERS = List.of(MemberEndpoint.of(1), MemberEndpoint.of(2), MemberEndpoint.of(3));

    /** The members that receive nothing, although they appear reachable. */
    final Set<RaftEndpoint> losingMessages = new HashSet<>();

    final List<Message> delivered = new ArrayList<>();

    private final Map<Long, Member> members = new HashMap<>();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();

    private boolean isBatching;

    private record Member(RaftNodeImpl node, MicroRaftCallback callback, Transport transport) {}

    /** Returns a cluster whose nodes send through an {@link AppendBatcher}, and count their own copy once flushed. */
    static ManualCluster batching() {
        ManualCluster cluster = new ManualCluster();
        cluster.isBatching = true;
        return cluster;
    }

    RaftNodeImpl node(long id) {
        return members.computeIfAbsent(id, this::newMember).node;
    }

    Transport transport(long id) {
        return members.computeIfAbsent(id, this::newMember).transport;
    }

    private Member newMember(long id) {
        RaftpbMapping mapping = new RaftpbMapping("group", new DefaultRaftModelFactory(), OperationCodec.strings());
        MicroRaftCallback callback = new MicroRaftCallback(new MemberId(id), mapping, removed -> {});
        Transport transport = new MicroRaftTransport(callback, this::deliver);
        AtomicReference<AppendBatcher> batcher = new AtomicReference<>();
        Transport batching = Stubs.of(Transport.class, (method, arguments) -> {
            batcher.get().send((RaftEndpoint) arguments[0], (RaftMessage) arguments[1]);
            return true;
        });
        RaftNode node = RaftNode.newBuilder()
                .setGroupId("group")
                .setLocalEndpoint(MemberEndpoint.of(id))
                .setInitialGroupMembers(MEMBERS)
                .setExecutor(this)
                .setTransport(isBatching ? batching : transport)
                .setStore(isBatching ? new FailingStore() : new NopRaftStore())
                .setStateMachine(new NoOpStateMachine())
                .build();
        callback.attach(node);
        batcher.set(new AppendBatcher((RaftNodeImpl) node, transport::send));
        return new Member((RaftNodeImpl) node, callback, transport);
    }

    void deliver(Message message) {
        if (losingMessages.contains(MemberEndpoint.of(message.getTo()))) {
            return;
        }
        delivered.add(message);
        try {
            members.get(message.getTo())
                    .callback
                    .process(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void electFirstMember() {
        losingMessages.addAll(MEMBERS);
        node(2).start();
        node(3).start();
        runUntilIdle();
        losingMessages.clear();
        node(1).start();
        runUntilIdle();
        assertThat(node(1).getLeaderEndpoint()).isEqualTo(MemberEndpoint.of(1));
    }

    void runUntilIdle() {
        while (!tasks.isEmpty() || !timers.isEmpty()) {
            (tasks.isEmpty() ? timers : tasks).remove().run();
        }
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public void submit(Runnable task) {
        tasks.add(task);
    }

    @Override
    public void schedule(Runnable task, long delay, TimeUnit unit) {
        if (unit.toMillis(delay) <= 1) {
            timers.add(task);
        }
    }
}
