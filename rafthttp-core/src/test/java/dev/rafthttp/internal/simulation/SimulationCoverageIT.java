package dev.rafthttp.internal.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.SnapshotProgress.RetryReason;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the simulation reaches every scenario. {@link SimulationTest} replays a failed seed. */
@Tag("simulation")
class SimulationCoverageIT {
    private static final int SEEDS = 200;

    @AutoClose
    @SuppressWarnings("unused")
    private final AutoCloseable log = Simulation.watchLog(false);

    @Test
    void shouldUpholdGuaranteesInEveryScenario() {
        Set<String> seen = new TreeSet<>();

        LongStream.range(0, SEEDS)
                .forEach(seed -> seen.addAll(Simulation.run(seed).seen().keySet()));

        assertThat(seen)
                .as("covered scenarios")
                .contains(
                        "MsgApp on msgapp",
                        "MsgApp on message",
                        "MsgApp on pipeline",
                        "MsgProp on message",
                        "MsgApp of group 1 on msgapp",
                        "MsgProp of group 1 on msgapp",
                        "MsgHeartbeat of group 1 on message",
                        "groups_unsupported",
                        "backpressure",
                        "batches",
                        "standby",
                        "hanging dial restarted",
                        "repeated request",
                        "request for a previous process",
                        "quiet",
                        "crc32c-optional",
                        "compressed on msgapp",
                        "compressed on message",
                        "compressed on pipeline",
                        "damaged on msgapp",
                        "damaged on message",
                        "damaged on pipeline",
                        "queue_full",
                        "stream_lost",
                        "unreachable",
                        "rejected",
                        "too_large",
                        "closed",
                        "received, proposals_full",
                        "received, backlog_full",
                        "reported backlog_full",
                        "reported too_large",
                        "in doubt on msgapp",
                        "in doubt on message",
                        "in doubt on pipeline",
                        "lost OUTBOUND PUSH",
                        "lost INBOUND ETCD",
                        "renewed OUTBOUND PUSH",
                        "renewed INBOUND ETCD",
                        "snapshot: delivered",
                        "snapshot: beside a stalled peer",
                        "snapshot: not enough space",
                        "snapshot: was removed",
                        "snapshot: single post");
        assertThat(RetryReason.values())
                .allSatisfy(reason -> assertThat(seen).contains("snapshot retried: " + reason.label()));
    }

    @Test
    void shouldReachMemberAtOnceWhenItReturnsFromOutage() {
        LongStream.range(0, 5 * SEEDS).forEach(Simulation::runOutage);
    }

    @Test
    void shouldKeepStreamsAndDetectFailureOverWan() {
        LongStream.range(0, SEEDS / 4).forEach(Simulation::runOverWan);
    }
}
