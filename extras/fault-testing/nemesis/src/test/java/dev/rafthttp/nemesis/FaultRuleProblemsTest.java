package dev.rafthttp.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class FaultRuleProblemsTest extends FaultTestingPair {

    @Test
    void shouldListRulesAsProblemsWhileTheyCanFire() throws Exception {
        aWithFaultTesting();
        String rules = """
                {"rules": [{"action": "drop", "limit": 1},
                           {"action": "delay", "delay": "200ms", "to": "b", "types": ["MsgApp"], "probability": 0.5}]}
                """;
        request("PUT", nodeA.resolve("/v1/faults"), "application/json", rules.getBytes(StandardCharsets.UTF_8));
        assertThat(problems())
                .contains(
                        "Fault rule: drop all messages",
                        "Fault rule: delay MsgApp to bert for 200ms, with probability 0.5");

        send(1, 1);
        sync(sender());

        assertThat(problems()).contains("Fault rule: delay").doesNotContain("Fault rule: drop");
    }
}
