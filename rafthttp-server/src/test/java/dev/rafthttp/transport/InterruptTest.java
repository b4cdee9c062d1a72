package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.concurrent.CloseDeadline;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.PeerEvent;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that an interrupt belongs to its thread's owner. */
class InterruptTest {
    private static final MemberId A = new MemberId(0xa94);
    private static final MemberId B = new MemberId(0xb94);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Set<String> enteredInterrupted = ConcurrentHashMap.newKeySet();
    private final AtomicLong received = new AtomicLong();
    private final RaftCallback raft = envelope -> {
        received.incrementAndGet();
        return RaftCallback.ACCEPTED;
    };

    @AfterEach
    void clearFlag() {
        Thread.interrupted();
    }

    @Test
    void shouldWorkAndPreserveFlagWhenCallerIsInterrupted() {
        try (LogLines log = LogLines.of(CloseDeadline.class);
                JettyRaftTransport a = builder(A)
                        .listener(peer -> event -> Thread.interrupted())
                        .build(raft);
                JettyRaftTransport b = builder(B).build(raft)) {
            Thread.currentThread().interrupt();
            connect(a, b);
            assertThat(Thread.interrupted()).isTrue();
            await().atMost(TIMEOUT).pollInSameThread().until(() -> {
                Thread.currentThread().interrupt();
                a.send(message(MessageType.MsgHeartbeat).build());
                assertThat(Thread.interrupted()).isTrue();
                return received.get() > 3;
            });

            Thread.currentThread().interrupt();
            assertInterruptedAfterClose(a);
            assertThat(log.warnings()).isEmpty();
        }
    }

    @Test
    void shouldPreserveFlagWhenInterruptArrivesDuringClose() {
        Thread caller = Thread.currentThread();
        PeerListener interrupter = event -> {
            if (event instanceof PeerEvent.Closed) {
                caller.interrupt();
            }
        };
        try (LogLines log = LogLines.of(CloseDeadline.class);
                JettyRaftTransport a = builder(A).listener(peer -> interrupter).build(raft);
                JettyRaftTransport b = builder(B).build(raft)) {
            connect(a, b);

            assertInterruptedAfterClose(a);
            assertThat(log.warnings()).isEmpty();
        }
    }

    @Test
    void shouldClearFlagWhenUserCodeInterruptsTransportThread(@TempDir Path directory) {
        PeerListener listener = interrupting(PeerListener.class, PeerListener.NONE);
        try (JettyRaftTransport a =
                        builder(A).listener(peer -> listener).build(interrupting(RaftCallback.class, raft));
                JettyRaftTransport b = builder(B)
                        .listener(peer -> listener)
                        .snapshotReceiver(interrupting(SnapshotReceiver.class, new FileSnapshotStore(directory)))
                        .build(interrupting(RaftCallback.class, raft))) {
            connect(a, b);
            await().atMost(TIMEOUT).pollInSameThread().until(() -> {
                a.send(message(MessageType.MsgHeartbeat).build());
                a.send(message(MessageType.MsgProp).build());
                return received.get() > 10;
            });
            Message.Builder snapshot = message(MessageType.MsgSnap);
            snapshot.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(1);
            SnapshotSource data = SnapshotSource.of(ByteString.copyFrom(new byte[1 << 20]));

            assertThat(a.sendSnapshot(Envelope.of(snapshot.build()), interrupting(SnapshotSource.class, data)))
                    .succeedsWithin(TIMEOUT);
            assertThat(enteredInterrupted).isEmpty();
        }
    }

    /** Returns a proxy whose methods set the flag of any thread but the test's. */
    private <T> T interrupting(Class<T> type, T target) {
        Thread test = Thread.currentThread();
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> {
            if (Thread.currentThread().isInterrupted()) {
                enteredInterrupted.add(method.getName());
            }
            Object result = method.invoke(target, args);
            if (!Thread.currentThread().equals(test)) {
                Thread.currentThread().interrupt();
            }
            return result;
        }));
    }

    private static JettyRaftTransport.Builder builder(MemberId id) {
        return JettyRaftTransport.builder(id, new ClusterId(1))
                .unreachableTimeout(Timeouts.LONG)
                .listen("127.0.0.1", 0)
                .closeTimeout(TIMEOUT);
    }

    private static void assertInterruptedAfterClose(JettyRaftTransport transport) {
        transport.close();
        assertThat(Thread.interrupted()).isTrue();
    }

    private static void connect(JettyRaftTransport a, JettyRaftTransport b) {
        a.start();
        b.start();
        a.addPeer(B, b.urls());
        b.addPeer(A, a.urls());
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder().setType(type).setFrom(A.value()).setTo(B.value());
    }
}
