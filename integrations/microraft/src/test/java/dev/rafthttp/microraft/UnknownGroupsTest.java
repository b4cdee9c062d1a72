package dev.rafthttp.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class UnknownGroupsTest {
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final List<Long> handled = new ArrayList<>();
    private final UnknownGroups groups = new UnknownGroups(thread::add, envelope -> handled.add(envelope.group()));

    @Test
    void shouldQueueOneMessageForEachGroupWithinLimitWithoutCallingHandler() {
        offer(1, 3 << 20);
        offer(1, 10);
        offer(2, 3 << 20);
        offer(3, 10);
        assertThat(handled).isEmpty();

        runHandler();
        offer(2, 9 << 20);
        runHandler();

        assertThat(handled).containsExactly(1L, 3L, 2L);
    }

    private void offer(long group, int bytes) {
        Message message = Message.newBuilder()
                .setContext(ByteString.copyFrom(new byte[bytes]))
                .build();
        groups.offer(new Envelope(new MemberId(2), group, message));
    }

    private void runHandler() {
        while (!thread.isEmpty()) {
            thread.remove().run();
        }
    }
}
