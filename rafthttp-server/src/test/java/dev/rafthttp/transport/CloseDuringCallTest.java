package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.Timeouts;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Closes a transport while its callback is running on the node's executor. Users' tests do that with assertions on. */
class CloseDuringCallTest {
    private final ExecutorService raftThread = Executors.newSingleThreadExecutor();
    private final ExecutorService otherThread = Executors.newSingleThreadExecutor();

    @AfterEach
    void shutDown() {
        raftThread.shutdown();
        otherThread.shutdown();
    }

    @ParameterizedTest
    @CsvSource({"MsgApp, true", "MsgApp, false", "MsgProp, true", "MsgProp, false"})
    void shouldCloseWithoutWaitingForCallInProgress(MessageType type, boolean closesInCallback) {
        CompletableFuture<Void> called = new CompletableFuture<>();
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        RaftCallback blocking = envelope -> {
            called.complete(null);
            mayReturn.join();
            return RaftCallback.ACCEPTED;
        };
        try (var receiver = member(2).callbackExecutor(raftThread).build(blocking);
                var sender = member(1).build(envelope -> RaftCallback.ACCEPTED)) {
            Executor closer = closesInCallback ? Runnable::run : otherThread;
            CompletableFuture<Void> closed = called.thenRunAsync(receiver::close, closer);
            receiver.start();
            sender.start();
            receiver.addPeer(new MemberId(1), sender.urls());
            sender.addPeer(new MemberId(2), receiver.urls());

            sender.send(Message.newBuilder().setType(type).setFrom(1).setTo(2).build());

            assertThat(closed).succeedsWithin(Timeouts.LONG);
        } finally {
            mayReturn.complete(null);
        }
    }

    private static JettyRaftTransport.Builder member(long id) {
        return JettyRaftTransport.builder(new MemberId(id), new ClusterId(1))
                .listen("127.0.0.1", 0)
                .unreachableTimeout(Timeouts.LONG);
    }
}
