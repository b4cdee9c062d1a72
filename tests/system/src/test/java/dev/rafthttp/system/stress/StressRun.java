package dev.rafthttp.system.stress;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rafthttp.DropReason;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.system.stress.Subject.LiveHeap;
import dev.rafthttp.system.stress.Workload.Shape;
import dev.rafthttp.testkit.Seed;
import dev.rafthttp.transport.fixture.MessageLoad;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Runs one scenario: checks the message size limit, floods the process while members stall, and then lets it recover.
 * The process must keep running, stay within its memory limit, deliver every heartbeat, and release its memory
 * afterwards.
 */
final class StressRun {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long MIB = 1 << 20;

    /**
     * The resident memory allowed in addition to twice the heap size. Covers the JVM itself, compiled code and thread
     * stacks.
     */
    private static final long RESIDENT_ALLOWANCE = 100 * MIB;

    /**
     * How much the live heap may grow during a run. Processing the first messages loads classes and allocates metric
     * series and stream buffers, and that memory is never released.
     */
    private static final long WARM_UP_ALLOWANCE = 6 * MIB;

    private static final long WARM_UP_ALLOWANCE_PER_PEER = MIB / 4;

    /**
     * The process is considered saturated when it reads fewer bytes than this between two polls. Heartbeat traffic
     * alone stays below this threshold.
     */
    private static final long IDLE_BYTES = 128 << 10;

    private static final Duration IDLE_POLL = Duration.ofMillis(200);

    private final Scenario scenario;
    private final Cluster cluster;
    private final Subject subject;
    private final List<String> steps = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private long nextProbeIndex = Member.FIRST_PROBE_INDEX;

    private StressRun(Scenario scenario, Cluster cluster) {
        this.scenario = scenario;
        this.cluster = cluster;
        this.subject = cluster.subject;
    }

    /** @param home the unpacked distribution */
    static void run(Scenario scenario, Path home, Path directory) {
        try (Cluster cluster = new Cluster(scenario, home, directory)) {
            StressRun run = new StressRun(scenario, cluster);
            try {
                run.run();
            } catch (Exception | AssertionError e) {
                AssertionError failure = new AssertionError(run.describeFailure(e), e);
                cluster.unexpectedlyClosedStreams().forEach(stream -> failure.addSuppressed(stream.cause()));
                throw failure;
            }
            System.out.println(run.describe());
        }
    }

    private void run() throws Exception {
        subject.process.awaitHealthy(subject.api);
        int limit = subject.maxMessageBytes();
        step("started with a message size limit of " + limit);
        Workload workload = new Workload(scenario, limit);
        cluster.startMembers(limit);
        await("all streams").until(cluster::isConnected);
        LiveHeap baseline = subject.liveHeap();
        cluster.clearClosedStreams();
        step("connected with " + baseline.bytes() / MIB + " MiB of live heap");

        MessageLoad heartbeats = cluster.heartbeats;
        startHeartbeats();
        try (Flood flood = new Flood(scenario, workload, cluster)) {
            Closeable tap = subject.tap(scenario.tap());
            try (tap) {
                checkSizeLimit(cluster.outbound().get(0), workload);
                checkSizeLimit(cluster.inbound().get(0), workload);

                checkInvariants();
                cluster.beginStalls();
                saturate(flood);
                checkProgress(cluster.links().stream().filter(Link::isHealthy).toList(), workload);
                heartbeats.stop();
                await("heartbeats")
                        .untilAsserted(() -> assertThat(heartbeats.missing())
                                .as("%s", heartbeats)
                                .isZero());
                heartbeats.assertIntactAndInOrder();
            }
            step("ending the stalls");
            flood.stop();
            cluster.endStalls();
            await("the end of the flood").until(flood::isDrained);
        }
        checkProgress(cluster.links(), workload);
        checkMemory(baseline);
        checkInvariants();
    }

    /** Sends a heartbeat or a vote every 100 ms on each link that can carry them, in each group in turn. */
    private void startHeartbeats() {
        Map<Member, List<Link>> senders =
                cluster.links().stream().filter(Link::carriesHeartbeats).collect(Collectors.groupingBy(Link::from));
        AtomicLong rounds = new AtomicLong();
        cluster.heartbeats.every(Duration.ofMillis(100), () -> {
            long round = rounds.incrementAndGet();
            MessageType type = round % 5 == 0 ? MessageType.MsgVote : MessageType.MsgHeartbeat;
            long group = round % (scenario.groups() + 1);
            senders.forEach((from, links) -> from.send(links.stream()
                    .map(link -> cluster.heartbeats.next(from.id, link.to().id, group, type, ByteString.EMPTY))
                    .toList()));
        });
    }

    private void checkSizeLimit(Link link, Workload workload) {
        assertThat(outcome(link, workload, workload.withinLimit())).isEqualTo("delivered");
        assertThat(outcome(link, workload, workload.beyondLimit())).isEqualTo(DropReason.TOO_LARGE.label());
        assertThat(outcome(link, workload, workload.tinyEntries())).isIn("delivered", DropReason.TOO_LARGE.label());
    }

    /** Sends one message on an idle link. Returns "delivered", or the drop reason reported to the sender. */
    private String outcome(Link link, Workload workload, Shape shape) {
        step("sending " + shape + " on " + link);
        long index = nextProbeIndex++;
        link.from().dropReasons.clear();
        link.from().send(List.of(link.address(workload.append(shape), scenario.groups(), index)));
        await("delivery or a drop")
                .until(() ->
                        link.to().hasProbe(index) || !link.from().dropReasons.isEmpty());
        return link.to().hasProbe(index) ? "delivered" : String.join(", ", link.from().dropReasons);
    }

    private void saturate(Flood flood) {
        step("flooding with " + flood);
        flood.start();
        AtomicLong lastBytes = new AtomicLong();
        await("saturation").pollInterval(IDLE_POLL).until(() -> {
            long bytes = subject.readBytes();
            return bytes - lastBytes.getAndSet(bytes) < IDLE_BYTES && flood.isSentOrBlocked();
        });
    }

    /**
     * Verifies that entries are delivered on each link. Resends them as Raft would, because messages may still be
     * dropped after the flood.
     */
    private void checkProgress(List<Link> links, Workload workload) {
        step("sending entries on " + links.size() + " links");
        long firstIndex = nextProbeIndex;
        nextProbeIndex += links.size();
        await("entries").untilAsserted(() -> {
            List<Link> waiting = new ArrayList<>();
            for (int i = 0; i < links.size(); i++) {
                Link link = links.get(i);
                if (!link.to().hasProbe(firstIndex + i)) {
                    waiting.add(link);
                    link.from().send(List.of(link.address(workload.append(workload.small()), 0, firstIndex + i)));
                }
            }
            assertThat(waiting).as("links without progress").isEmpty();
        });
    }

    private void checkMemory(LiveHeap baseline) throws IOException {
        step("checking memory");
        await("the budget")
                .untilAsserted(() -> assertThat(subject.budgetUsedBytes()).isZero());
        long maxLive = baseline.bytes()
                + WARM_UP_ALLOWANCE
                + WARM_UP_ALLOWANCE_PER_PEER * scenario.peers().size();
        await("the live heap")
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> {
                    LiveHeap live = subject.liveHeap();
                    step("live heap: " + live.bytes() / MIB + " MiB");
                    assertThat(live.bytes())
                            .as("live heap%n%s", live.largestClasses())
                            .isLessThanOrEqualTo(maxLive);
                });
        long resident = subject.peakResidentBytes();
        step("peak resident memory: " + resident / MIB + " MiB");
        assertThat(resident)
                .as("peak resident bytes")
                .isLessThanOrEqualTo(2 * scenario.heapBytes() + RESIDENT_ALLOWANCE);
    }

    private ConditionFactory await(String what) {
        // Ignore uncaught exceptions, because they may come from the members of an earlier run.
        return Awaitility.await(what)
                .atMost(TIMEOUT)
                .dontCatchUncaughtExceptions()
                .failFast(this::checkAlive);
    }

    private void checkAlive() {
        assertThat(subject.process.isAlive())
                .withFailMessage("the process has exited")
                .isTrue();
    }

    private void checkInvariants() {
        checkAlive();
        assertThat(cluster.unexpectedlyClosedStreams()).as("closed streams").isEmpty();
    }

    private void step(String description) {
        steps.add("%6d ms  %s".formatted((System.nanoTime() - startNanos) / 1_000_000, description));
    }

    private String describe() {
        return scenario + "\n" + String.join("\n", steps);
    }

    private String describeFailure(Throwable cause) {
        // Wait briefly, because a crash can cause a connection error before the process has exited.
        String exit = subject.process.exitsWithin(Duration.ofSeconds(1))
                ? "the process exited with status " + subject.process.process().exitValue() + "; "
                : "";
        return "%s%s%nRepeat with -Dit.tags=stress -Dstress.seeds=1 %s%n%s%nEnd of the log:%n%s"
                .formatted(exit, cause.getMessage(), Seed.howToRepeat(scenario.seed()), describe(), subject.logTail());
    }
}
