package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.SimulatedCluster.Member;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.testkit.Undeclared;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftConfig;
import io.microraft.exception.IndeterminateStateException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes an application's ordinary mistakes. Afterward the replicas are equal, or the odd one has stopped. */
class DivergenceTest extends Simulation {
    private static final String STOPS = "is terminating after a fatal failure";
    private static final String TASK_FAILS = "got a failure in";

    /** The member whose state machine throws, and the word or method at which it does. */
    private long faulty;

    private String faultAt = "";
    private Throwable fault = new IllegalStateException("thrown by the test");

    @BeforeEach
    void useFaultyStateMachines() {
        cluster.stateMachines = id -> new WordList() {
            private void enter(Object point) {
                if ((faulty == id || faulty < 0) && faultAt.equals(point)) {
                    Undeclared.raise(fault);
                }
            }

            @Override
            public Object runOperation(long index, Object word) {
                enter(word);
                return super.runOperation(index, word);
            }

            @Override
            public void takeSnapshot(long index, Consumer<Object> chunks) {
                enter("takeSnapshot");
                super.takeSnapshot(index, chunks);
            }

            @Override
            public void installSnapshot(long index, List<Object> chunks) {
                enter("installSnapshot");
                super.installSnapshot(index, chunks);
            }

            @Override
            public Object getNewTermOperation() {
                enter("getNewTermOperation");
                return "";
            }
        };
    }

    private void assertStopsAndContinuesOnceCorrected(Member odd, String action) {
        cluster.runUntil(odd::isStopped);
        assertThat(odd.failure
                        .orTimeout(Timeouts.LONG.toSeconds(), TimeUnit.SECONDS)
                        .join())
                .isInstanceOf(NodeFailedException.class)
                .hasMessageContainingAll("member " + odd.id + " of cluster cafe", action, "thrown by the test")
                .cause()
                .isSameAs(fault);
        assertThat(odd.member.isCaughtUp()).isFalse();
        assertThat(failureOf(odd.node()
                        .query(WordList.LENGTH, QueryPolicy.EVENTUAL_CONSISTENCY, Optional.empty(), Optional.empty())))
                .isNotNull();

        odd.kill();
        faulty = 0;
        cluster.start(odd.id).writeAll("later", 1);
        assertAllHave(cluster.member(odd.id).state.words);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    @ExpectedErrors(STOPS)
    void shouldStopAtEntryThatItCannotApply(boolean isLeader, boolean isError) {
        Member leader = cluster.start();
        Member odd = isLeader ? leader : cluster.followers().get(0);
        faulty = odd.id;
        faultAt = "b";
        fault = isError ? new NoClassDefFoundError("thrown by the test") : new SQLException("thrown by the test");
        CompletableFuture<?> waiting = odd.node().waitFor(4, SimulatedCluster.TIMEOUT);

        List<CompletableFuture<Ordered<Integer>>> writes =
                Stream.of("a", "b", "c").map(odd::write).toList();

        assertThat(failureOf(waiting)).isNotNull();
        assertThat(odd.state.words).containsExactly("a");
        assertThat(writes.subList(1, 3))
                .allSatisfy(write -> assertThat(failureOf(write)).isInstanceOf(IndeterminateStateException.class));
        assertStopsAndContinuesOnceCorrected(odd, "apply entry 3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"w7", "w8"})
    @ExpectedErrors({STOPS, TASK_FAILS})
    void shouldStoreNoSnapshotWhenOneIsDueAfterFailedEntry(String word) {
        snapshotEvery(10);
        Member leader = cluster.start();
        Member odd = cluster.followers().get(0);
        faulty = odd.id;
        faultAt = word;

        IntStream.range(0, 15).forEach(i -> leader.write("w" + i));
        cluster.runUntil(odd::isStopped);

        assertThat(odd.store.snapshotIndex()).isZero();
        assertStopsAndContinuesOnceCorrected(odd, "apply entry");
    }

    @Test
    @ExpectedErrors({STOPS, TASK_FAILS})
    void shouldStopWhenItCannotTakeSnapshot() {
        snapshotEvery(10);
        Member leader = cluster.start();
        faulty = cluster.followers().get(0).id;
        faultAt = "takeSnapshot";

        leader.writeAll("w", 12);

        assertStopsAndContinuesOnceCorrected(cluster.member(faulty), "take a snapshot at entry 10");
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldStopWithoutAcknowledgingWhenItCannotInstallSnapshot() {
        snapshotEvery(10);
        Member leader = cluster.start();
        faulty = cluster.followers().get(0).id;
        faultAt = "installSnapshot";
        cluster.member(faulty).kill();
        leader.writeAll("w", 25);

        Member odd = cluster.start(faulty);
        cluster.runUntil(odd::isStopped);

        assertThat(cluster.sent(MessageType.MsgAppResp))
                .noneMatch(response -> response.getFrom() == odd.id
                        && response.getIndex() >= 20
                        && !contextOf(response).hasChunkRequest());
        assertStopsAndContinuesOnceCorrected(odd, "install the snapshot at entry 20");
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldStopWhenItCannotBeginItsTerm() {
        Member leader = cluster.start();
        Member odd = cluster.followers().get(0);
        faulty = odd.id;
        faultAt = "getNewTermOperation";

        leader.node().transferLeadership(odd.endpoint);

        cluster.runUntil(odd::isStopped);
        cluster.leader();
        assertStopsAndContinuesOnceCorrected(odd, "begin its term with entry 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"persistLogEntries", "flush", "truncateLogEntriesUntil"})
    @ExpectedErrors({STOPS, TASK_FAILS})
    void shouldStopWithCauseWhenStoreThrowsError(String method) {
        snapshotEvery(10);
        Member leader = cluster.start();
        Member odd = cluster.followers().get(0);
        leader.writeAll("before", 15);
        failStore(odd, method);

        leader.writeAll("w", 10);

        assertStopsAndContinuesOnceCorrected(odd, "write to its store after entry");
    }

    private void failStore(Member member, String failingMethod) {
        fault = new UnsatisfiedLinkError("thrown by the test");
        member.store.afterWrite = method -> {
            if (method.equals(failingMethod)) {
                Undeclared.raise(fault);
            }
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @ExpectedErrors({STOPS, "could not be replicated"})
    void shouldNotCallRetrySafeWhenStoreFailsAfterItHasWrittenEntry(boolean isForwarded) {
        Member leader = cluster.start();
        failStore(leader, "persistLogEntries");

        CompletableFuture<?> write = (isForwarded ? cluster.followers().get(0) : leader).write("x");

        assertThat(failureOf(write)).isInstanceOf(IndeterminateStateException.class);
        assertThat(cluster.sent(MessageType.MsgProp)).hasSizeLessThan(2);
    }

    @Test
    @ExpectedErrors(STOPS)
    void shouldFailToStartWhenItCannotApplyStoredLog() {
        cluster = new SimulatedCluster(1);
        useFaultyStateMachines();
        cluster.start().writeAll("w", 2);
        cluster.member(1).kill();
        faulty = 1;
        faultAt = "w1";

        assertThatThrownBy(() -> cluster.start(1)).hasRootCause(fault);
    }

    @Test
    void shouldFailOnlyCallerWhenRejectionIsDeclared() {
        cluster.options = builder -> builder.rejections(IOException.class, IllegalStateException.class);
        Member leader = cluster.start();
        faulty = -1;
        faultAt = "b";
        fault = new CancellationException("a subclass");

        assertThat(failureOf(leader.node().replicate("b"))).isSameAs(fault);
        assertThat(failureOf(cluster.followers().get(0).write("b"))).isSameAs(fault);

        leader.writeAll("w", 1);
        assertAllHave(List.of("w0"));
    }

    @Test
    void shouldFailOnlyQueryThatThrows() {
        Member leader = cluster.start();
        faulty = -1;
        faultAt = WordList.LENGTH;

        for (QueryPolicy policy : QueryPolicy.values()) {
            assertThat(failureOf(leader.node().query(WordList.LENGTH, policy, Optional.empty(), Optional.empty())))
                    .isSameAs(fault);
        }
        assertThat(failureOf(cluster.followers().get(0).read())).isSameAs(fault);

        leader.writeAll("w", 1);
        assertAllHave(List.of("w0"));
    }

    @Test
    void shouldApplySameValueEverywhereWhenCodecChangesItEachTime() {
        cluster.codec = codec(word -> word + "'", UnaryOperator.identity());

        cluster.start().writeAll("w", 1);

        assertAllHave(List.of("'", "w0'"));
    }

    @Test
    void shouldStayBehindAndRefuseForwardedWriteWhenCodecCannotReadIt() {
        OperationCodec older = codec(UnaryOperator.identity(), word -> {
            if (word.startsWith("new")) {
                throw new IllegalArgumentException("unknown operation");
            }
            return word;
        });
        Member leader = cluster.start();
        long id = cluster.followers().get(0).id;
        cluster.member(id).kill();
        cluster.codec = older;
        Member old = cluster.start(id);
        cluster.await(cluster.leader().node().transferLeadership(old.endpoint));
        assertThat(failureOf(leader.write("new0")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("leader " + id, "unknown operation");
        cluster.await(old.node().transferLeadership(leader.endpoint));

        leader.writeAll("new", 1);
        leader.writeAll("w", 500);
        cluster.runFor(Duration.ofSeconds(30));

        assertThat(old.state.words).isEmpty();
        assertThat(old.isStopped()).isFalse();
        assertThat(old.refusals).as("the leader backs off").hasSizeBetween(2, 12);
        assertThat(old.term()).isEqualTo(leader.term());
    }

    private static OperationCodec codec(UnaryOperator<String> onWrite, UnaryOperator<String> onRead) {
        return (OperationCodec) Proxy.newProxyInstance(
                OperationCodec.class.getClassLoader(),
                new Class<?>[] {OperationCodec.class},
                (proxy, method, arguments) -> arguments[0] instanceof ByteString bytes
                        ? onRead.apply(bytes.toStringUtf8())
                        : ByteString.copyFromUtf8(onWrite.apply((String) arguments[0])));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTakeAllChunksFromOneMemberWhenLeaderDies(boolean fromFollowers) {
        cluster = new SimulatedCluster(5);
        sendOneChunkAtATime();
        cluster.config = RaftConfig.newBuilder()
                .setCommitCountToTakeSnapshot(100)
                .setTransferSnapshotsFromFollowersEnabled(fromFollowers)
                .build();
        cluster.stateMachines = id -> new WordList() {
            @Override
            public void takeSnapshot(long index, Consumer<Object> chunks) {
                List<String> shuffled = new ArrayList<>(words);
                Collections.shuffle(shuffled, new Random(id));
                shuffled.forEach(chunks);
            }
        };
        Member leader = cluster.start();
        long id = cluster.followers().get(0).id;
        cluster.member(id).kill();
        leader.writeAll("w", 130);

        Member returning = cluster.start(id);
        cluster.runUntil(() -> cluster.sent(MessageType.MsgSnap).size() >= 50);
        assertThat(cluster.sent(MessageType.MsgAppResp))
                .filteredOn(response -> contextOf(response).hasChunkRequest())
                .allMatch(request -> request.getTo() == leader.id);
        leader.kill();

        cluster.leader();
        assertThat(returning.state.words).containsExactlyInAnyOrderElementsOf(leader.state.words);
    }

    @Test
    void shouldKeepOwnSnapshotWhenPartOfLeadersAtSameIndexHadArrived() {
        sendOneChunkAtATime();
        snapshotEvery(20);
        Member leader = cluster.start();
        Member slow = cluster.followers().get(0);
        Member next = cluster.followers().get(1);
        leader.writeAll("a", 18);
        cluster.runFor(Duration.ofSeconds(1));
        slow.kill();
        leader.writeAll("b", 3);
        cluster.runFor(Duration.ofSeconds(1));
        // After a restart, the leader lacks the entries before its snapshot. Only the first chunk arrives.
        cluster.losing = message -> (message.getType() == MessageType.MsgPreVote && message.getFrom() != leader.id)
                || (message.getType() == MessageType.MsgSnap
                        && contextOf(message).getOffer().getChunkIndex() > 0);
        leader.kill();
        cluster.start(leader.id);
        cluster.leader();
        Member returned = cluster.start(slow.id);
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(returned.store.snapshotIndex()).isZero();

        // The next leader still has them.
        cluster.await(cluster.member(leader.id).node().transferLeadership(next.endpoint));
        cluster.runUntil(() -> returned.store.snapshotIndex() == 20);
        assertThat(returned.state.installs).isZero();
        cluster.losing = SimulatedCluster.touching(returned);
        next.writeAll("c", 50);
        cluster.runFor(Duration.ofSeconds(3));
        next.reportUnreachable(returned);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.losing = message -> false;

        assertAllHave(next.state.words);
        assertThat(returned.state.installs).isOne();
    }
}
