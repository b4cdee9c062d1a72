package dev.rafthttp.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.Timeouts;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that a node on its own executor, with a slow disk and a small heap, receives several heaps of entries. */
class SlowNodeIT {
    private static final int TOTAL_BYTES = 192 << 20;

    /** A follower that stores 100 MB per second, and prints each heartbeat with the last index that it has stored. */
    static final class Follower {
        private Follower() {}

        public static void main(String[] args) throws InterruptedException {
            AtomicLong stored = new AtomicLong();
            member(2)
                    .listen("127.0.0.1", Integer.parseInt(args[0]))
                    .callbackExecutor(Executors.newFixedThreadPool(4))
                    .build(envelope -> {
                        Message message = envelope.message();
                        if (message.getType() == MessageType.MsgHeartbeat) {
                            System.out.println("heartbeat at " + stored + ".");
                        } else if (stored.compareAndSet(message.getIndex(), message.getIndex() + 1)) {
                            Thread.sleep(message.getSerializedSize() / 100_000);
                        }
                        return RaftCallback.ACCEPTED;
                    })
                    .start();
            System.out.println("started");
            new CountDownLatch(1).await();
        }
    }

    private static JettyRaftTransport.Builder member(long id) {
        return JettyRaftTransport.builder(new MemberId(id), new ClusterId(1)).unreachableTimeout(Timeouts.LONG);
    }

    @ParameterizedTest
    @ValueSource(ints = {256 << 10, 4 << 20})
    void shouldReceiveEveryEntryInOrder(int entryBytes, @TempDir Path directory) {
        URI url = FreeUrls.next();
        List<String> options = List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError");
        Entry entry = Entry.newBuilder()
                .setData(ByteString.copyFrom(new byte[entryBytes]))
                .build();
        int count = TOTAL_BYTES / entryBytes;
        try (ChildProcess follower = Jvm.main(options, Follower.class, List.of(String.valueOf(url.getPort())))
                        .start(directory.resolve("log"));
                JettyRaftTransport leader = member(1)
                        .listen("127.0.0.1", 0)
                        .peer(new MemberId(2), url.toString())
                        .build(envelope -> RaftCallback.ACCEPTED)) {
            await().until(() -> follower.output().contains("started"));
            leader.start();
            await().until(() ->
                    leader.status().peers().get(0).lanes().get(Lane.MSGAPP).attached());

            for (int i = 0; i < count; i++) {
                leader.send(message(MessageType.MsgApp)
                        .setIndex(i)
                        .addEntries(entry)
                        .build());
            }

            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofMillis(200))
                    .until(() -> {
                        leader.send(message(MessageType.MsgHeartbeat).build());
                        return !follower.isAlive() || follower.output().contains("heartbeat at " + count + ".");
                    });
            assertThat(follower.output())
                    .contains("heartbeat at " + count + ".")
                    .doesNotContain("RaftCallback");
            assertThat(follower.output().lines().filter(line -> line.startsWith("heartbeat")))
                    .as("heartbeats overtake the entries")
                    .hasSizeGreaterThan(1);
        }
    }

    private static Message.Builder message(MessageType type) {
        return Message.newBuilder().setType(type).setFrom(1).setTo(2);
    }
}
