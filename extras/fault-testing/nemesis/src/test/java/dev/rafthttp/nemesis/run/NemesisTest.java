package dev.rafthttp.nemesis.run;

import static dev.rafthttp.nemesis.run.Step.ISOLATED_LEADER;
import static dev.rafthttp.nemesis.run.Step.LAGGING_FOLLOWER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.gson.JsonParser;
import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.run.Verdict.Outcome;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyProperty;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.Undeclared;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class NemesisTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(6);
    private static final MemberId C = MemberId.parse("c");

    @TempDir
    private Path directory;

    private ScriptedCluster cluster;
    private NodeControl control = (action, members) -> cluster.control(action, members);

    @BeforeEach
    void start() {
        cluster = new ScriptedCluster(directory, "a", "b", "c");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldPassCorrectClusterAndLeaveNoFile(long seed) {
        cluster.enableHistory();
        List<Step> all = cluster.nemesis.availableSteps(true);

        Verdict verdict = cluster.nemesis.run(
                NemesisOptions.parse(
                        JsonParser.parseString("{rounds: 1, seed: " + seed + "}")
                                .getAsJsonObject(),
                        all),
                cluster.names,
                Optional.of(control));

        assertThat(verdict.report()).contains("rules evaluated").doesNotContain("suspended", "reconnected", " 0,");
        assertThat(verdict.report()).containsPattern("^passed: \\d+ elections, [1-9]\\d+ commits");
        assertThat(verdict.steps())
                .map(line -> Step.ofLabel(line.substring(0, line.indexOf(':'))))
                .containsExactlyInAnyOrderElementsOf(EnumSet.complementOf(EnumSet.of(Step.LATE_ACKNOWLEDGEMENT)));
        assertThat(verdict.steps().get(0)).startsWith("isolated-leader").doesNotContain("goal not reached");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    @ExpectedErrors("leader-completeness")
    void shouldReportViolationOnceWhenLeaderCommitsAlone() {
        cluster.copiesToCommit = 1;

        assertFails(run(ISOLATED_LEADER), Outcome.VIOLATION, "leader-completeness violated");
        assertThat(cluster.nemesis.finish(cluster.names).outcome()).isEqualTo(Outcome.PASSED);
    }

    @Test
    void shouldBeInconclusiveWhenLeaderAppendsOnlyFirstEntryOfItsTerm() {
        cluster.writesInTerm = term -> false;

        assertFails(
                run(ISOLATED_LEADER),
                Outcome.INCONCLUSIVE,
                "before any fault: leader a (term 1) has appended no new entry");
    }

    @Test
    void shouldBeInconclusiveWhenLaterLeadersRejectWrites() {
        cluster.writesInTerm = term -> term == 1;

        assertFails(run(ISOLATED_LEADER), Outcome.INCONCLUSIVE, "after step 1", "has appended no new entry");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void shouldBeInconclusiveWhenIndexesOfEntriesAreMissingOrWrong(int factor) {
        cluster.alteration = message -> {
            message.getEntriesBuilderList().forEach(entry -> entry.setIndex(factor * entry.getIndex()));
            return message;
        };

        assertFails(run(ISOLATED_LEADER), Outcome.INCONCLUSIVE, "cannot read the entries of leader a");
    }

    @Test
    void shouldBeInconclusiveWhenOnlyFirstEntryOfEachAppendIsReadable() {
        cluster.alteration = message -> {
            message.getEntriesBuilderList().forEach(entry -> entry.setIndex(message.getIndex() + 1));
            return message;
        };

        assertFails(run(LAGGING_FOLLOWER), Outcome.INCONCLUSIVE, "cannot read some of the entries");
    }

    @Test
    void shouldNotBlameTestWhenAllMembersFallSilent() {
        cluster.writesInTerm = term -> false;
        cluster.after(200, () -> cluster.names.values().forEach(cluster::remove));

        assertFails(run(ISOLATED_LEADER), Outcome.NO_RECOVERY, "leader a (term 1) has sent nothing for");
    }

    @Test
    void shouldFailWhenMajorityCannotElectLeader() {
        cluster.votesToWin = 3;

        assertFails(
                run(ISOLATED_LEADER),
                Outcome.NO_RECOVERY,
                "leader a (term 1) is isolated: the majority has elected no leader");
    }

    @Test
    void shouldFailWhenMajorityCannotCommit() {
        cluster.copiesToCommit = 3;

        assertFails(run(ISOLATED_LEADER), Outcome.NO_RECOVERY, "is isolated", "has committed entry 2, but not");
    }

    @Test
    void shouldOnlyMarkOtherStepsWhenClusterStallsDuringThem() {
        cluster.votesToWin = 3;

        Verdict verdict = run(Step.DEPOSED_LEADER, LAGGING_FOLLOWER);

        assertPasses(verdict);
        assertThat(verdict.steps().get(0)).contains("deposed-leader", "[goal not reached: no successor committed]");
        assertThat(verdict.report()).contains("1 goal missed");
        assertThat(verdict.steps().get(1)).contains("lagging-follower").doesNotContain("goal");
    }

    @Test
    void shouldSayThatFollowersRejectAppends() {
        cluster.alteration = message -> message.setReject(message.getType() == MessageType.MsgAppResp);

        assertFails(run(ISOLATED_LEADER), Outcome.NO_RECOVERY, "b rejects the appends of leader a (term 1)");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void shouldFailWhenNodeStopsDuringLastStep(String member) {
        cluster.atStep(2, () -> cluster.setRunning(member, false));

        assertFails(run(ISOLATED_LEADER, LAGGING_FOLLOWER), Outcome.NODE_STOPPED, "node " + member + " stopped");
    }

    @Test
    void shouldPassWhenSessionReconnects() {
        cluster.atStep(1, () -> {
            cluster.setRunning("c", false);
            cluster.after(1_000, () -> cluster.setRunning("c", true));
        });

        assertThat(run(ISOLATED_LEADER).report()).startsWith("passed").contains("c reconnected 1 time");
    }

    @Test
    void shouldExcuseOnlyTheAnnouncedStop() {
        cluster.nemesis.expectStop(C);
        cluster.setRunning("c", false);
        assertThat(run(LAGGING_FOLLOWER).report()).startsWith("passed").contains("c is not running");

        cluster.setRunning("c", true);
        cluster.setRunning("c", false);

        assertFails(run(LAGGING_FOLLOWER), Outcome.NODE_STOPPED, "node c stopped");
    }

    @Test
    void shouldNotDemandFailoverWithoutRunningMajority() {
        cluster.nemesis.expectStop(C);
        cluster.setRunning("c", false);

        Verdict verdict = run(ISOLATED_LEADER);

        assertFails(verdict, Outcome.INCONCLUSIVE, "no step reached its goal");
        assertThat(verdict.report()).contains("[goal not reached: the other running members are no majority]");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldPassWhenMemberIsRemoved(boolean areTransportsTold) {
        assertPasses(run(LAGGING_FOLLOWER));
        if (areTransportsTold) {
            cluster.peers.remove(C);
            cluster.setRunning("c", false);
        }
        cluster.remove("c");

        assertPasses(run(LAGGING_FOLLOWER));
    }

    @Test
    void shouldPassWhenMembersStartOverAfterReset() {
        assertPasses(run(Step.REPEATED_ELECTIONS));

        cluster.safety.reset();
        cluster.startOver();

        assertPasses(run(ISOLATED_LEADER));
    }

    @Test
    @ExpectedErrors("single-vote")
    void shouldReportSecondViolationAfterReset() {
        voteTwice(1_000);
        assertFails(run(ISOLATED_LEADER), Outcome.VIOLATION, "term 1000");

        cluster.safety.reset();
        voteTwice(2_000);

        assertFails(cluster.nemesis.finish(cluster.names), Outcome.VIOLATION, "term 2000");
    }

    @Test
    @ExpectedErrors({"single-vote", "leader-completeness"})
    void shouldFindAnotherViolationBehindManyIgnoredOnes() {
        LongStream.range(1_000, 1_200).forEach(this::voteTwice);
        cluster.nemesis.ignore(SafetyProperty.SINGLE_VOTE);
        assertThat(run(ISOLATED_LEADER).report()).startsWith("passed").contains("ignored: single-vote");

        cluster.copiesToCommit = 1;

        assertFails(run(ISOLATED_LEADER), Outcome.VIOLATION, "leader-completeness violated");
    }

    @Test
    void shouldWriteAnnouncedTraceAndHealWhenInterrupted() {
        cluster.atStep(1, () -> cluster.after(100, Thread.currentThread()::interrupt));

        Verdict verdict = run(ISOLATED_LEADER);

        assertThat(Thread.interrupted()).isTrue();
        assertFails(verdict, Outcome.INCONCLUSIVE, "canceled");
        assertThat(cluster.progress.get(0))
                .contains("seed 7")
                .endsWith(verdict.trace().orElseThrow());
        assertThat(cluster.progress.get(1)).isEqualTo("nemesis: 1. isolated-leader: isolate leader a");
        assertThat(cluster.hasRuleFor(vote(0xa, 1))).isFalse();
        assertThat(Path.of(verdict.trace().orElseThrow())).content().contains("\"fault\":\"drop\"", "\"step\":null");
    }

    @Test
    @ExpectedErrors("violated")
    void shouldFindCandidateThatCountsLateVotes() {
        cluster.countsOldVotes = true;

        assertFinds(Step.LATE_VOTES, "election-quorum");
    }

    @Test
    @ExpectedErrors("violated")
    void shouldFindFollowerThatTruncatesOnRepeatedAppend() {
        cluster.alwaysTruncates = true;

        assertFinds(Step.REPEATED_APPEND, "durable-log");
    }

    @Test
    @ExpectedErrors("violated")
    void shouldFindVoteThatIsNotStored() {
        cluster.onRestart = node -> node.vote = 0;

        assertFinds(Step.RESTARTED_VOTER, "single-vote");
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTARTED_FOLLOWER", "RESTARTED_LEADER", "RESTARTED_CLUSTER"})
    @ExpectedErrors("violated")
    void shouldFindEntriesThatAreNotStored(Step step) {
        cluster.onRestart =
                node -> node.log.subList(node.lastIndex() - 1, node.log.size()).clear();

        assertFinds(step, "durable-log");
    }

    @Test
    void shouldPassWhenEveryVoterReportsAppliedEntries() {
        cluster.enableHistory();
        cluster.applying = Set.of("a", "b", "c");

        assertPasses(run(ISOLATED_LEADER));
    }

    @ParameterizedTest
    @CsvSource({"a, b, c", "b, c, a", "c, a, b"})
    void shouldFailWhenVoterReportsNoAppliedEntry(String silent, String one, String other) {
        cluster.enableHistory();
        cluster.applying = Set.of(one, other);

        assertFails(run(ISOLATED_LEADER), Outcome.NO_RECOVERY, silent + " has entry", "state-machine-progress");

        cluster.nemesis.lostApplied();
        assertFails(run(ISOLATED_LEADER), Outcome.INCONCLUSIVE, "has lost some reports");

        cluster.nemesis.ignore("state-machine-progress");
        assertPasses(run(ISOLATED_LEADER));
    }

    @Test
    void shouldSayThatProgressWasNotCheckedWhenAllMembersStopReporting() {
        cluster.enableHistory();
        cluster.applying = Set.of("a", "b", "c");
        assertThat(run(ISOLATED_LEADER).report()).doesNotContain("was not checked");

        cluster.applying = Set.of();

        assertThat(run(ISOLATED_LEADER).report()).contains("state-machine-progress was not checked");
    }

    @Test
    void shouldBeInconclusiveWhenKillLeavesSessionOpen() {
        cluster.enableHistory();
        control = (action, members) -> assertThat(action).isEqualTo(NodeControl.Action.KILL);

        assertFails(run(Step.RESTARTED_LEADER), Outcome.INCONCLUSIVE, "must also close its client");
    }

    @Test
    void shouldFailWhenRestartedNodeDoesNotConnect() {
        cluster.enableHistory();
        control = (action, members) -> cluster.control(NodeControl.Action.KILL, members);

        assertFails(run(Step.RESTARTED_LEADER), Outcome.NODE_STOPPED, "did not connect within");
    }

    @ParameterizedTest
    @ValueSource(classes = {IllegalStateException.class, IOException.class, Throwable.class})
    void shouldFailWhenStartThrows(Class<? extends Throwable> type) throws ReflectiveOperationException {
        Throwable failure = type.getConstructor(String.class).newInstance("corrupt log");
        cluster.enableHistory();
        cluster.onRestart = node -> Undeclared.raise(failure);

        assertFails(run(Step.RESTARTED_LEADER), Outcome.NODE_STOPPED, "the test failed to start", "corrupt log");
    }

    @Test
    void shouldNotHideCrashBehindRestart() {
        cluster.enableHistory();
        cluster.atStep(1, () -> cluster.setRunning("c", false));

        assertFails(run(Step.RESTARTED_CLUSTER), Outcome.NODE_STOPPED, "node c stopped");
    }

    @Test
    void shouldOfferOnlyStepsThatCanRun() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> run(Step.RESTARTED_LEADER))
                .withMessageContaining("not a relay");

        cluster.enableHistory();

        assertThat(cluster.nemesis.availableSteps(false))
                .contains(Step.REPEATED_APPEND)
                .doesNotContain(Step.RESTARTED_LEADER, Step.LATE_ACKNOWLEDGEMENT);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> run(Step.LATE_ACKNOWLEDGEMENT))
                .withMessageContaining("it needs 5 voters, but the cluster has 3");
    }

    @Test
    void shouldReachGoalAndPassWhenReelectedLeaderIgnoresLateAcknowledgement() {
        startFiveVoters();

        Verdict verdict = run(ISOLATED_LEADER, Step.LATE_ACKNOWLEDGEMENT);

        assertPasses(verdict);
        assertThat(verdict.report()).doesNotContain("missed");
    }

    @Test
    @ExpectedErrors("commit-quorum")
    void shouldReportViolationWhenReelectedLeaderCountsLateAcknowledgement() {
        startFiveVoters();
        cluster.countsOldAcknowledgements = true;

        assertFails(run(ISOLATED_LEADER, Step.LATE_ACKNOWLEDGEMENT), Outcome.VIOLATION, "commit-quorum violated");
    }

    private void startFiveVoters() {
        cluster.close();
        cluster = new ScriptedCluster(directory, "a", "b", "c", "d", "e");
        cluster.enableHistory();
    }

    @Test
    void shouldNotDuplicateProposals() {
        cluster.atStep(1, () -> cluster.after(20, () -> LongStream.range(0, 100).forEach(cluster::propose)));

        assertPasses(run(Step.UNRELIABLE_NETWORK));

        assertThat(cluster.proposals).hasSizeBetween(30, 99).doesNotHaveDuplicates();
    }

    @Test
    void shouldPassWhenOnlyResponsesToHeartbeatsAcknowledgeEntries() {
        cluster.alteration = message ->
                message.getType() == MessageType.MsgAppResp ? message.setType(MessageType.MsgHeartbeatResp) : message;

        assertPasses(run(Step.ISOLATED_LEADER, LAGGING_FOLLOWER));
    }

    @Test
    void shouldApplyEveryStepInEachOfThreeDifferentRoundsByDefault() {
        int size = Step.values().length;
        List<Step> steps = parse("{seed: 1}").steps();

        assertThat(steps).hasSize(3 * size);
        assertThat(List.of(steps.subList(0, size), steps.subList(size, 2 * size), steps.subList(2 * size, 3 * size)))
                .doesNotHaveDuplicates()
                .allSatisfy(round -> assertThat(round).containsExactlyInAnyOrder(Step.values()));
        assertThat(parse("{seed: 1, rounds: 1}").steps()).isEqualTo(steps.subList(0, size));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"{rounds: 0}", "{rounds: 501}", "{rounds: 2, steps: 5}", "{rounds: 2, steps: [split-vote]}"})
    void shouldRejectInvalidRounds(String json) {
        assertThatIllegalArgumentException().isThrownBy(() -> parse(json)).withMessageContaining("invalid rounds");
    }

    @Test
    void shouldParseStepsByName() {
        assertThat(parse("{steps: [lagging-follower, split-vote]}").steps())
                .containsExactly(LAGGING_FOLLOWER, Step.SPLIT_VOTE);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse("{steps: [splitvote]}"))
                .withMessageContainingAll("unknown step splitvote", "split-vote");
        assertThatIllegalArgumentException().isThrownBy(() -> parse("{steps: []}"));
    }

    private static NemesisOptions parse(String json) {
        return NemesisOptions.parse(JsonParser.parseString(json).getAsJsonObject(), List.of(Step.values()));
    }

    private Verdict run(Step... steps) {
        return cluster.nemesis.run(new NemesisOptions(7, List.of(steps), TIMEOUT), cluster.names, Optional.of(control));
    }

    private void voteTwice(long term) {
        cluster.nemesis.startTrace();
        cluster.observe(vote(0xa, term));
        cluster.observe(vote(0xb, term));
    }

    private static Message vote(long candidate, long term) {
        return Message.newBuilder()
                .setType(MessageType.MsgVoteResp)
                .setFrom(C.value())
                .setTo(candidate)
                .setTerm(term)
                .build();
    }

    private void assertFinds(Step step, String property) {
        cluster.enableHistory();
        assertFails(run(step), Outcome.VIOLATION, property + " violated", "1. " + step.label());
    }

    private static void assertPasses(Verdict verdict) {
        assertThat(verdict.outcome()).as(verdict.report()).isEqualTo(Outcome.PASSED);
    }

    private static void assertFails(Verdict verdict, Outcome outcome, String... texts) {
        assertThat(verdict.report()).contains(texts);
        assertThat(verdict.outcome()).isEqualTo(outcome);
        assertThat(Path.of(verdict.trace().orElseThrow())).content().contains("\"message\"");
    }
}
