package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Stubs;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Nothing that has ended stays on the heap, although its timers are hours away. */
class RetentionIT {
    private static final int HOUR = 3600;

    private final List<WeakReference<Object>> tracked = new CopyOnWriteArrayList<>();
    private final MemberEndpoint local = MemberEndpoint.of(1, FreeUrls.next().toString());
    private final MicroRaftGroups groups = MicroRaftGroups.builder(new ClusterId(1), local, List.of())
            .build(Stubs.of(
                    OperationCodec.class,
                    (method, arguments) ->
                            arguments[0] instanceof String text ? track(ByteString.copyFromUtf8(text + ".")) : ""));

    @AfterEach
    void close() {
        groups.close();
    }

    private <T> T track(T object) {
        tracked.add(new WeakReference<>(object));
        return object;
    }

    private void add(WordList state, List<RaftEndpoint> founders) {
        RaftConfig config = RaftConfig.newBuilder()
                .setLeaderHeartbeatTimeoutSecs(HOUR)
                .setRaftNodeReportPublishPeriodSecs(HOUR)
                .build();
        groups.add(
                        7,
                        ReplicaStorage.inMemory(),
                        raft -> raft.setConfig(config)
                                .setLocalEndpoint(local)
                                .setInitialGroupMembers(founders)
                                .setStateMachine(state))
                .join();
    }

    private void assertCollected() {
        assertThat(tracked).isNotEmpty();
        await().atMost(Timeouts.LONG).until(() -> {
            System.gc();
            return tracked.stream().allMatch(reference -> reference.refersTo(null));
        });
    }

    @Test
    void shouldFreeReplicaThatWasRemoved() {
        add(track(new WordList()), List.of(local));
        groups.replicate(7, "w", Duration.ofSeconds(HOUR)).join();

        groups.remove(7).join();

        assertCollected();
    }

    @Test
    void shouldFreeOperationsWhoseCallersHaveGivenUp() {
        add(new WordList(), List.of(local, MemberEndpoint.of(2)));
        List<CompletableFuture<?>> calls = List.of(
                groups.replicate(7, "w", Duration.ofSeconds(HOUR)),
                groups.query(7, track(new Object()), Duration.ofSeconds(HOUR)));

        calls.forEach(call -> call.cancel(false));

        assertCollected();
        assertThat(calls).allMatch(CompletableFuture::isCancelled);
    }
}
