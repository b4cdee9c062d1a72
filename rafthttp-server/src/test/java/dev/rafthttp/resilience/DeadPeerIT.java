package dev.rafthttp.resilience;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.PeerStatus.LaneStatus;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.transport.fixture.TestMember;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests peers that stop responding without closing their connections. */
class DeadPeerIT {
    private static final MemberId PEER = new MemberId(2);
    private static final int FLOOD = 100_000;

    /**
     * The maximum heap that may be retained. It is twice the size of a full queue, and a tenth of the total data that
     * the test sends.
     */
    private static final long KEPT_BYTES = 10L << 20;

    @Test
    void shouldReportUnreachableWhenListenerNeverReads() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
                TestMember sender = new TestMember(1, (lane, message) -> {}, TestMember::productionTimers)) {
            long start = System.nanoTime();
            sender.transport().addPeer(PEER, List.of(URI.create("http://127.0.0.1:" + mute.getLocalPort())));
            expectUnreachable(sender, start, "a listener that never reads");
        }
    }

    @Test
    void shouldReportUnreachableAndRecoverWhenProcessIsPaused(@TempDir Path directory)
            throws IOException, InterruptedException {
        try (ChildProcess peer =
                        Jvm.main(List.of(), PausedProcess.class, List.of()).startPiped(directory.resolve("log"));
                BufferedReader out = peer.process().inputReader();
                TestMember sender = new TestMember(1, (lane, message) -> {}, TestMember::productionTimers)) {
            URI url = URI.create(out.readLine());
            sender.transport().addPeer(PEER, List.of(url));
            awaitAttached(sender);
            sender.unreachableAtNanos.clear();
            sender.downAtNanos.clear();
            long start = System.nanoTime();
            peer.suspend();
            expectUnreachable(sender, start, "a paused process");
            assertThat(sender.downAtNanos).hasSize(1);
            peer.resume();
            awaitAttached(sender);
        }
    }

    /** The unreachable timeout is long, so silence cannot be the reason. */
    @Test
    void shouldReportDownWhenProcessIsKilled(@TempDir Path directory) throws IOException {
        try (ChildProcess peer =
                        Jvm.main(List.of(), PausedProcess.class, List.of()).startPiped(directory.resolve("log"));
                TestMember sender = new TestMember(1, builder -> builder)) {
            sender.transport()
                    .addPeer(
                            PEER,
                            List.of(URI.create(peer.process().inputReader().readLine())));
            awaitAttached(sender);

            long start = System.nanoTime();
            peer.process().toHandle().destroyForcibly();

            await().untilAsserted(() -> assertThat(sender.downAtNanos).hasSize(1));
            System.out.printf(
                    "a killed process: down after %d ms%n",
                    TimeUnit.NANOSECONDS.toMillis(sender.downAtNanos.element() - start));
        }
    }

    private static void awaitAttached(TestMember sender) {
        await().atMost(1, TimeUnit.MINUTES)
                .until(() -> sender.isAttached(PEER, Lane.MSGAPP) && sender.isAttached(PEER, Lane.MESSAGE));
    }

    /**
     * Asserts that the sender detects the outage without sending any messages, and that its memory use stays bounded
     * when the queue later overflows.
     */
    private static void expectUnreachable(TestMember sender, long start, String what) {
        await().pollInterval(10, TimeUnit.MILLISECONDS)
                .atMost(1, TimeUnit.MINUTES)
                .until(() -> !sender.unreachableAtNanos.isEmpty());
        System.out.printf(
                "%s: unreachable after %d ms%n",
                what, TimeUnit.NANOSECONDS.toMillis(sender.unreachableAtNanos.element() - start));
        await().atMost(1, TimeUnit.MINUTES)
                .until(() -> !sender.isAttached(PEER, Lane.MSGAPP) && !sender.isAttached(PEER, Lane.MESSAGE));
        await().untilAsserted(
                        () -> assertThat(sender.transport().activeSince(PEER)).isEmpty());
        long heapBefore = usedHeap();
        for (long index = 1; index <= FLOOD; index++) {
            sender.transport().send(msgApp(index, ByteString.copyFrom(new byte[1 << 10])));
            if (index % 1_000 == 0) {
                expectBounded(sender);
            }
        }
        assertThat(usedHeap() - heapBefore)
                .as("heap retained after sending %d MiB", FLOOD >> 10)
                .isLessThan(KEPT_BYTES);
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static void expectBounded(TestMember sender) {
        for (LaneStatus lane : sender.statusOf(PEER).lanes().values()) {
            assertThat(lane.queuedMessages()).isLessThanOrEqualTo(4_096);
            assertThat(lane.queuedBytes()).isLessThanOrEqualTo(64L << 20);
        }
    }

    private static Message msgApp(long index, ByteString data) {
        return TestMember.message(MessageType.MsgApp, 1, 2, index).toBuilder()
                .setLogTerm(1)
                .addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(data))
                .build();
    }

    /** The child process: starts a member, prints its URL, and runs until killed. */
    static final class PausedProcess {
        private PausedProcess() {}

        public static void main(String[] args) throws InterruptedException {
            TestMember member = new TestMember(2, (lane, message) -> {}, TestMember::productionTimers);
            // Use an unreachable URL, because this process never needs to dial the sender.
            member.transport().addPeer(new MemberId(1), List.of(URI.create("http://127.0.0.1:1")));
            System.out.println(member.url());
            new CountDownLatch(1).await();
        }
    }
}
