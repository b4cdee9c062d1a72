package dev.rafthttp.junit;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.faults.FaultRule;
import java.util.List;
import org.junit.jupiter.api.Test;

class FaultTest {
    @Test
    void shouldCreateRuleOfItsAction() {
        assertThat(List.of(Fault.duplicate(MsgApp), Fault.reorder(MsgApp), Fault.cut(MsgApp), Fault.throttle(4096)))
                .map(fault -> fault.toRule(MemberId::parse))
                .containsExactly(
                        FaultRule.of(FaultAction.DUPLICATE, MsgApp),
                        FaultRule.of(FaultAction.REORDER, MsgApp),
                        FaultRule.of(FaultAction.CUT, MsgApp),
                        FaultRule.of(FaultAction.THROTTLE).withBytesPerSecond(4096));
    }

    @Test
    void shouldDescribeActionTypesAndLink() {
        assertThat(Fault.cut(MsgApp).from("a").to("b")).hasToString("cut [MsgApp] from a to b");
    }
}
