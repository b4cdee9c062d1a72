package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.junit.RaftCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@link RaftNode} behind the sidecars of a test cluster, while the nemesis injects faults and restarts nodes.
 * Repeat a run's choices with {@code -Drafthttp.seed=SEED}.
 */
@Tag("nodes")
class NemesisIT {
    /** The nemesis's steps last multiples of the election timeout. */
    private static final Duration TICK = Duration.ofMillis(20);

    /** Low, so that an append can end before the point where a follower's log diverges. */
    private static final int MAX_ENTRIES_PER_MESSAGE = 2;

    private final Map<String, RaftNode<Integer>> nodes = new ConcurrentHashMap<>();
    private final AtomicLong writes = new AtomicLong();

    @TempDir
    private Path directory;

    /** With few snapshots, a follower must repair its log. With many, it installs one. */
    @ParameterizedTest
    @CsvSource({"a b c, 5000", "a b c d e, 50"})
    void shouldStaySafeAndRecover(String members, int snapshotEvery) throws Exception {
        ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
        try (RaftCluster cluster = RaftCluster.start(members.split(" "))) {
            try {
                for (String member : cluster.members()) {
                    start(cluster, member, snapshotEvery);
                }
                cluster.enableRestarts(this::kill, member -> start(cluster, member, snapshotEvery));
                writer.scheduleWithFixedDelay(this::write, 0, 10, TimeUnit.MILLISECONDS);

                System.out.println(cluster.runNemesis());
            } finally {
                writer.shutdown();
                nodes.values().forEach(RaftNode::close);
            }
        }
    }

    private void start(RaftCluster cluster, String member, int snapshotEvery) throws IOException {
        Map<MemberId, List<URI>> members = cluster.members().stream()
                .collect(Collectors.toMap(cluster::id, each -> List.of(cluster.peerUrl(each))));
        RaftNode<Integer> node = new RaftNode<>(
                new Config(cluster.id(member), members, TICK, snapshotEvery, MAX_ENTRIES_PER_MESSAGE),
                directory.resolve(member),
                new ReplicatedLines((digest, index) -> cluster.reportApplied(member, index, digest)),
                (callback, executor, snapshots) -> cluster.clientBuilder(member)
                        .callbackExecutor(executor)
                        .snapshotReceiver(snapshots)
                        .build(callback));
        nodes.put(member, node);
        node.start();
    }

    /** Closing is like a crash, because it does not sync. Throws if the node had already failed. */
    private void kill(String member) {
        RaftNode<Integer> node = nodes.remove(member);
        node.close();
        node.stopped().join();
    }

    /** Proposes to every member without waiting, so that an isolated leader collects entries too. */
    private void write() {
        nodes.values().forEach(node -> node.propose(ByteString.copyFromUtf8("line " + writes.incrementAndGet())));
    }
}
