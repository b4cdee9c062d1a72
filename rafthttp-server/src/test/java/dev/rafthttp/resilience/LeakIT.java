package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.fixture.TestMember;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Verifies that closed transports and removed peers leak no threads, sockets, buffers or files. */
class LeakIT {
    private static final int CYCLES = 50;
    private static final int WARM_UP = 10;

    /**
     * The allowed growth in direct memory. A leak of one 64 KiB buffer per cycle would add up to three times this
     * amount.
     */
    private static final long BUFFER_BYTES = 1 << 20;

    /** The number of polls between retransmissions. */
    private static final int POLLS_PER_RETRY = 500;

    private final AtomicLong received = new AtomicLong();

    @Test
    void shouldNotLeakWhenTransportsStartAndClose() {
        repeat(WARM_UP, this::startAndClose);
        Resources before = Resources.now();
        repeat(CYCLES, this::startAndClose);
        expectNoMoreThan(before);
    }

    private void startAndClose() {
        try (TestMember a =
                        new TestMember(1, (lane, message) -> received.incrementAndGet(), TestMember::productionTimers);
                TestMember b = new TestMember(
                        2, (lane, message) -> received.incrementAndGet(), TestMember::productionTimers)) {
            b.addPeer(a, a.url());
            a.addPeer(b, b.url());
            expectDelivery(a, 2);
        }
    }

    @Test
    void shouldNotLeakWhenPeersAreAddedAndRemoved() {
        try (TestMember a =
                        new TestMember(1, (lane, message) -> received.incrementAndGet(), TestMember::productionTimers);
                TestMember b = new TestMember(
                        2, (lane, message) -> received.incrementAndGet(), TestMember::productionTimers)) {
            Runnable addAndRemove = () -> {
                b.addPeer(a, a.url());
                a.addPeer(b, b.url());
                expectDelivery(a, 2);
                a.transport().removePeer(b.id());
                b.transport().removePeer(a.id());
            };
            repeat(WARM_UP, addAndRemove);
            Resources before = Resources.now();
            repeat(CYCLES, addAndRemove);
            expectNoMoreThan(before);
        }
    }

    /** Resends a message until it arrives, as Raft would, because dials can time out on a busy machine. */
    private void expectDelivery(TestMember from, long to) {
        long base = received.get();
        AtomicInteger polls = new AtomicInteger();
        await().pollInterval(1, TimeUnit.MILLISECONDS)
                .atMost(60, TimeUnit.SECONDS)
                .until(() -> {
                    if (polls.getAndIncrement() % POLLS_PER_RETRY == 0) {
                        from.transport().send(TestMember.message(MessageType.MsgHeartbeat, 1, to, 0));
                    }
                    return received.get() > base;
                });
    }

    private static void repeat(int times, Runnable cycle) {
        for (int i = 0; i < times; i++) {
            cycle.run();
        }
    }

    private static void expectNoMoreThan(Resources before) {
        // Sockets close asynchronously, and pooled threads and connections expire only after an idle period.
        await().atMost(60, TimeUnit.SECONDS).untilAsserted(() -> {
            Resources now = Resources.now();
            assertThat(now.threads.size())
                    .as(() -> "threads " + now.threads)
                    .isLessThanOrEqualTo(before.threads.size());
            assertThat(now.files).as("files").isLessThanOrEqualTo(before.files);
            assertThat(now.bufferBytes)
                    .as("bytes of direct buffers")
                    .isLessThanOrEqualTo(before.bufferBytes + BUFFER_BYTES);
        });
        Resources now = Resources.now();
        System.out.printf(
                "%d cycles: threads %d to %d, open files %d to %d, direct buffers %d to %d KiB%n",
                CYCLES,
                before.threads.size(),
                now.threads.size(),
                before.files,
                now.files,
                before.bufferBytes >> 10,
                now.bufferBytes >> 10);
    }

    /** A snapshot of the process's live threads, open file descriptors and direct buffers. */
    private record Resources(List<String> threads, long files, long bufferBytes) {
        static Resources now() {
            UnixOperatingSystemMXBean system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
            List<String> threads = Thread.getAllStackTraces().keySet().stream()
                    .map(Thread::getName)
                    .filter(name -> !name.startsWith("awaitility"))
                    .sorted()
                    .toList();
            // Direct buffers of closed connections and terminated threads are freed only by garbage collection.
            System.gc();
            long bufferBytes = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                    .mapToLong(BufferPoolMXBean::getMemoryUsed)
                    .sum();
            return new Resources(threads, system.getOpenFileDescriptorCount(), bufferBytes);
        }
    }
}
