package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import io.microraft.exception.NotLeaderException;
import io.microraft.model.impl.DefaultRaftModelFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs three MicroRaft nodes on a network that the test controls. */
class LinearizableReadIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final RaftpbMapping mapping =
            new RaftpbMapping("group", new DefaultRaftModelFactory(), OperationCodec.strings());
    private final List<MicroRaftCallback> callbacks = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> new MicroRaftCallback(new MemberId(id), mapping, removed -> {}))
            .toList();
    private volatile Consumer<Message> network = this::deliver;
    private final List<RaftNode> nodes =
            LongStream.rangeClosed(1, 3).mapToObj(this::node).toList();

    @AfterEach
    void terminate() {
        network = message -> {};
        nodes.forEach(node -> node.terminate().join());
    }

    @Test
    void shouldNotServeReadWhenIsolatedLeaderReceivesEarlierResponses() {
        nodes.forEach(RaftNode::start);
        RaftNode leader = await().atMost(TIMEOUT)
                .ignoreException(CompletionException.class)
                .until(this::readingLeader, Optional::isPresent)
                .orElseThrow();
        // Hold the responses to appends without a context. Until there is one, the followers are catching up.
        Queue<Message> held = new ConcurrentLinkedQueue<>();
        network = message -> {
            if (message.getType() == MessageType.MsgAppResp
                    && message.getContext().isEmpty()) {
                held.add(message);
            } else {
                deliver(message);
            }
        };
        await().atMost(TIMEOUT).until(() -> {
            leader.replicate("write");
            return held.stream().map(Message::getFrom).distinct().count() == 2;
        });

        network = message -> {};
        // No message is on its way once each node has finished its tasks.
        nodes.forEach(node -> node.getReport().join());
        CompletableFuture<?> read = read(leader);
        held.forEach(this::deliver);

        assertThat(read)
                .failsWithin(TIMEOUT)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(NotLeaderException.class);
    }

    private Optional<RaftNode> readingLeader() {
        Optional<RaftNode> leader = nodes.stream()
                .filter(node -> node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint()))
                .findAny();
        leader.ifPresent(node -> read(node).join());
        return leader;
    }

    private static CompletableFuture<?> read(RaftNode leader) {
        return leader.query("read", QueryPolicy.LINEARIZABLE, Optional.empty(), Optional.empty());
    }

    private void deliver(Message message) {
        try {
            callback(message.getTo())
                    .process(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private MicroRaftCallback callback(long id) {
        return callbacks.get((int) id - 1);
    }

    private RaftNode node(long id) {
        RaftNode node = RaftNode.newBuilder()
                .setGroupId("group")
                .setLocalEndpoint(MemberEndpoint.of(id))
                .setInitialGroupMembers(MemberEndpoint.of(List.of(1L, 2L, 3L)))
                .setConfig(RaftConfig.newBuilder()
                        .setLeaderElectionTimeoutMillis(500)
                        .setLeaderHeartbeatPeriodSecs(1)
                        .setLeaderHeartbeatTimeoutSecs(3)
                        .build())
                .setTransport(new MicroRaftTransport(callback(id), message -> network.accept(message)))
                .setStateMachine(new NoOpStateMachine())
                .build();
        callback(id).attach(node);
        return node;
    }
}
