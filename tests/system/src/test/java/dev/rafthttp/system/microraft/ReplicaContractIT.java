package dev.rafthttp.system.microraft;

import static io.microraft.MembershipChangeMode.ADD_LEARNER;
import static io.microraft.MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER;
import static io.microraft.MembershipChangeMode.REMOVE_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.spi.ILoggingEvent;
import com.google.protobuf.ByteString;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.lifecycle.RaftNodeLifecycleAware;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftNodeReportListener;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** The behavior of a replica, and the procedures of docs/guides/microraft.md. */
@ParameterizedClass
@EnumSource(ReplicaFixture.Setup.class)
class ReplicaContractIT extends ReplicaFixture {
    private static final String LARGEST = "x".repeat(MAX_MESSAGE_BYTES - 256);

    ReplicaContractIT(Setup setup) {
        super(setup);
    }

    @Test
    void shouldFailOnlyOneOperationWhenItCannotBeReplicated() {
        codec = new CheckingCodec(text -> {
            if (text.equals("unreadable")) {
                throw new IllegalStateException("no such class");
            }
        });
        startFounders();
        RaftNode leader = member(1).node();
        int term = leader.getTerm().getTerm();

        assertThatThrownBy(leader.replicate(LARGEST + "x")::join)
                .cause()
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("65281 bytes", "limit of 65536 bytes");
        assertThatThrownBy(leader.replicate(42)::join)
                .cause()
                .isInstanceOf(IllegalArgumentException.class)
                .hasRootCauseMessage("operation must be a String, not java.lang.Integer");
        assertThatThrownBy(leader.replicate("unreadable")::join)
                .cause()
                .isInstanceOf(IllegalArgumentException.class)
                .hasRootCauseMessage("no such class");

        // Each of these fits into a message, but a batch of them does not.
        List<String> accepted = new ArrayList<>(Collections.nCopies(5, LARGEST));
        accepted.addAll(Collections.nCopies(900, "y"));
        accepted.add("cut \ud83d");
        accepted.stream().map(leader::replicate).toList().forEach(CompletableFuture::join);
        List.of(1, 2, 3).forEach(id -> awaitApplied(id, accepted));
        assertThat(leader.getTerm().getTerm()).isEqualTo(term);
    }

    @Test
    void shouldAddLearnerAndPromoteItWhenLogIsLong() {
        startFounders();
        List<String> log = Collections.nCopies(2000, "x");
        log.stream().map(member(1).node()::replicate).toList().forEach(CompletableFuture::join);

        add(4);

        awaitApplied(4, log);
        assertThat(member(1).node().getCommittedMembers().getVotingMembers()).contains(endpoint(4));
    }

    @Test
    @ExpectedErrors({"is terminating after a fatal failure", "rejected member", "removed from the cluster"})
    void shouldStopAndReplaceMemberWhenItsDiskIsLost() {
        startFounders();
        write("before");
        awaitApplied(3, List.of("before"));
        write("");
        stop(3);
        loseDisk(3);

        start(3);
        eventually().untilAsserted(() -> assertThat(get(3, "/v1/status").body()).contains("its log was lost"));
        assertThat(member(3).node().getStatus()).isEqualTo(RaftNodeStatus.TERMINATED);
        stop(3);
        assertThatThrownBy(() -> start(3)).hasMessageContaining("its log was lost");

        remove(3);
        add(4);

        stop(2);
        write("after");
        awaitApplied(4, List.of("before", "after"));
    }

    @Test
    @ExpectedErrors({"rejected member", "removed from the cluster"})
    void shouldStopRemovedLeaderAlsoWhenItStartsAgain() {
        startFounders();
        add(4);

        member(1).transfer().get().join();
        assertThat(leader()).isNotEqualTo(1);
        remove(1);
        awaitStoppedAsRemoved(1);
        stop(1);
        failures.clear();
        // With its log, the member might find its own removal there, and terminate without contacting anyone.
        loseDisk(1);
        start(1);

        awaitStoppedAsRemoved(1);
        write("after");
        awaitApplied(4, List.of("after"));
    }

    @Test
    @ExpectedErrors({"rejected member", "removed from the cluster"})
    void shouldMoveReplicaAndDeleteItsData() throws IOException {
        startFounders();
        write("before");

        add(4);
        change(3, REMOVE_MEMBER);
        MicroRaftGroups source = member(3).groups();
        if (source == null) {
            stop(3);
        } else {
            source.remove(GROUP).join();
        }
        store(3).delete(source == null ? 0 : GROUP);

        assertThat(store(3).groups()).isEmpty();
        stop(2);
        write("after");
        awaitApplied(4, List.of("before", "after"));
    }

    @Test
    void shouldRestoreSnapshotLogAndMembershipWhenAllMembersRestart() {
        config = config().setCommitCountToTakeSnapshot(10).build();
        startFounders();
        add(4);
        List<String> operations =
                IntStream.range(0, 15).mapToObj(i -> "operation " + i).toList();
        operations.forEach(this::write);
        List.of(1, 2, 3, 4).forEach(id -> awaitApplied(id, operations));
        List.of(1, 2, 3, 4).forEach(this::stop);

        // These are a quorum only if they know that member 4 votes, and where it is.
        List.of(1, 2, 4).forEach(this::start);
        onOtherHostsOfGroups(4, groups -> groups.addPeer(endpoint(4)));

        List.of(1, 2, 4).forEach(id -> awaitApplied(id, operations));
        assertThat(member(1).node().getEffectiveMembers().getVotingMembers()).hasSize(4);
    }

    @Test
    void shouldChooseOtherMemberWhenTransferIsRepeated() {
        startFounders();
        List<Integer> successors = new ArrayList<>();

        for (int round = 0; round < 2; round++) {
            lead(1);
            eventually()
                    .until(() -> Set.copyOf(member(1)
                                            .node()
                                            .getReport()
                                            .join()
                                            .getResult()
                                            .getLog()
                                            .getFollowerMatchIndices()
                                            .values())
                                    .size()
                            == 1);
            member(1).transfer().get().join();
            successors.add(leader());
        }

        assertThat(successors).containsExactlyInAnyOrder(2, 3);
    }

    @Test
    void shouldWarnWithStackWhenReplicaBlocks() {
        startFounders();
        config = config().setLeaderHeartbeatTimeoutSecs(2).build();
        Semaphore released = new Semaphore(0);

        try (LogLines log = LogLines.named("dev.rafthttp.microraft.NodeExecutor")) {
            Member blocked = start(4);
            blocked.journal().beforeOperation = released::acquireUninterruptibly;
            onOtherHostsOfGroups(4, groups -> groups.addPeer(endpoint(4)));
            change(4, ADD_LEARNER);
            eventually().until(() -> released.hasQueuedThreads() && !log.all().isEmpty());

            ILoggingEvent warning = log.all().get(0);
            assertThat(warning.getFormattedMessage())
                    .startsWith(blocked.groups() == null ? "member 4 has blocked" : "replica 4 of group 7 has blocked");
            assertThat(warning.getThrowableProxy().getStackTraceElementProxyArray())
                    .anyMatch(frame -> frame.toString().contains("Journal.runOperation"));
        } finally {
            released.release(1000);
        }
    }

    @Test
    void shouldForwardLifecycleCallsWhenListenerIsLifecycleAware() {
        LifecycleListener recording = new LifecycleListener();
        listener = recording;

        start(1);
        stop(1);

        assertThat(recording.calls).containsExactly("start", "terminate");
    }

    @Test
    void shouldCallCodecWithLoaderOfBuilderOnEveryThread() throws IOException {
        Set<Optional<ClassLoader>> seen = ConcurrentHashMap.newKeySet();
        codec = new CheckingCodec(
                text -> seen.add(Optional.ofNullable(Thread.currentThread().getContextClassLoader())));
        config = config().setCommitCountToTakeSnapshot(10).build();
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader application = new URLClassLoader(new URL[0], before)) {
            Thread.currentThread().setContextClassLoader(application);
            try {
                startFounders();
                start(4);
            } finally {
                Thread.currentThread().setContextClassLoader(before);
            }
            // The largest operation is too large for a message when it is a chunk, so it is uploaded.
            List<String> operations = new ArrayList<>(List.of(LARGEST));
            operations.addAll(Collections.nCopies(15, "small"));
            operations.forEach(this::write);
            onOtherHostsOfGroups(4, groups -> groups.addPeer(endpoint(4)));
            change(4, ADD_LEARNER);
            awaitApplied(4, operations);

            assertThat(seen).containsExactly(Optional.of(application));
            assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
        }
    }

    private void add(int id) {
        Member added = start(id);
        onOtherHostsOfGroups(id, groups -> groups.addPeer(endpoint(id)));
        change(id, ADD_LEARNER);
        eventually().until(added.caughtUp()::getAsBoolean);
        change(id, ADD_OR_PROMOTE_TO_FOLLOWER);
    }

    private void remove(int id) {
        change(id, REMOVE_MEMBER);
        onOtherHostsOfGroups(id, groups -> groups.removePeer(endpoint(id).id()));
    }

    private void awaitStoppedAsRemoved(int id) {
        eventually().until(() -> member(id).node().getStatus() == RaftNodeStatus.TERMINATED && !failures.isEmpty());
        assertThat(failures).hasOnlyElementsOfType(RemovedMemberException.class);
    }

    /** The string codec, with a hook in each method. Only decoding passes its text to the hook. */
    record CheckingCodec(Consumer<String> check) implements OperationCodec {
        @Override
        public ByteString write(Object operation) {
            check.accept("");
            return OperationCodec.strings().write(operation);
        }

        @Override
        public Object read(ByteString operation) throws IOException {
            check.accept(operation.toStringUtf8());
            return OperationCodec.strings().read(operation);
        }

        @Override
        public ByteString writeChunk(Object chunk) {
            return write(chunk);
        }

        @Override
        public Object readChunk(ByteString chunk) throws IOException {
            return read(chunk);
        }
    }

    private static final class LifecycleListener implements RaftNodeReportListener, RaftNodeLifecycleAware {
        private final List<String> calls = new CopyOnWriteArrayList<>();

        @Override
        public void accept(RaftNodeReport report) {}

        @Override
        public void onRaftNodeStart() {
            calls.add("start");
        }

        @Override
        public void onRaftNodeTerminate() {
            calls.add("terminate");
        }
    }
}
