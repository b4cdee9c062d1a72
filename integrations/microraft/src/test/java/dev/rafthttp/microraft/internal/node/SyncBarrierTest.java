package dev.rafthttp.microraft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.fixture.MicroRaftMessages;
import dev.rafthttp.microraft.internal.SharedStore;
import dev.rafthttp.testkit.Stubs;
import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.impl.DefaultRaftModelFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SyncBarrierTest implements SyncBarrier.Node {
    private static final RaftEndpoint PEER = MemberEndpoint.of(2);
    private static final String BLOCKED = "blocked";

    private final MicroRaftMessages random = new MicroRaftMessages(1);
    private final NodeMessage append = new NodeMessage.Plain(random.append(List.of(random.entry("x"))));
    private final NodeMessage response = new NodeMessage.Plain(random.appendSuccess(1));

    /** The transmitted messages, and each blocking sync. */
    private final List<Object> events = new ArrayList<>();

    private CompletableFuture<Void> sync = CompletableFuture.completedFuture(null);
    private boolean isContended = true;
    private boolean hasQuorumOfOne;
    private boolean hasMoreToWrite;
    private final SyncBarrier barrier = new SyncBarrier(Stubs.of(SharedStore.Log.class, this::onLogCall), this);

    @Test
    void shouldHoldMessagesInOrderUntilSyncWhenStoreIsContended() throws IOException {
        write();
        barrier.send(PEER, append);
        barrier.flush();
        barrier.send(PEER, response);
        assertThat(events).isEmpty();

        sync.complete(null);

        assertThat(events).containsExactly(append, response);
    }

    @Test
    void shouldSendOnlyAppendAheadAndThenBlockWhenContentionBeginsInBetween() throws IOException {
        isContended = false;
        write();
        barrier.send(PEER, append);
        barrier.send(PEER, response);
        isContended = true;

        barrier.flush();

        assertThat(events).containsExactly(append, BLOCKED, response);
    }

    @Test
    void shouldHoldAppendWhenContentionEndsBeforePromisedSync() throws IOException {
        write();
        barrier.flush();
        isContended = false;

        barrier.send(PEER, append);

        assertThat(events).isEmpty();
    }

    @Test
    void shouldNotBlockWhenAnotherReplicaWaitsForThread() throws IOException {
        isContended = false;
        hasMoreToWrite = true;
        write();

        barrier.flush();

        assertThat(events).isEmpty();
    }

    @Test
    void shouldBlockWhenLeaderIsQuorumByItself() throws IOException {
        hasQuorumOfOne = true;
        write();

        barrier.flush();

        assertThat(events).containsExactly(BLOCKED);
    }

    @Test
    void shouldBlockWhenMembershipChanges() throws IOException {
        barrier.persistLogEntries(List.of(random.entry(new DefaultRaftModelFactory()
                .createUpdateRaftGroupMembersOpBuilder()
                .setEndpoint(PEER)
                .setMode(MembershipChangeMode.REMOVE_MEMBER)
                .setMembers(List.of())
                .setVotingMembers(List.of())
                .build())));

        assertThat(events).containsExactly(BLOCKED);
    }

    @Test
    void shouldDropHeldMessageWhenRecipientIsDown() throws IOException {
        write();
        barrier.send(PEER, response);
        barrier.onDown(PEER::equals);

        sync.complete(null);

        assertThat(events).isEmpty();
    }

    @Test
    void shouldHoldVoteUntilSyncUnlessVoterIsAlone() throws IOException {
        barrier.persistAndFlushTerm(null);
        barrier.send(PEER, response);
        assertThat(events).isEmpty();

        hasQuorumOfOne = true;
        barrier.persistAndFlushTerm(null);

        assertThat(events).containsExactly(BLOCKED, response);
    }

    @Test
    void shouldBlockWhenTooManyMessagesWait() throws IOException {
        write();

        for (int i = 0; i <= SyncBarrier.MAX_HELD; i++) {
            barrier.send(PEER, response);
        }

        assertThat(events).startsWith(BLOCKED).hasSize(SyncBarrier.MAX_HELD + 2);
    }

    @Test
    void shouldSendHeldMessagesWhenNodeTerminatesNormally() throws IOException {
        write();
        barrier.send(PEER, append);

        barrier.close(false);

        assertThat(events).containsExactly(BLOCKED, append);
    }

    @Test
    void shouldDiscardMessagesWhenNodeHasFailed() throws IOException {
        write();
        barrier.send(PEER, response);

        barrier.close(true);
        sync.complete(null);
        barrier.send(PEER, response);

        assertThat(events).isEmpty();
    }

    private void write() throws IOException {
        barrier.persistLogEntries(List.of(random.entry("x")));
    }

    private @Nullable Object onLogCall(String method, Object arguments) {
        switch (method) {
            case "persistLogEntries", "persistTerm" -> sync = sync.isDone() ? new CompletableFuture<>() : sync;
            case "flush" -> {
                events.add(BLOCKED);
                sync.complete(null);
            }
            case "flushAsync" -> {
                return sync;
            }
            case "isDurable" -> {
                return sync.isDone();
            }
            case "isContended" -> {
                return isContended;
            }
            default -> assertThat(method).isEqualTo("close");
        }
        return null;
    }

    @Override
    public void transmit(RaftEndpoint target, NodeMessage message) {
        events.add(message);
    }

    @Override
    public boolean hasQuorumOfOne() {
        return hasQuorumOfOne;
    }

    @Override
    public boolean hasMoreToWrite() {
        return hasMoreToWrite;
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public void fail(IOException cause) {
        throw new AssertionError(cause);
    }
}
