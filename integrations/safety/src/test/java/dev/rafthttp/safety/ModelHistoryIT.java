package dev.rafthttp.safety;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Seed;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The checker sees random histories of a small Raft: of a correct one, and of ones with an error. */
class ModelHistoryIT {
    private static final long SEED = Seed.or(20261224);
    private static final int HISTORIES = 10;
    private static final long MESSAGES = 100_000;

    private static List<SafetyViolation> check(long seed, Mutation mutation, long messages) {
        List<SafetyViolation> violations = new ArrayList<>();
        SafetyChecker checker = new SafetyChecker(SafetyChecker.DEFAULT_ENTRIES, true, violations::add);
        new RaftModel(seed, mutation, checker::saw).run(messages);
        assertThat(checker.report().messages()).isPositive();
        if (mutation == Mutation.NONE) {
            assertThat(checker.report().messages()).isEqualTo(messages);
        }
        return violations;
    }

    @Test
    void shouldFindNothingWhenMembersFollowRaft() {
        for (long seed = SEED; seed < SEED + HISTORIES; seed++) {
            assertThat(check(seed, Mutation.NONE, MESSAGES))
                    .as(Seed.howToRepeat(seed))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void shouldFindTheViolationWhenMembersMakeAnError(Mutation mutation) {
        assertThat(check(SEED, mutation, MESSAGES))
                .as(Seed.howToRepeat(SEED))
                .extracting(SafetyViolation::property)
                .contains(mutation.violated());
    }
}
