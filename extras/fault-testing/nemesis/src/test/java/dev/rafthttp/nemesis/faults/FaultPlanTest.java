package dev.rafthttp.nemesis.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FaultPlanTest {
    private static FaultPlan parse(String json) {
        JsonObject object = JsonParser.parseString(json).getAsJsonObject();
        return FaultPlan.parse(object, name -> name.equals("anna") ? new MemberId(0xa) : MemberId.parse(name));
    }

    @Test
    void shouldRejectMemberIdWhenItIsAJsonNumberAboveNine() {
        String rule = "{\"rules\": [{\"action\": \"drop\", \"from\": %s, \"to\": %s}]}";

        assertThat(parse(rule.formatted("9", "\"11\"")).rules().get(0))
                .extracting(FaultRule::from, FaultRule::to)
                .containsExactly(Optional.of(new MemberId(9)), Optional.of(new MemberId(0x11)));
        assertThatThrownBy(() -> parse(rule.formatted("10", "18446744073709551615")))
                .hasMessageContainingAll("rules[0].from 10", "write \"a\"", "write \"ffffffffffffffff\"");
        assertThatThrownBy(() -> parse(rule.formatted("1", "1e1"))).hasMessageContaining("hexadecimal string");
    }

    @Test
    void shouldParseAllFields() {
        FaultPlan plan = parse("""
                {"seed": 7, "rules": [
                    {"from": "anna", "to": "b", "types": ["MsgApp", "MsgHeartbeat"], "lane": "message", \
                    "probability": 0.5,
                     "action": "delay", "delay": "200ms", "jitter": "1s", "limit": 3},
                    {"action": "throttle", "bytesPerSecond": 1000, "types": "MsgApp"}]}
                """);

        assertThat(plan.seed()).isEqualTo(7);
        assertThat(plan.rules())
                .containsExactly(
                        new FaultRule(
                                Optional.of(new MemberId(0xa)),
                                Optional.of(new MemberId(0xb)),
                                Optional.empty(),
                                Set.of("MsgApp", "MsgHeartbeat"),
                                Optional.of(Lane.MESSAGE),
                                0.5,
                                FaultAction.DELAY,
                                Duration.ofMillis(200),
                                Duration.ofSeconds(1),
                                100_000,
                                3,
                                FaultRule.ANY),
                        new FaultRule(
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Set.of("MsgApp"),
                                Optional.empty(),
                                1,
                                FaultAction.THROTTLE,
                                Duration.ofMillis(100),
                                Duration.ZERO,
                                1000,
                                Long.MAX_VALUE,
                                FaultRule.ANY));
    }

    @Test
    void shouldReportAllValidationErrors() {
        assertThatThrownBy(() -> parse("""
                        {"sed": 1, "seed": "x", "rules": [
                            {"action": "lose", "from": "bert", "types": ["MsgNothing"], "probability": 2, "limit": 0},
                            {"action": "delay", "lane": "fast"},
                            {"action": "throttle", "when": "now"},
                            {},
                            3]}
                        """))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "unknown field sed (supported: rules, seed)",
                        "seed",
                        "rules[0].action \"lose\": expected one of drop, delay, duplicate, reorder, cut, throttle",
                        "rules[0].from \"bert\"",
                        "rules[0].types \"MsgNothing\"",
                        "rules[0].probability 2",
                        "rules[0].limit",
                        "rules[1].lane \"fast\"",
                        "unknown field rules[2].when",
                        "missing field rules[3].action",
                        "rules[4] 3");
    }

    @Test
    void shouldRejectPlanWithoutRules() {
        assertThatThrownBy(() -> parse("{}")).hasMessageContaining("expected a list of at most 100 rules");
    }
}
