package dev.rafthttp.sidecarclient;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import org.junit.jupiter.api.Test;

class MessageQueuesTest {
    @Test
    void shouldHoldOneTickOfHeartbeatsByDefault() {
        Message heartbeat = Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(-1)
                .setTo(-2)
                .setTerm(-1)
                .setCommit(-1)
                .setContext(ByteString.copyFrom(new byte[27]))
                .build();
        MessageQueues<Message> queues = new MessageQueues<>(MemoryLimits.DEFAULT.sendQueueBytes());

        int queued = 0;
        while (queues.offer(heartbeat, MessageQueues.weight(heartbeat), true)) {
            queued++;
        }

        assertThat(heartbeat.getSerializedSize()).isEqualTo(75);
        assertThat(queued).isGreaterThanOrEqualTo(100_000);
    }
}
