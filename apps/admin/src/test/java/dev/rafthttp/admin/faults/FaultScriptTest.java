package dev.rafthttp.admin.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FaultScriptTest {
    @TempDir
    private Path folder;

    private FaultScript read(String yaml) throws IOException {
        Path file = Files.writeString(folder.resolve("script.yaml"), yaml);
        return FaultScript.read(file, name -> name.equals("a") ? Optional.of(new MemberId(0x77)) : Optional.empty());
    }

    @Test
    void shouldReadStepsWhoseRulesAreThoseOfTheApi() throws IOException {
        FaultScript script = read("""
                seed: 9
                steps:
                  - at: 0s
                    rules:
                      - {action: drop, from: a, to: 010, types: [MsgApp], probability: 0.5}
                  - at: 1500ms
                end: 3s
                """);

        assertThat(script.end()).contains(Duration.ofSeconds(3));
        assertThat(script.steps())
                .extracting(FaultScript.Step::at)
                .containsExactly(Duration.ZERO, Duration.ofMillis(1500));
        FaultPlan first = script.steps().get(0).plan();
        assertThat(first.seed()).isEqualTo(9);
        assertThat(first.rules()).singleElement().satisfies(rule -> {
            assertThat(rule.from()).contains(new MemberId(0x77));
            // As written, and not as the octal number that YAML sees in it.
            assertThat(rule.to()).contains(new MemberId(0x10));
            assertThat(rule.probability()).isEqualTo(0.5);
        });
        assertThat(script.steps().get(1).plan().rules()).isEmpty();
    }

    @Test
    void shouldNameEveryErrorWhenThereAreSeveral() {
        assertThatThrownBy(() -> read("""
                        steps:
                          - {at: 5s, rules: [{action: lose}]}
                          - {at: soon}
                          - {rules: []}
                          - {at: 5s}
                          - {at: 4s, when: 1}
                        end: 1s
                        start: 0s
                        """))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "rules[0].action \"lose\"",
                        "steps[1].at \"soon\"",
                        "at is missing",
                        ".when is unknown",
                        "at \"4000ms\"",
                        "end \"1000ms\"",
                        "start is unknown");
    }

    @Test
    void shouldNameTheLineWhenItIsNotYaml() {
        assertThatThrownBy(() -> read("steps:\n  - {at")).hasMessageContaining("line 2");
        assertThatThrownBy(() -> read("end: 1s\nend: 2s\n")).hasMessageContaining("line 2: end is there twice");
        assertThatThrownBy(() -> read("nothing")).hasMessageContaining("expected keys and values");
        assertThatThrownBy(() -> read("")).hasMessageContaining("expected keys and values");
    }

    @Test
    void shouldRepeatRulesByAnAliasUnlessAnchorsAreNested() throws IOException {
        assertThat(read("steps: [{at: 0s, rules: &r [{action: drop}]}, {at: 1s, rules: *r}]")
                        .steps())
                .extracting(step -> step.plan().rules().size())
                .containsExactly(1, 1);
        assertThatThrownBy(() -> read("steps: &s [*s]")).hasMessageContaining("line 1: &s is used within");
        assertThatThrownBy(() -> read("a: &a [x]\nb: &b [*a, *a]")).hasMessageContaining("&a is used within");
    }
}
