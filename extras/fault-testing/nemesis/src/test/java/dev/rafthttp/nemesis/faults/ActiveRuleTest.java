package dev.rafthttp.nemesis.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ActiveRuleTest {
    private static RoutedMessage proposal(long from, int bytes) {
        return RoutedMessage.of(Message.newBuilder()
                .setType(MessageType.MsgProp)
                .setFrom(from)
                .setTo(2)
                .setContext(ByteString.copyFrom(new byte[bytes]))
                .build());
    }

    @Test
    void shouldShareStateBetweenDirectionsBeyondLimit() {
        FaultPlan plan = FaultPlan.parse(
                JsonParser.parseString("{\"rules\":[{\"action\":\"throttle\",\"bytesPerSecond\":1}]}")
                        .getAsJsonObject(),
                MemberId::parse);
        ActiveRule rule = new ActiveRule(plan.rules().get(0), 1, 0, 100);
        int limit = ActiveRule.MAX_DIRECTIONS / 100;
        long hour = Duration.ofHours(1).toNanos();
        for (long from = 1; from <= limit; from++) {
            rule.throttleNanos(proposal(from, 0));
        }

        assertThat(rule.throttleNanos(proposal(limit + 1L, 10_000))).isGreaterThan(hour);
        assertThat(rule.throttleNanos(proposal(limit + 2L, 0))).isGreaterThan(hour);
        assertThat(rule.throttleNanos(proposal(1, 0))).isLessThan(hour);
    }
}
