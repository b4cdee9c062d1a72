package dev.rafthttp.examples.raft;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs member 1 on a {@link FakeTransport}, and plays members 2 and 3. The tests also supply the ticks, so no timeout
 * depends on the machine's speed.
 */
@Timeout(180)
class RaftNodeTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration NO_TICKS = Duration.ofDays(1);
    private static final int SNAPSHOT_EVERY = 5;
    private static final int SNAPSHOT_EVERY_BYTES = 2 * RaftNode.MAX_COMMAND_BYTES;
    private static final int MAX_ENTRIES = 32;
    private static final String LARGEST = "x".repeat(RaftNode.MAX_COMMAND_BYTES);
    private static final Map<MemberId, List<URI>> MEMBERS =
            Map.of(new MemberId(1), List.of(), new MemberId(2), List.of(), new MemberId(3), List.of());

    private final BlockingQueue<String> replica = new LinkedBlockingQueue<>();

    @TempDir
    private Path directory;

    @TempDir
    private Path leaderDirectory;

    private RaftNode<Integer> node;
    private FakeTransport transport;
    private volatile Consumer<String> onApply = replica::add;
    private long term = 1;

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void shouldStoreWholeBatchBeforeItSendsAnyResponse() throws Exception {
        start(NO_TICKS);
        List<Long> logSizes = new CopyOnWriteArrayList<>();
        transport.onSend =
                message -> logSizes.add(directory.resolve("log").toFile().length());

        transport.deliver(append(0, 0, "a"), append(1, 1, "b"));
        transport.next(MsgAppResp, 2);
        assertThat(transport.next(MsgAppResp, 2).getIndex()).isEqualTo(2);

        assertThat(logSizes).containsOnly(Files.size(directory.resolve("log")));
        restart();
        transport.deliver(from(2, MsgHeartbeat).setCommit(2));
        assertThat(List.of(replica.take(), replica.take())).last().asString().startsWith("2: 2 lines");
    }

    @Test
    void shouldNotVoteTwiceInTermWhenRestarted() throws Exception {
        start(NO_TICKS);
        transport.deliver(from(2, MsgVote));
        assertThat(transport.next(MsgVoteResp, 2).getReject()).isFalse();

        restart();
        transport.deliver(from(3, MsgVote));

        assertThat(transport.next(MsgVoteResp, 3).getReject()).isTrue();
    }

    @Test
    void shouldAcknowledgeAndCommitOnlyWhatMatchesNewLeadersLog() throws Exception {
        start(NO_TICKS);
        transport.deliver(append(0, 0, "a", "b", "c"));
        term = 2;

        transport.deliver(append(1, 1).setFrom(3).setCommit(3));

        assertThat(transport.next(MsgAppResp, 3).getIndex()).isEqualTo(1);
        node.close();
        assertThat(replica).singleElement().asString().startsWith("1: 1 lines");
    }

    @Test
    void shouldKeepReceivedSnapshotWhenRestarted() throws Exception {
        start(NO_TICKS);
        transport.deliverSnapshot(snapshot(9), state("a", "b"));
        assertThat(transport.next(MsgAppResp, 2).getIndex()).isEqualTo(9);
        String installed = replica.take();

        restart();

        assertThat(replica.take()).isEqualTo(installed).startsWith("9: 2 lines");
    }

    @ParameterizedTest
    @ValueSource(longs = {9, 20})
    void shouldKeepItsStateWhenReceivedSnapshotIsDamaged(long index) throws Exception {
        start(NO_TICKS);
        transport.deliverSnapshot(snapshot(9), state("a", "b"));
        String installed = replica.take();
        byte[] damaged = state("a", "b");
        damaged[damaged.length - 1] ^= 1;

        assertThatThrownBy(() -> transport.deliverSnapshot(snapshot(index), damaged))
                .hasMessageContaining("is damaged");

        restart();
        assertThat(replica.take()).isEqualTo(installed);
    }

    @Test
    void shouldReplaceSnapshotBeforeItIsSentWhenItIsDamaged() throws Exception {
        lead();
        commitUntilCompaction();
        Path file = directory.resolve("snapshots").toFile().listFiles()[0].toPath();
        byte[] intact = Files.readAllBytes(file);
        Files.write(file, LogFileTest.flip(intact, 100));
        transport.onSend = message -> {
            if (message.getType() == MsgSnap) {
                assertThat(file).hasBinaryContent(intact);
            }
        };

        assertThat(typesSentWhileRetriesAreDue(3)).containsOnlyOnce(MsgSnap);
        assertThat(node.stopped()).isNotDone();
    }

    @Test
    void shouldStopWithoutAcknowledgementWhenDiskFails() throws Exception {
        start(NO_TICKS);
        Files.delete(directory.resolve("log"));

        transport.deliver(append(0, 0, "a"));

        assertThat(node.stopped()).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(IOException.class);
        assertThat(transport.sent).isEmpty();
        assertThat(transport.isClosed).isTrue();
        assertThat(failureOf(propose("b"))).isInstanceOf(NotAppendedException.class);
    }

    @Test
    void shouldStopWithoutStoringOrRespondingWhenHeartbeatRevealsLostLog() throws Exception {
        start(NO_TICKS);
        byte[] log = Files.readAllBytes(directory.resolve("log"));

        transport.deliver(from(2, MsgHeartbeat).setCommit(1));

        assertThat(failureOf(node.stopped())).hasMessageContaining("the log was lost");
        assertThat(transport.sent).isEmpty();
        assertThat(directory.resolve("log")).hasBinaryContent(log);
    }

    @Test
    void shouldStopWhenTickFails() throws Exception {
        start(Duration.ofMillis(1));
        AssertionError bug = new AssertionError("a bug on the Raft thread");

        transport.onSend = vote -> {
            throw bug;
        };

        assertThat(node.stopped()).failsWithin(TIMEOUT).withThrowableThat().withCause(bug);
    }

    @Test
    void shouldStopWhenRemovedOrClosedOnRaftThread() throws Exception {
        start(NO_TICKS);
        transport.call(callback -> node.close());
        assertThat(node.stopped()).succeedsWithin(TIMEOUT);

        restart();
        RemovedMemberException removed = new RemovedMemberException(new MemberId(2), "removed");
        transport.call(callback -> callback.reportRemoved(removed));
        assertThat(node.stopped()).failsWithin(TIMEOUT).withThrowableThat().withCause(removed);
    }

    @Test
    void shouldCompleteProposalWithItsResultOnlyWhenMajorityHasIt() throws Exception {
        lead();
        CompletableFuture<Integer> first = propose("a");
        CompletableFuture<Integer> second = propose("b");

        deliver(from(2, MsgAppResp).setIndex(2));
        assertThat(first).isCompletedWithValue(1);
        assertThat(second).isNotDone();

        deliver(from(2, MsgAppResp).setIndex(3));
        assertThat(second).isCompletedWithValue(2);
    }

    @Test
    void shouldNotCompleteProposalWhenAnotherCommandIsCommittedAtItsIndex() throws Exception {
        lead();
        CompletableFuture<Integer> overwritten = propose("a");

        long earlierTerm = term++;
        deliver(append(1, earlierTerm, "b").setCommit(2));

        assertThat(failureOf(overwritten)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void shouldReportUnknownOutcomeWhenClosed() throws Exception {
        lead();
        CompletableFuture<Integer> appended = propose("a");
        awaitFlush();

        node.close();

        assertThat(failureOf(appended)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void shouldReturnFromCloseAndFailProposalsWhenStateMachineHangs() throws Exception {
        lead();
        CompletableFuture<Void> released = new CompletableFuture<>();
        onApply = digest -> {
            replica.add(digest);
            released.join();
        };
        CompletableFuture<Integer> applying = propose("a");
        transport.deliver(from(2, MsgAppResp).setIndex(2));
        replica.take();
        CompletableFuture<Integer> queued = propose("b");

        try {
            assertThat(CompletableFuture.runAsync(() -> node.close(Duration.ofMillis(1))))
                    .succeedsWithin(TIMEOUT);

            assertThat(failureOf(applying)).isInstanceOf(OutcomeUnknownException.class);
            assertThat(queued).isCompletedExceptionally();
            assertThat(failureOf(propose("c"))).isInstanceOf(NotAppendedException.class);
            assertThat(node.stopped()).isNotDone();
        } finally {
            released.complete(null);
        }
        assertThat(node.stopped()).succeedsWithin(TIMEOUT);
    }

    @Test
    void shouldStepDownOnlyWhenNoMajorityResponds() throws Exception {
        lead();
        CompletableFuture<Integer> proposal = propose("a");
        tick(Raft.STEP_DOWN_TICKS - 1);
        deliver(from(2, MsgHeartbeatResp));
        tick(Raft.STEP_DOWN_TICKS - 1);
        assertThat(proposal).isNotDone();

        tick(1);

        assertThat(failureOf(proposal)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(rejectionOf(propose("b")).leader()).isEmpty();
    }

    @Test
    void shouldRejectProposalsWhileUncommittedBytesAreAtLimit() throws Exception {
        lead();
        for (int i = 0; i < Proposals.MAX_BYTES / LARGEST.length(); i++) {
            // A client that gives up does not remove its entry from the log.
            propose(LARGEST).cancel(false);
        }
        assertThat(rejectionOf(propose(LARGEST)).leader()).contains(new MemberId(1));

        deliver(from(2, MsgAppResp).setIndex(2));

        CompletableFuture<Integer> accepted = propose(LARGEST);
        awaitFlush();
        assertThat(accepted).isNotDone();
    }

    @Test
    void shouldStopWhenStateMachineThrowsUndeclaredCheckedException() throws Exception {
        lead();
        Exception undeclared = new TimeoutException();
        onApply = digest -> throwUnchecked(undeclared);
        CompletableFuture<Integer> proposal = propose("a");

        transport.deliver(from(2, MsgAppResp).setIndex(2));

        assertThat(failureOf(node.stopped())).isSameAs(undeclared);
        assertThat(failureOf(proposal)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void shouldSendEntriesAgainOnlyOnceWhenProbesRevealLostAppend() throws Exception {
        leadAndReplicate();
        propose("a");
        Message lost = transport.next(MsgApp, 2);

        tick(3 * Raft.RETRY_TICKS);
        assertThat(takeAppends(2)).hasSize(3).containsOnly(probe(2));

        for (int i = 0; i < 3; i++) {
            deliver(from(2, MsgAppResp).setReject(true).setIndex(2).setRejectHint(1));
        }
        assertThat(takeAppends(2)).containsExactly(lost);
    }

    @Test
    void shouldCommitWithoutSendingEntriesAgainWhenResponseIsLost() throws Exception {
        leadAndReplicate();
        CompletableFuture<Integer> proposal = propose("a");
        transport.next(MsgApp, 2);

        tick(Raft.RETRY_TICKS);
        assertThat(takeAppends(2)).containsExactly(probe(2));
        deliver(from(2, MsgAppResp).setIndex(2));

        assertThat(proposal).isCompletedWithValue(1);
        tick(Raft.RETRY_TICKS);
        assertThat(takeAppends(2)).isEmpty();
    }

    @Test
    void shouldKeepWaitingWhenResponseIsForEarlierAppend() throws Exception {
        lead();
        propose("a");
        transport.call(callback -> callback.reportUnreachable(new MemberId(2)));
        deliver(from(2, MsgHeartbeatResp));
        assertThat(takeAppends(2)).extracting(Message::getEntriesCount).containsExactly(1, 2);

        deliver(from(2, MsgAppResp).setIndex(1));

        assertThat(takeAppends(2)).isEmpty();
    }

    @Test
    void shouldAcceptProbeOnlyWhenItsEntriesHaveArrived() throws Exception {
        start(NO_TICKS);
        transport.deliver(append(1, 1), append(0, 0, "a"), append(1, 1));
        awaitFlush();

        assertThat(transport.sent).extracting(Message::getReject).containsExactly(true, false, false);
        assertThat(transport.sent).extracting(Message::getIndex).containsOnly(1L);
    }

    @Test
    void shouldAcknowledgeWholeAppendWhenItBeginsWithCommittedEntries() throws Exception {
        start(NO_TICKS);
        transport.deliver(append(0, 0, "a").setCommit(1));
        transport.next(MsgAppResp, 2);

        transport.deliver(append(0, 0, "a", "b"));

        assertThat(transport.next(MsgAppResp, 2).getIndex()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, RaftNode.MAX_COMMAND_BYTES})
    void shouldLimitAppendWhenFollowerIsFarBehind(int commandBytes) throws Exception {
        lead();
        transport.sent.clear();
        for (int i = 0; i < 2 * MAX_ENTRIES; i++) {
            propose("x".repeat(commandBytes));
        }

        transport.deliver(from(2, MsgAppResp).setIndex(1));

        Message append = transport.next(MsgApp, 2);
        assertThat(append.getEntriesCount()).isBetween(2, MAX_ENTRIES);
        assertThat(append.getSerializedSize()).isLessThanOrEqualTo(Raft.MAX_APPEND_BYTES);
    }

    @Test
    void shouldSendNoEntriesToUnreachableFollowerUntilItResponds() throws Exception {
        lead();

        transport.call(callback -> callback.reportUnreachable(new MemberId(3)));
        assertThat(typesSentWhileRetriesAreDue(3)).containsOnly(MsgHeartbeat);

        transport.deliver(from(3, MsgHeartbeatResp));
        assertThat(transport.next(MsgApp, 3).getEntriesCount()).isOne();
    }

    @Test
    void shouldSendEntriesWhenFollowerIsSlightlyBehindSnapshot() throws Exception {
        lead();
        commitUntilCompaction();
        transport.sent.clear();

        deliver(from(3, MsgAppResp).setIndex(SNAPSHOT_EVERY));

        assertThat(transport.sent).extracting(Message::getType).containsExactly(MsgApp);
    }

    @Test
    void shouldCompactWhenFewCommandsAreLarge() throws Exception {
        start(NO_TICKS);

        deliver(append(0, 0, LARGEST, LARGEST).setCommit(2));

        assertThat(Files.size(directory.resolve("log"))).isLessThan(SNAPSHOT_EVERY_BYTES);
    }

    @Test
    void shouldRepeatSnapshotOnlyAfterItsFailureIsReported() throws Exception {
        lead();
        commitUntilCompaction();
        tick(Raft.RETRY_TICKS);
        Envelope snapshot = Envelope.of(transport.next(MsgSnap, 3));
        assertThat(typesSentWhileRetriesAreDue(3)).containsOnly(MsgHeartbeat);

        transport.call(callback -> callback.reportSnapshot(snapshot, SnapshotStatus.FAILURE));
        tick(Raft.RETRY_TICKS);
        assertThat(transport.next(MsgSnap, 3)).isEqualTo(snapshot.message());

        transport.call(callback -> callback.reportSnapshot(snapshot, SnapshotStatus.FINISH));
        assertThat(transport.next(MsgApp, 3).getIndex()).isEqualTo(1 + SNAPSHOT_EVERY);
    }

    @Test
    void shouldLogEachSnapshotOperation() throws Exception {
        try (SnapshotLog log = new SnapshotLog()) {
            lead();
            commitUntilCompaction();
            tick(Raft.RETRY_TICKS);
            transport.next(MsgSnap, 3);
            restart();
            transport.deliver(from(2, MsgHeartbeat));
            transport.next(MsgHeartbeatResp, 2);
            node.close();

            assertThat(log.lines)
                    .map(line -> line.substring(0, line.indexOf(" the snapshot")))
                    .containsSubsequence("INFO member 1 saved", "INFO member 1 verified", "INFO member 1 restored");
        }
    }

    @Test
    void shouldRejectProposalAndNameKnownLeaderWhenFollower() throws Exception {
        start(NO_TICKS);
        assertThat(rejectionOf(propose("a")).leader()).isEmpty();

        deliver(from(2, MsgHeartbeat));
        assertThat(rejectionOf(propose("a")).leader()).contains(new MemberId(2));

        term++;
        deliver(from(3, MsgVote));
        assertThat(rejectionOf(propose("a")).leader()).isEmpty();
    }

    @Test
    void shouldRejectCommandWhenItsSizeIsInvalid() throws Exception {
        start(NO_TICKS);

        assertThatThrownBy(() -> propose("")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> propose(LARGEST + "x")).isInstanceOf(IllegalArgumentException.class);
    }

    private void start(Duration tick) throws IOException {
        node = new RaftNode<>(
                new Config(new MemberId(1), MEMBERS, tick, SNAPSHOT_EVERY, SNAPSHOT_EVERY_BYTES, MAX_ENTRIES),
                directory,
                new ReplicatedLines((digest, index) -> onApply.accept(index + ": " + digest)),
                (callback, executor, snapshots) -> transport = new FakeTransport(callback, executor, snapshots));
        node.start();
    }

    private void restart() throws IOException {
        node.close();
        start(NO_TICKS);
    }

    /** Ticks until the node campaigns, and grants member 2's vote. The node's log then has one empty entry. */
    private void lead() throws Exception {
        start(NO_TICKS);
        while (transport.sent.isEmpty()) {
            tick(1);
        }
        term = transport.next(MsgVote, 2).getTerm();
        deliver(from(2, MsgVoteResp));
    }

    /** Leads, and lets member 2 acknowledge the empty entry. */
    private void leadAndReplicate() throws Exception {
        lead();
        deliver(from(2, MsgAppResp).setIndex(1));
        transport.sent.clear();
    }

    /** Commits entries with member 2 alone, until the new leader has taken a snapshot. */
    private void commitUntilCompaction() throws Exception {
        for (int i = 0; i < SNAPSHOT_EVERY; i++) {
            propose("a");
        }
        deliver(from(2, MsgAppResp).setIndex(1 + SNAPSHOT_EVERY));
    }

    private void tick(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            transport.call(callback -> node.tick());
            awaitFlush();
        }
    }

    /** Delivers a message, and waits until the node has reacted to it. */
    private void deliver(Message.Builder message) throws Exception {
        transport.deliver(message);
        awaitFlush();
    }

    /** The first call runs after the waiting events, and the second after the flush that they schedule. */
    private void awaitFlush() throws Exception {
        transport.call(callback -> {});
        transport.call(callback -> {});
    }

    private List<MessageType> typesSentWhileRetriesAreDue(long to) throws Exception {
        transport.sent.clear();
        for (int i = 0; i < 3; i++) {
            deliver(from(2, MsgHeartbeatResp));
            tick(Raft.RETRY_TICKS);
        }
        return transport.sent.stream()
                .filter(message -> message.getTo() == to)
                .map(Message::getType)
                .toList();
    }

    /** Returns the appends to a member, and forgets all messages. */
    private List<Message> takeAppends(long to) {
        List<Message> messages = new ArrayList<>();
        transport.sent.drainTo(messages);
        messages.removeIf(message -> message.getType() != MsgApp || message.getTo() != to);
        return messages;
    }

    private Message probe(long previousIndex) {
        return append(previousIndex, term).setFrom(1).setTo(2).setCommit(1).build();
    }

    private CompletableFuture<Integer> propose(String command) {
        return node.propose(ByteString.copyFromUtf8(command));
    }

    private static Throwable failureOf(CompletableFuture<?> future) {
        return assertThat(future)
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .havingCause()
                .actual();
    }

    private static NotAppendedException rejectionOf(CompletableFuture<?> proposal) {
        return (NotAppendedException) failureOf(proposal);
    }

    @SuppressWarnings("unchecked")
    private static <T extends Throwable> void throwUnchecked(Throwable exception) throws T {
        throw (T) exception;
    }

    private Message.Builder from(long sender, MessageType type) {
        return Message.newBuilder().setType(type).setFrom(sender).setTo(1).setTerm(term);
    }

    private Message.Builder append(long previousIndex, long previousTerm, String... commands) {
        Message.Builder append = from(2, MsgApp).setIndex(previousIndex).setLogTerm(previousTerm);
        for (String command : commands) {
            append.addEntries(Entry.newBuilder()
                    .setTerm(term)
                    .setIndex(previousIndex + append.getEntriesCount() + 1)
                    .setData(ByteString.copyFromUtf8(command)));
        }
        return append;
    }

    private Message.Builder snapshot(long index) {
        Message.Builder snapshot = from(2, MsgSnap);
        snapshot.getSnapshotBuilder().getMetadataBuilder().setTerm(term).setIndex(index);
        return snapshot;
    }

    /** Returns the snapshot file of a leader that has these lines. */
    private byte[] state(String... lines) throws IOException {
        ReplicatedLines state = new ReplicatedLines((digest, index) -> {});
        List.of(lines).forEach(line -> state.apply(0, ByteString.copyFromUtf8(line)));
        SnapshotFiles snapshots = new SnapshotFiles(leaderDirectory);
        snapshots.save(SnapshotMetadata.getDefaultInstance(), state);
        return Files.readAllBytes(snapshots.path(SnapshotMetadata.getDefaultInstance()));
    }
}
