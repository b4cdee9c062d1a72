package dev.rafthttp.nemesis.trace;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.trace.TraceRecord.Header;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.HistoryChecker;
import dev.rafthttp.safety.SafetyChecker;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiagramTest {
    private static final int CAPACITY = 5_000;

    private final Diagram diagram = new Diagram(CAPACITY);
    private final SafetyChecker checker = new SafetyChecker(100, diagram::highlight);
    private long group;
    private long now;

    private static Message.Builder message(MessageType type, long from, long term) {
        return Message.newBuilder().setType(type).setFrom(from).setTo(3).setTerm(term);
    }

    private static Message.Builder append(long leaderAndTerm, long index) {
        return message(MessageType.MsgApp, leaderAndTerm, leaderAndTerm)
                .setIndex(index - 1)
                .setLogTerm(1)
                .setCommit(index)
                .addEntries(Entry.newBuilder().setIndex(index).setTerm(leaderAndTerm));
    }

    /** In a group, member IDs differ from replica IDs. The checker's clock is read later than the trace's. */
    private void send(Message.Builder draft) {
        Message message = draft.build();
        diagram.add(new Sent(
                now,
                new RoutedMessage(group, message.getFrom() + group, message.getTo() + group, message),
                Optional.empty()));
        checker.saw(group, message, now + 2);
    }

    private void sendUnrelated(int count) {
        for (int i = 0; i < count; i++) {
            now++;
            send(message(MessageType.MsgHeartbeatResp, 2, 1));
        }
    }

    private List<String> proofRows() {
        return Pattern.compile("(?s)<g class='message proof.*?</g>")
                .matcher(diagram.toHtml())
                .results()
                .map(MatchResult::group)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 7})
    void shouldHighlightBothMessagesAndOmitThoseBetweenExceptVotes(long groupId) {
        group = groupId;
        IntStream.rangeClosed(2, 9).forEach(index -> send(append(1, index)));
        sendUnrelated(1_008);
        send(message(MessageType.MsgVoteResp, 3, 2).setTo(2));
        sendUnrelated(2_012);
        send(append(2, 5));
        sendUnrelated(2 * CAPACITY);

        assertThat(proofRows())
                .satisfiesExactly(
                        row -> assertThat(row).contains("term 1, entry 5,"),
                        row -> assertThat(row).contains("term 2, entry 5,"));
        assertThat(diagram.toHtml())
                .containsSubsequence("1000 messages not shown", "granted", "2000 messages not shown")
                .contains("leader of term 1", "did not fit in memory")
                .hasSizeLessThan(50_000);
    }

    @Test
    void shouldShowRestartAndRepeatedMessageBetweenDistantProofs() {
        send(message(MessageType.MsgHeartbeat, 1, 1));
        sendUnrelated(500);
        diagram.add(new TraceRecord.Connected(++now, new MemberId(3), HistoryChecker.Start.RECOVERED));
        sendUnrelated(500);
        diagram.add(
                new TraceRecord.Repeated(++now, RoutedMessage.of(append(1, 77).build())));
        sendUnrelated(500);
        send(message(MessageType.MsgHeartbeat, 2, 1));

        assertThat(diagram.toHtml())
                .containsSubsequence("id='messages'", "proof-1", "3 restarts", "entry 77", "repeated", "proof-2");
    }

    @Test
    void shouldNotHighlightSimilarMessageWhenProofWasEvicted() {
        send(message(MessageType.MsgHeartbeat, 1, 1));
        sendUnrelated(CAPACITY);
        send(message(MessageType.MsgHeartbeat, 1, 1));
        send(message(MessageType.MsgHeartbeat, 2, 1));

        assertThat(proofRows()).singleElement().asString().contains("proof-2");
        assertThat(diagram.toHtml()).contains("Message 1 of the proof is outside");
    }

    @Test
    void shouldHighlightOneMessageWhenItContradictsItself() {
        send(message(MessageType.MsgVote, 1, 1).setIndex(4).setLogTerm(2));

        assertThat(proofRows()).hasSize(1);
        assertThat(diagram.toHtml()).contains("id='proof-1'", "id='proof-2'");
    }

    @Test
    void shouldShowEndOfLastGroupWithoutViolation() {
        assertThat(diagram.toHtml()).contains("no messages to draw");
        sendUnrelated(3);
        group = 7;
        sendUnrelated(200);

        assertThat(diagram.toHtml())
                .contains(
                        "The end of the trace",
                        "200 messages in group 7",
                        "3 messages of other groups",
                        "120 messages not shown");
    }

    @Test
    void shouldEscapeAllText() {
        String hostile = "{}'><script>";
        diagram.add(new Header(Map.of(new MemberId(1), hostile), hostile));
        diagram.add(new StepChange(0, Optional.of(hostile.repeat(100))));
        diagram.add(new Sent(1, RoutedMessage.of(append(1, 2).setTo(0).build()), Optional.of(hostile)));

        assertThat(diagram.toHtml()).contains("&lt;script&gt;").doesNotContain("<script", "{}'");
    }
}
