package dev.rafthttp.safety;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.raftpb.Message;
import dev.rafthttp.testkit.Seed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the checker on random histories of a Raft model, with and without injected bugs. */
@Tag("simulation")
class ModelHistoryIT {
    private static final long SEED = Seed.or(20261224);
    private static final int HISTORIES = 10;
    private static final long MESSAGES = 100_000;

    private static List<SafetyViolation> check(long seed, Mutation mutation, long messages) {
        List<SafetyViolation> violations = new ArrayList<>();
        SafetyChecker checker = new SafetyChecker(SafetyChecker.DEFAULT_ENTRIES, violations::add);
        new RaftModel(seed, mutation, checker::saw).run(messages);
        assertThat(checker.report().messages()).isPositive();
        if (mutation == Mutation.NONE) {
            assertThat(checker.report().messages()).isEqualTo(messages);
        }
        return violations;
    }

    @Test
    void shouldReportNoViolationsForCorrectRaft() {
        for (long seed = SEED; seed < SEED + HISTORIES; seed++) {
            assertThat(check(seed, Mutation.NONE, MESSAGES))
                    .as(Seed.howToRepeat(seed))
                    .isEmpty();
        }
    }

    /** Simulates an overloaded observer that misses messages or sees them up to an hour late. */
    @ParameterizedTest
    @CsvSource({"0.0, 3600000", "0.5, 0", "0.5, 60000", "0.95, 3600000"})
    void shouldReportNoViolationsWhenObservationsAreLostOrDelayed(double loss, long maxDelayMillis) {
        record Observed(Message message, long timeMillis) {}
        for (long seed = SEED; seed < SEED + HISTORIES; seed++) {
            Random random = new Random(seed);
            List<Observed> history = new ArrayList<>();
            new RaftModel(seed, Mutation.NONE, (message, timeMillis) -> {
                        if (random.nextDouble() >= loss) {
                            history.add(new Observed(message, timeMillis + random.nextLong(maxDelayMillis + 1)));
                        }
                    })
                    .run(MESSAGES);
            history.sort(Comparator.comparingLong(Observed::timeMillis));
            List<SafetyViolation> violations = new ArrayList<>();
            SafetyChecker checker = new SafetyChecker(SafetyChecker.DEFAULT_ENTRIES, violations::add);

            for (Observed observed : history) {
                checker.saw(observed.message(), observed.timeMillis());
                // Also check the message as part of a group. The history limits are much lower for groups, so this
                // exercises eviction.
                checker.saw(7, observed.message(), observed.timeMillis());
            }

            assertThat(violations).as(Seed.howToRepeat(seed)).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void shouldDetectInjectedBug(Mutation mutation) {
        assertThat(check(SEED, mutation, MESSAGES))
                .as(Seed.howToRepeat(SEED))
                .extracting(SafetyViolation::property)
                .contains(mutation.violated());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFindEveryMessageOfCorrectRaftJustified(boolean changesVoters) {
        for (long seed = SEED; seed < SEED + HISTORIES; seed++) {
            HistoryReport report =
                    new RaftModel(seed, Mutation.NONE, (message, time) -> {}).checkHistory(MESSAGES, changesVoters);

            assertThat(report.violations()).as(Seed.howToRepeat(seed)).isEmpty();
            assertThat(report.suspensions()).as(Seed.howToRepeat(seed)).hasSize(changesVoters ? 1 : 0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "TWO_LEADERS, ELECTION_QUORUM",
        "EARLY_COMMIT, COMMIT_QUORUM",
        "LOST_ENTRY, DURABLE_LOG",
        "FORGOTTEN_TERM, DURABLE_TERM"
    })
    void shouldFindInjectedBugInHistory(Mutation mutation, SafetyProperty rule) {
        HistoryReport report = new RaftModel(SEED, mutation, (message, time) -> {}).checkHistory(MESSAGES, false);

        assertThat(report.violations())
                .as(Seed.howToRepeat(SEED))
                .extracting(SafetyViolation::property)
                .contains(rule);
    }
}
