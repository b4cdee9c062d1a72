package dev.rafthttp.admin.tap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.rafthttp.admin.json.MessageJson;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.util.List;
import org.eclipse.jetty.util.Fields;
import org.junit.jupiter.api.Test;

class TapQueueTest {
    private static final int MIB = 1 << 20;
    private static final Message LARGE = Message.newBuilder()
            .setType(MessageType.MsgApp)
            .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[MIB])))
            .build();

    private final MemoryBudget budget = new MemoryBudget(4 * MIB);
    private final TapQueue queue = new TapQueue(TapFilter.of(new Fields()), TapLine.JSON, budget);

    private void add(int messages) {
        for (int i = 0; i < messages; i++) {
            queue.add(RoutedMessage.of(LARGE));
        }
    }

    private List<String> drain() {
        StringBuilder text = new StringBuilder();
        for (byte[] page = queue.next(); page.length > 0; page = queue.next()) {
            assertThat(page.length).isLessThan(2 * TapQueue.PAGE_BYTES);
            text.append(new String(page, UTF_8));
        }
        return text.toString().lines().toList();
    }

    @Test
    void shouldSplitLargeMessageAcrossPages() {
        add(1);

        assertThat(drain()).singleElement().asString().endsWith("\"message\":" + MessageJson.print(LARGE) + "}");
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldDropAndCountMessagesWhenMemoryBudgetIsFull() {
        budget.charge(2 * MIB);

        add(3);

        assertThat(budget.usedBytes()).isBetween(3L * MIB, 4L * MIB);
        assertThat(drain()).hasSize(2).endsWith("{\"missed\":2}");
    }

    @Test
    void shouldChargeForTheEncodersCopyOfUnknownFields() {
        UnknownFieldSet unknown = UnknownFieldSet.newBuilder()
                .mergeLengthDelimitedField(6, ByteString.copyFrom(new byte[MIB]))
                .build();

        queue.add(RoutedMessage.of(Message.newBuilder()
                .addEntries(Entry.newBuilder().setUnknownFields(unknown))
                .build()));

        assertThat(budget.usedBytes()).isBetween(2L * MIB, 2L * MIB + 4096);
        assertThat(drain()).hasSize(1);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void shouldDropQueuedMessagesUnderMemoryPressure() {
        add(3);

        budget.charge(2 * MIB);
        budget.enforce(0);

        assertThat(drain()).hasSize(2).endsWith("{\"missed\":2}");
        assertThat(budget.usedBytes()).isEqualTo(2 * MIB);
    }

    @Test
    void shouldReleaseUnfinishedLineWhenClosed() {
        add(2);
        queue.next();
        assertThat(budget.usedBytes()).isGreaterThan(2 * MIB);

        queue.close();
        add(1);

        assertThat(budget.usedBytes()).isZero();
        assertThat(drain()).isEmpty();
    }
}
