package dev.rafthttp.nemesis.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.nemesis.TestChain;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FaultInjectorTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final FaultInjector faults = new FaultInjector();
    private final RecordingPath path = new RecordingPath();

    /** Records each call as a string, identifying messages by commit index. */
    private static final class RecordingPath {
        private final List<String> events = new CopyOnWriteArrayList<>();

        TestChain of(Message message) {
            return new TestChain(
                    RoutedMessage.of(message),
                    sent -> events.add(sent.getFrom() + ":" + sent.getCommit()),
                    event -> events.add(event + " " + message.getCommit()));
        }
    }

    @AfterEach
    void close() {
        faults.close();
    }

    private void set(String rule) {
        set(1, rule);
    }

    private void set(long seed, String rules) {
        faults.set(FaultPlan.parse(
                JsonParser.parseString("{\"seed\":" + seed + ",\"rules\":[" + rules + "]}")
                        .getAsJsonObject(),
                MemberId::parse));
    }

    private void pass(int first, int last) {
        for (int commit = first; commit <= last; commit++) {
            assertThat(faults.intercept(path.of(TestMessages.heartbeat(commit))))
                    .isNotNull();
        }
    }

    @Test
    void shouldForwardAllMessagesWhenNoRulesExist() {
        pass(1, 3);

        assertThat(path.events).containsExactly("1:1", "1:2", "1:3");
    }

    @Test
    void shouldDropOnlyMatchingMessages() {
        set("{\"action\":\"drop\",\"types\":[\"MsgHeartbeat\"],\"from\":\"1\",\"to\":\"2\",\"limit\":2}");
        pass(1, 3);
        Message other = TestMessages.fromPeer(TestMessages.heartbeat(4));
        assertThat(faults.intercept(path.of(other)) == RaftCallback.ACCEPTED).isTrue();
        assertThat(faults.intercept(path.of(TestMessages.app(5))) == RaftCallback.ACCEPTED)
                .isTrue();

        assertThat(path.events).containsExactly("fault 1", "fault 2", "1:3", "2:4", "1:0");
        RuleDocument rule = faults.document().rules().get(0);
        assertThat(rule.matched()).isEqualTo(3);
        assertThat(rule.applied()).isEqualTo(2);
    }

    @Test
    void shouldCloseStreamWhenCutRuleFires() {
        set("{\"action\":\"cut\",\"limit\":1}");
        pass(1, 2);

        assertThat(path.events).containsExactly("fault 1", "cut 1", "1:2");
    }

    @Test
    void shouldSendMessageTwiceWhenDuplicateRuleFires() {
        set("{\"action\":\"duplicate\"}");
        pass(1, 2);

        assertThat(path.events).containsExactly("1:1", "1:1", "1:2", "1:2");
    }

    @Test
    void shouldSwapAdjacentMessagesWhenReordering() {
        set("{\"action\":\"reorder\",\"delay\":\"60m\"}");
        pass(1, 4);

        assertThat(path.events).containsExactly("1:2", "1:1", "1:4", "1:3");
    }

    @Test
    void shouldReleaseReorderedMessageAfterTimeout() {
        set("{\"action\":\"reorder\",\"delay\":\"1ms\"}");
        pass(1, 1);

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(path.events).containsExactly("1:1"));
    }

    @Test
    void shouldLetLaterMessagesOvertakeDelayedMessage() {
        set("{\"action\":\"delay\",\"delay\":\"50ms\",\"limit\":1}");
        pass(1, 3);

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(path.events).contains("1:1"));
        assertThat(path.events).containsSubsequence("1:2", "1:3");
    }

    @Test
    void shouldDropMessagesWhenDelayQueueIsFull() {
        set("{\"action\":\"delay\",\"delay\":\"60m\"}");
        pass(1, DelayedMessages.MAX_MESSAGES + 2);

        assertThat(path.events)
                .containsExactly(
                        "fault_delay_full " + (DelayedMessages.MAX_MESSAGES + 1),
                        "fault_delay_full " + (DelayedMessages.MAX_MESSAGES + 2));
        assertThat(faults.document().rules().get(0).overflowed()).isEqualTo(2);
    }

    @Test
    void shouldApplyBackpressureWhenThrottled() {
        int bytes = TestMessages.heartbeat(1).getSerializedSize();
        set("{\"action\":\"throttle\",\"bytesPerSecond\":" + bytes * 20 + "}");
        CompletionStage<Void> first = faults.intercept(path.of(TestMessages.heartbeat(1)));
        CompletionStage<Void> second = faults.intercept(path.of(TestMessages.heartbeat(2)));

        assertThat(first == RaftCallback.ACCEPTED).isFalse();
        await().atMost(TIMEOUT).until(second.toCompletableFuture()::isDone);
        assertThat(first.toCompletableFuture()).isDone();
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(path.events).containsExactly("1:1", "1:2"));
    }

    private List<String> lost(long seed, boolean withReverseTraffic) {
        set(seed, "{\"action\":\"drop\",\"probability\":0.3,\"from\":\"1\"},{\"action\":\"drop\",\"from\":\"2\"}");
        RecordingPath recorded = new RecordingPath();
        for (int commit = 1; commit <= 1_000; commit++) {
            assertThat(faults.intercept(recorded.of(TestMessages.heartbeat(commit))))
                    .isNotNull();
            if (withReverseTraffic) {
                Message other = TestMessages.fromPeer(TestMessages.heartbeat(0));
                assertThat(faults.intercept(new RecordingPath().of(other))).isNotNull();
            }
        }
        List<String> lost = new ArrayList<>(recorded.events);
        lost.removeIf(event -> !event.startsWith("fault"));
        return lost;
    }

    @Test
    void shouldDropSameMessagesForSameSeed() {
        long seed = Seed.or(4711);
        List<String> once = lost(seed, false);

        assertThat(once).as(Seed.howToRepeat(seed)).hasSizeBetween(200, 400);
        assertThat(lost(seed, true)).isEqualTo(once);
        assertThat(lost(seed + 1, false)).isNotEqualTo(once);
    }

    @Test
    void shouldLimitDelayQueueByDecodedSize() {
        set("{\"action\":\"delay\",\"delay\":\"60m\"}");
        // This message is 200 kB when encoded, but uses more than 6 MB of heap when decoded.
        Message emptyEntries = TestMessages.app(1).toBuilder()
                .addAllEntries(Collections.nCopies(100_000, Entry.getDefaultInstance()))
                .build();

        IntStream.range(0, 30)
                .forEach(any ->
                        assertThat(faults.intercept(path.of(emptyEntries))).isNotNull());

        assertThat(faults.document().rules().get(0).overflowed()).isGreaterThanOrEqualTo(20);
    }
}
