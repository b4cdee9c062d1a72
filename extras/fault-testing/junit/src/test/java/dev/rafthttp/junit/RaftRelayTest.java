package dev.rafthttp.junit;

import static dev.rafthttp.raftpb.MessageType.MsgAppResp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeatResp;
import static dev.rafthttp.raftpb.MessageType.MsgVote;
import static dev.rafthttp.raftpb.MessageType.MsgVoteResp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.Stubs;
import dev.rafthttp.transport.JettyRaftTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Tests the extension with two transports that send scripted messages instead of running Raft. */
class RaftRelayTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final RaftRelay RELAY = RaftRelay.between("a", "b");
    private static final BlockingQueue<Message> RECEIVED_BY_B = new LinkedBlockingQueue<>();
    private static final JettyRaftTransport A = RELAY.transport("a", new Node(new LinkedBlockingQueue<>()));
    private static final JettyRaftTransport B = RELAY.transport("b", new Node(RECEIVED_BY_B));

    /** Each test uses a new term, so that messages from earlier tests can be ignored. */
    private static long term;

    record Node(BlockingQueue<Message> received) implements RaftCallback {
        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            received.add(envelope.message());
            return ACCEPTED;
        }

        @Override
        public boolean isIdRemoved(MemberId id) {
            return false;
        }

        @Override
        public void reportUnreachable(MemberId id) {}

        @Override
        public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {}

        @Override
        public void reportRemoved(RemovedMemberException cause) {
            throw new AssertionError(cause);
        }
    }

    @BeforeAll
    static void start() {
        RELAY.beforeAll(context(null));
        A.start();
        B.start();
        await().atMost(TIMEOUT).until(() -> isAttached(A) && isAttached(B));
    }

    /** Returns true once the message stream is attached. Until then, messages use the pipeline and may be reordered. */
    private static boolean isAttached(JettyRaftTransport transport) {
        return transport.status().peers().stream()
                .flatMap(peer -> peer.lanes().entrySet().stream())
                .anyMatch(
                        lane -> lane.getKey() == Lane.MESSAGE && lane.getValue().attached());
    }

    @AfterAll
    static void stop() throws Exception {
        A.close();
        B.close();
        RELAY.afterAll(context(null));
    }

    @Test
    void shouldPreserveFlagWhenStartedAndStoppedOnInterruptedThread() throws Exception {
        RaftRelay relay = RaftRelay.between("c");
        Thread.currentThread().interrupt();
        try {
            relay.beforeAll(context(null));
            relay.afterAll(context(null));
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    /** Returns the context of a finished test. A null failure means that the test passed. */
    private static ExtensionContext context(@Nullable Throwable failure) {
        return Stubs.of(ExtensionContext.class, (method, args) -> {
            assertThat(method).isEqualTo("getExecutionException");
            return Optional.ofNullable(failure);
        });
    }

    /**
     * Resends messages periodically until closed, as Raft would. Messages can be lost when a stream is replaced, which
     * often happens to the first stream on a busy machine.
     */
    private static final class PeriodicSender implements AutoCloseable {
        private static final Duration INTERVAL = Duration.ofMillis(100);

        private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

        void send(JettyRaftTransport sender, String from, String to, MessageType... types) {
            List<Message> messages = Stream.of(types)
                    .map(type -> Message.newBuilder()
                            .setType(type)
                            .setFrom(RELAY.id(from).value())
                            .setTo(RELAY.id(to).value())
                            .setTerm(term)
                            .build())
                    .toList();
            timer.scheduleWithFixedDelay(
                    () -> sendIfOpen(sender, messages), 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }

        private synchronized void sendIfOpen(JettyRaftTransport sender, List<Message> messages) {
            if (!timer.isShutdown()) {
                messages.forEach(sender::send);
            }
        }

        /** Stops sending. Synchronized so that no message is sent after this method returns. */
        @Override
        public synchronized void close() {
            timer.shutdown();
        }
    }

    /** Returns the type of the next message that b receives in the current term. */
    private static MessageType nextAtB() throws InterruptedException {
        while (true) {
            Message next = Objects.requireNonNull(
                    RECEIVED_BY_B.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "timed out waiting for a message");
            if (next.getTerm() == term) {
                return next.getType();
            }
        }
    }

    private static void awaitAtB(MessageType type) throws InterruptedException {
        while (nextAtB() != type) {
            // Skip retransmitted messages of other types.
        }
    }

    @Test
    void shouldApplyAllFaultsUntilHealed() throws InterruptedException {
        term++;
        RELAY.make(Fault.drop(MsgHeartbeatResp).from("a").to("b"));
        RELAY.make(Fault.drop(MsgVoteResp).from("a"), Fault.drop().from("b"));
        try (PeriodicSender messages = new PeriodicSender()) {
            messages.send(A, "a", "b", MsgHeartbeatResp, MsgVoteResp, MsgAppResp);
            assertThat(nextAtB()).isEqualTo(MsgAppResp);

            RELAY.heal();
            awaitAtB(MsgHeartbeatResp);
        }
    }

    @Test
    @ExpectedErrors("single-vote violated")
    void shouldFailOnlyCurrentTestWhenMemberVotesTwice() throws InterruptedException {
        term++;
        try (PeriodicSender votes = new PeriodicSender()) {
            votes.send(A, "a", "b", MsgVote, MsgVoteResp);
            await().atMost(TIMEOUT).until(() -> RELAY.safety().count() > 0);
            awaitAtB(MsgVote);
            awaitAtB(MsgVoteResp);
        }

        assertThatThrownBy(() -> RELAY.afterEach(context(null)))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("Raft safety violations (1):\nsingle-vote")
                .hasMessageContaining("Reproduce the faults with -Drafthttp.seed=1")
                .hasMessageFindingMatch("(?s)Recent messages:.* MsgVoteResp +term " + term);
        RELAY.afterEach(context(null));
    }

    @Test
    void shouldReportWithoutFailingWhenNoMessageWasObserved() {
        List<Object> published = new ArrayList<>();
        ExtensionContext context = Stubs.of(ExtensionContext.class, (method, args) -> {
            if (method.equals("publishReportEntry")) {
                published.add(args[args.length - 1]);
            }
            return Optional.empty();
        });
        RaftRelay relay = RaftRelay.between("a", "b");
        relay.beforeAll(context);
        try {
            relay.afterEach(context);
        } finally {
            relay.afterAll(context);
        }

        assertThat(published).singleElement().asString().contains("not checked: no message was observed");
    }

    @Test
    @ExpectedErrors("single-vote violated")
    void shouldPassWhenViolatedPropertyIsIgnored() {
        RaftRelay relay = RaftRelay.between("a", "b");
        relay.beforeAll(context(null));
        try {
            relay.ignoreProperty(SafetyProperty.SINGLE_VOTE);
            for (MessageType type : List.of(MsgVote, MsgVoteResp)) {
                Message vote = Message.newBuilder()
                        .setType(type)
                        .setFrom(1)
                        .setTo(2)
                        .setTerm(1)
                        .build();
                relay.testing().safety().observe(RoutedMessage.of(vote));
            }

            assertThat(relay.safety().count()).isOne();
            relay.afterEach(context(null));
        } finally {
            relay.afterAll(context(null));
        }
    }

    @Test
    void shouldReportLeaderAndRecentMessages() throws InterruptedException {
        term++;
        try (PeriodicSender heartbeats = new PeriodicSender()) {
            heartbeats.send(A, "a", "b", MsgHeartbeat);
            assertThat(RELAY.leader()).isEqualTo("a");
            assertThat(RELAY.awaitMessage(MsgHeartbeat).getTerm()).isEqualTo(term);
            awaitAtB(MsgHeartbeat);
        }

        term++;
        try (PeriodicSender heartbeats = new PeriodicSender()) {
            heartbeats.send(B, "b", "a", MsgHeartbeat);
            assertThat(RELAY.leaderOtherThan("a")).isEqualTo("b");
        }
        Exception failure = new IllegalStateException("the test failed");
        RELAY.afterEach(context(failure));
        assertThat(failure.getSuppressed()).singleElement().asString().contains("-Drafthttp.seed=1", "MsgHeartbeat");
    }

    @Test
    void shouldAssignDistinctUrlsToEachMember() {
        assertThat(RELAY.etcdOptions())
                .contains("--initial-cluster=a=" + RELAY.frontend("a") + ",b=" + RELAY.frontend("b"));
        assertThat(RELAY.frontend("a"))
                .isNotIn(
                        RELAY.target("a"),
                        RELAY.client("a"),
                        RELAY.frontend("b"),
                        RELAY.target("b"),
                        RELAY.client("b"));
        assertThatThrownBy(() -> RELAY.frontend("c")).hasMessage("unknown member c; known members: [a, b]");
        assertThatThrownBy(() -> RELAY.isolate("x")).hasMessageContaining("unknown member x");
    }

    @Test
    void shouldConvertFaultToRule() {
        Fault fault = Fault.delay(Duration.ofSeconds(2), MessageType.MsgApp)
                .from("a")
                .to("b")
                .withProbability(0.5)
                .atMost(3);

        assertThat(fault.toRule(RELAY::id))
                .extracting(
                        FaultRule::action,
                        FaultRule::types,
                        FaultRule::delay,
                        FaultRule::from,
                        FaultRule::to,
                        FaultRule::probability,
                        FaultRule::limit)
                .containsExactly(
                        FaultAction.DELAY,
                        Set.of("MsgApp"),
                        Duration.ofSeconds(2),
                        Optional.of(RELAY.id("a")),
                        Optional.of(RELAY.id("b")),
                        0.5,
                        3L);
        assertThatThrownBy(() -> fault.withProbability(2)).hasMessage("invalid probability 2.0: must be from 0 to 1");
    }
}
