package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.log.RateLimitedLogger;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.node.CallbackNode;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ManualExecutor;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class SessionInboxTest {
    private static final MemberId SENDER = new MemberId(2);

    private final ManualExecutor raftThread = new ManualExecutor();
    private final RecordingCallback raft = new RecordingCallback();
    private final MemoryBudget memory = new MemoryBudget(1 << 20);

    @SuppressWarnings("NullAway") // The inbox does not use the connection's parts.
    private final SessionInbox inbox = new SessionInbox(
            new ClientSession.Context(
                    null,
                    new MemberId(1),
                    new CallbackNode(
                            raft,
                            Optional.of(raftThread),
                            Runnable::run,
                            UnaryOperator.identity(),
                            memory.ledger(),
                            () -> 0),
                    null,
                    memory,
                    MemoryLimits.DEFAULT,
                    new Supervisor(failure -> {}),
                    null,
                    new RateLimitedLogger(SessionInbox.class),
                    Runnable::run,
                    null,
                    () -> 0),
            () -> true);

    /** Discarding the full queue resumes the reader, while the proposals have not been discarded yet. */
    @Test
    void shouldKeepOrderWhenMessageArrivesWhileSenderDeparts() {
        for (int index = 1; index <= 1000; index++) {
            inbox.dispatch(envelope(MessageType.MsgProp, index, 0));
        }
        inbox.dispatch(envelope(MessageType.MsgApp, 0, 1 << 20)).thenRun(() -> {
            inbox.dispatch(envelope(MessageType.MsgProp, 1001, 0));
            raftThread.runAll();
        });

        inbox.discard(SENDER);

        assertThat(raft.processed()).extracting(Message::getIndex).isNotEmpty().isSorted();
    }

    private static Envelope envelope(MessageType type, long index, int bytes) {
        return new Envelope(
                SENDER,
                Envelope.NO_GROUP,
                Message.newBuilder()
                        .setType(type)
                        .setIndex(index)
                        .setContext(ByteString.copyFrom(new byte[bytes]))
                        .build());
    }
}
