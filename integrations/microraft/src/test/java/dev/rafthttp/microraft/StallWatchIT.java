package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Runs one member of a three-member group and simulates the others. */
class StallWatchIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String GROUP = "group";
    private static final MemberEndpoint ONE = new MemberEndpoint(new MemberId(1));
    private static final MemberEndpoint LEADER = new MemberEndpoint(new MemberId(2));
    private static final Message HEARTBEAT = Message.newBuilder()
            .setType(MessageType.MsgHeartbeat)
            .setTerm(7)
            .setFrom(2)
            .setTo(1)
            .build();

    private final Queue<MessageType> sent = new ConcurrentLinkedQueue<>();
    private final RaftpbMapping mapping =
            new RaftpbMapping(GROUP, new DefaultRaftModelFactory(), OperationCodec.strings());
    private final MicroRaftCallback callback = new MicroRaftCallback(ONE.id(), mapping, removed -> {});
    private final RaftNode node = RaftNode.newBuilder()
            .setGroupId(GROUP)
            .setLocalEndpoint(ONE)
            .setInitialGroupMembers(List.<RaftEndpoint>of(ONE, LEADER, new MemberEndpoint(new MemberId(3))))
            .setConfig(RaftConfig.newBuilder()
                    .setLeaderHeartbeatPeriodSecs(1)
                    .setLeaderHeartbeatTimeoutSecs(1)
                    .build())
            .setTransport(new MicroRaftTransport(mapping, message -> sent.add(message.getType()), peer -> true))
            .setStateMachine(new NoOpStateMachine())
            .build();

    @Test
    void shouldStartElectionWhenLeaderTimesOutDuringStalePreVote() throws IOException {
        callback.attach(node);
        node.start().join();
        try {
            sendHeartbeatAndAwaitPreVote();
            // The member is now in the leader's term, so this heartbeat does not end its pre-vote.
            sendHeartbeatAndAwaitPreVote();
        } finally {
            node.terminate().join();
        }
    }

    @Test
    void shouldIgnoreFirstMessageWhenNodeIsTerminated() {
        callback.attach(node);
        node.start().join();
        node.terminate().join();

        assertThatCode(() -> process(HEARTBEAT)).doesNotThrowAnyException();
    }

    private void sendHeartbeatAndAwaitPreVote() throws IOException {
        process(HEARTBEAT);
        // getReport() runs on the node's thread, so it completes only after the heartbeat has been processed.
        node.getReport().join();
        sent.clear();

        await().atMost(TIMEOUT).until(() -> sent.contains(MessageType.MsgPreVote));
    }

    /** A no-op state machine; these tests commit nothing. */
    private static final class NoOpStateMachine implements StateMachine {
        @Override
        public Object runOperation(long commitIndex, Object operation) {
            return operation;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {}

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {}

        @Override
        public Object getNewTermOperation() {
            return "";
        }
    }

    private void process(Message message) throws IOException {
        callback.process(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message));
    }
}
