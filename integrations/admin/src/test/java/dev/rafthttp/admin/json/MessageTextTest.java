package dev.rafthttp.admin.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import org.junit.jupiter.api.Test;

class MessageTextTest {
    private final Message.Builder message =
            Message.newBuilder().setFrom(1).setTo(2).setTerm(3);

    @Test
    void shouldMarkResponseWhenItIsRejection() {
        message.setType(MessageType.MsgVoteResp);

        assertThat(line(message)).endsWith("commit 0");
        assertThat(line(message.setReject(true))).endsWith("commit 0  rejected");
    }

    @Test
    void shouldShowSnapshotIndexWhenMessageIsSnapshot() {
        message.setType(MessageType.MsgSnap);
        message.getSnapshotBuilder().getMetadataBuilder().setIndex(42);

        assertThat(line(message)).contains("term 3  index 42  ");
    }

    private static String line(Message.Builder message) {
        return MessageText.line(RoutedMessage.of(message.build()), 8);
    }
}
