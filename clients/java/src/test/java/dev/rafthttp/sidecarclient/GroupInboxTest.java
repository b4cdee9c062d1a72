package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class GroupInboxTest {
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final List<Long> taken = new ArrayList<>();

    /** Holds the message with index 1. */
    private final RaftCallback node = envelope -> {
        taken.add(envelope.message().getIndex());
        return envelope.message().getIndex() == 1 ? held : RaftCallback.TAKEN;
    };

    private final GroupInbox inbox = new GroupInbox(node, Runnable::run, 500_000);

    private void take(long group, MessageType type, long index) {
        Message message = Message.newBuilder()
                .setType(type)
                .setIndex(index)
                .setContext(ByteString.copyFrom(new byte[100_000]))
                .build();
        inbox.take(new Envelope(new MemberId(1), group, message));
    }

    @Test
    void shouldHoldOnlyOneSequenceAndDropItsExcessWhenRaftAppliesBackpressure() {
        for (int index = 1; index <= 5; index++) {
            take(7, MessageType.MsgApp, index);
        }
        take(7, MessageType.MsgHeartbeat, 6);
        take(8, MessageType.MsgApp, 7);
        assertThat(taken).containsExactly(1L, 6L, 7L);

        held.complete(null);
        take(7, MessageType.MsgApp, 8);

        assertThat(taken).containsExactly(1L, 6L, 7L, 2L, 3L, 8L);
    }
}
