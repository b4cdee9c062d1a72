package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.microraft.proto.MessageContext;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SequenceNumbersTest {
    private final SequenceNumbers numbers = new SequenceNumbers();
    private long term = 1;
    private long follower = 2;

    @Test
    void shouldRestoreFlowControlNumberOnce() throws IOException {
        Message append = append(10, 0, 7);

        assertThat(append.getContext()).isEmpty();
        assertThat(received(accepted(append))).isEqualTo(context(0, 7));
        assertThat(received(accepted(append))).isEqualTo(context(0, 0));
    }

    @Test
    void shouldRestoreNumberInRejectionAndPartialAcceptance() throws IOException {
        assertThat(received(rejected(append(10, 0, 7)))).isEqualTo(context(0, 7));
        assertThat(received(accepted(append(10, 0, 8)).setIndex(11))).isEqualTo(context(0, 8));
    }

    @Test
    void shouldNotRestoreNumberInResponseToEarlierAppend() throws IOException {
        Message first = append(10, 0, 7);
        received(accepted(first));
        Message second = append(12, 0, 8);

        assertThat(received(accepted(first))).isEqualTo(context(0, 0));
        assertThat(received(rejected(first))).isEqualTo(context(0, 0));
        assertThat(received(accepted(second))).isEqualTo(context(0, 8));
    }

    @Test
    void shouldNotRestoreNumberInResponseToHeartbeat() throws IOException {
        Message heartbeat =
                numbers.omitFrom(request(MessageType.MsgHeartbeat, 10, 0, 0).build());
        Message append = append(10, 0, 7);

        assertThat(received(accepted(heartbeat)).getFlowControlSequenceNumber()).isNotEqualTo(7);
        assertThat(received(rejected(heartbeat)).getFlowControlSequenceNumber()).isNotEqualTo(7);
        assertThat(received(accepted(append))).isEqualTo(context(0, 7));
    }

    @Test
    void shouldSendNumberWithRetryWhenResponseIsLostOrLate() throws IOException {
        Message first = append(10, 0, 7);
        Message second = append(10, 0, 8);
        Message third = append(10, 0, 9);

        assertThat(received(accepted(first))).isEqualTo(context(0, 0));
        assertThat(received(accepted(second))).isEqualTo(context(0, 8));
        assertThat(received(accepted(third))).isEqualTo(context(0, 9));
        assertThat(append(12, 0, 10).getContext()).isEmpty();
    }

    @Test
    void shouldSendQueryNumberUntilThatFollowerAcknowledgesIt() throws IOException {
        assertThat(append(10, 1, 7).getContext()).isNotEmpty();
        assertThat(received(accepted(append(10, 1, 8)))).isEqualTo(context(1, 8));

        Message steady = append(12, 1, 9);
        assertThat(steady.getContext()).isEmpty();
        assertThat(received(accepted(steady))).isEqualTo(context(0, 9));
        assertThat(received(accepted(append(14, 2, 10)))).isEqualTo(context(2, 10));

        follower = 3;
        assertThat(append(10, 1, 7).getContext()).isNotEmpty();
    }

    @Test
    void shouldNotAcknowledgeQueryThatBeganAfterAppendWasSent() throws IOException {
        Message earlier = append(10, 0, 7);
        numbers.omitFrom(request(MessageType.MsgHeartbeat, 10, 1, 8).build());

        assertThat(received(accepted(earlier)).getQuerySequenceNumber()).isZero();
    }

    @Test
    void shouldForgetEarlierTerm() throws IOException {
        Message query = append(10, 5, 7);
        received(accepted(query));
        Message old = append(12, 5, 8);

        term++;
        Message current = append(12, 0, 1);

        assertThat(received(accepted(old))).isEqualTo(context(0, 0));
        assertThat(received(accepted(query))).isEqualTo(context(5, 7));
        assertThat(received(accepted(current))).isEqualTo(context(0, 1));
        assertThat(append(14, 1, 2).getContext()).isNotEmpty();
    }

    /** Returns an append of two entries, as it is sent. */
    private Message append(long previousIndex, long query, long flowControl) throws IOException {
        return numbers.omitFrom(request(MessageType.MsgApp, previousIndex, query, flowControl)
                .addEntries(Entry.newBuilder().setIndex(previousIndex + 1))
                .addEntries(Entry.newBuilder().setIndex(previousIndex + 2))
                .build());
    }

    private Message.Builder request(MessageType type, long previousIndex, long query, long flowControl) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(1)
                .setTo(follower)
                .setTerm(term)
                .setIndex(previousIndex)
                .setContext(context(query, flowControl).toByteString());
    }

    private static Message.Builder accepted(Message request) {
        return response(request).setIndex(request.getIndex() + request.getEntriesCount());
    }

    private static Message.Builder rejected(Message request) {
        return response(request).setReject(true).setRejectHint(request.getIndex() + 1);
    }

    private static Message.Builder response(Message request) {
        return Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setFrom(request.getTo())
                .setTo(request.getFrom())
                .setTerm(request.getTerm())
                .setContext(request.getContext());
    }

    /** Returns the numbers that the leader sees in a response. */
    private MessageContext received(Message.Builder response) throws IOException {
        ByteString context = numbers.restoreIn(response.build()).getContext();
        return MessageContext.parseFrom(context);
    }

    private static MessageContext context(long query, long flowControl) {
        return MessageContext.newBuilder()
                .setQuerySequenceNumber(query)
                .setFlowControlSequenceNumber(flowControl)
                .build();
    }
}
