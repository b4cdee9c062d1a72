package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.Timeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends to a node that has one Raft thread, with each kind of message and each kind of executor that nodes use. */
class CallbackExecutorTest {
    private static final MemberId SENDER = new MemberId(1);
    private static final MemberId NODE = new MemberId(2);

    private final Queue<Long> stepped = new ConcurrentLinkedQueue<>();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> diskReady = new CompletableFuture<>();
    private final List<JettyRaftTransport> transports = new ArrayList<>();
    private final LogLines log = LogLines.named("dev.rafthttp.internal.callback");
    private ExecutorService raftThread;
    private JettyRaftTransport sender;

    private interface Step {
        void run() throws InterruptedException;
    }

    @AfterEach
    void close() {
        diskReady.complete(null);
        transports.forEach(JettyRaftTransport::close);
        raftThread.shutdownNow();
        log.close();
    }

    @ParameterizedTest
    @CsvSource({"MsgApp, 0", "MsgProp, 0", "MsgAppResp, 0", "MsgApp, 7", "MsgProp, 7", "MsgAppResp, 7"})
    void shouldLetNodeSyncOnceForManyMessages(MessageType type, long group) {
        AtomicBoolean isDirty = new AtomicBoolean();
        AtomicInteger syncs = new AtomicInteger();
        start(Executors.newSingleThreadExecutor(), () -> {
            if (!isDirty.getAndSet(true)) {
                raftThread.execute(() -> {
                    isDirty.set(false);
                    syncs.incrementAndGet();
                });
            }
        });
        raftThread.execute(diskReady::join);

        sendAndAwaitReceipt(type, group, 1000);
        diskReady.complete(null);

        awaitSteps(1000);
        assertThat(syncs).hasValueLessThan(500);
    }

    /** The node's own requests fill the queue during each step, so only the Raft thread can make room. */
    @Test
    void shouldNotDeadlockWhenExecuteBlocksOnFullQueue() {
        ThreadPoolExecutor blocking = bounded((task, executor) -> {
            try {
                executor.getQueue().put(task);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        start(blocking, () -> {
            diskReady.join();
            blocking.getQueue().offer(() -> {});
            writeSlowly();
        });

        sendAndAwaitReceipt(MessageType.MsgApp, Envelope.NO_GROUP, 20);
        diskReady.complete(null);

        awaitSteps(20);
    }

    @Test
    void shouldRunTickDuringBacklogOnForkJoinPool() {
        start(new ForkJoinPool(1), () -> {
            diskReady.join();
            writeSlowly();
        });
        sendAndAwaitReceipt(MessageType.MsgApp, Envelope.NO_GROUP, 20);

        CompletableFuture<Integer> stepsBeforeTick = CompletableFuture.supplyAsync(stepped::size, raftThread);
        diskReady.complete(null);

        awaitSteps(20);
        assertThat(stepsBeforeTick.join()).isLessThan(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepMessagesForRaftThreadWhileExecutorIsFull(boolean runsInCaller) {
        start(
                bounded(
                        runsInCaller
                                ? new ThreadPoolExecutor.CallerRunsPolicy()
                                : new ThreadPoolExecutor.AbortPolicy()),
                () -> {});
        raftThread.execute(diskReady::join);
        raftThread.execute(() -> threads.add(Thread.currentThread()));

        sendAndAwaitReceipt(MessageType.MsgApp, Envelope.NO_GROUP, 20);
        await().untilAsserted(() -> assertThat(log.warnings())
                .anyMatch(line -> line.contains(runsInCaller ? "instead of CallerRunsPolicy" : "rejected a task")));
        assertThat(stepped).isEmpty();
        diskReady.complete(null);

        awaitSteps(20);
        assertThat(threads).hasSize(1);
    }

    private static ThreadPoolExecutor bounded(RejectedExecutionHandler whenFull) {
        return new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(1), whenFull);
    }

    /** Takes longer than a turn, so that each message needs a task of its own. */
    private static void writeSlowly() throws InterruptedException {
        Thread.sleep(2);
    }

    private void start(ExecutorService executor, Step step) {
        raftThread = executor;
        JettyRaftTransport node = member(NODE).callbackExecutor(executor).build(envelope -> {
            threads.add(Thread.currentThread());
            stepped.add(envelope.message().getCommit());
            step.run();
            return RaftCallback.ACCEPTED;
        });
        sender = member(SENDER).build(envelope -> RaftCallback.ACCEPTED);
        transports.addAll(List.of(node, sender));
        transports.forEach(JettyRaftTransport::start);
        node.addPeer(SENDER, sender.urls());
        sender.addPeer(NODE, node.urls());
    }

    private static JettyRaftTransport.Builder member(MemberId id) {
        return JettyRaftTransport.builder(id, new ClusterId(1))
                .groups(true)
                .listen("127.0.0.1", 0)
                .unreachableTimeout(Timeouts.LONG);
    }

    private void sendAndAwaitReceipt(MessageType type, long group, int count) {
        for (int i = 0; i < count; i++) {
            Message.Builder message =
                    Message.newBuilder().setType(type).setFrom(1).setTo(2).setCommit(i);
            if (type != MessageType.MsgAppResp) {
                message.addEntries(Entry.getDefaultInstance());
            }
            sender.send(new Envelope(NODE, group, message.build()));
        }
        await().until(() -> transports.get(0).status().peers().get(0).received() == count);
    }

    private void awaitSteps(int count) {
        await().untilAsserted(() -> assertThat(stepped)
                .containsExactlyElementsOf(LongStream.range(0, count).boxed().toList()));
    }
}
