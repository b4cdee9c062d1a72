package dev.rafthttp.bench;

import com.google.protobuf.ByteString;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Envelope;
import dev.rafthttp.GroupCallback;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.bench.measure.Heap;
import dev.rafthttp.bench.measure.Lines;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.bench.measure.WireBytes;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.HdrHistogram.Recorder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures what many Raft groups cost between two members of this process, beside one group, and how well they are isolated. */
@Command(
        name = "groups",
        description = "bytes, CPU and heap of idle groups, MsgApp spread over groups, and heartbeats beside a flood",
        mixinStandardHelpOptions = true)
final class Groups implements Callable<Integer> {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int WINDOW = 2_048;
    private static final long FLOODING = 1;
    private static final long STALLED = 2;

    @Spec
    private CommandSpec spec;

    @Option(names = "--idle", description = "groups that only send heartbeats, at 10 Hz (default ${DEFAULT-VALUE})")
    private int idle = 10_000;

    @Option(names = "--busy", description = "groups in the other measurements, 3 or more (default ${DEFAULT-VALUE})")
    private int busy = 1_000;

    @Option(names = "--seconds", description = "of each measurement, and of its warm-up (default ${DEFAULT-VALUE})")
    private int seconds = 5;

    @Override
    public Integer call() {
        Arguments.atLeast(spec.commandLine(), "--idle", idle, 1);
        Arguments.atLeast(spec.commandLine(), "--busy", busy, 3);
        Arguments.atLeast(spec.commandLine(), "--seconds", seconds, 1);
        idle(1);
        idle(idle);
        double alone = appends(0);
        print(Lines.format("%d groups beside none: %.2f x the rate", busy, appends(busy) / alone));
        isolation(false);
        isolation(true);
        return 0;
    }

    private void print(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }

    /** Two connected members. */
    private static final class Pair implements AutoCloseable {
        private static final MemberId LEADER = new MemberId(1);
        private static final MemberId FOLLOWER = new MemberId(2);

        private final JettyRaftTransport leader;
        private final JettyRaftTransport follower;

        Pair(GroupCallback atLeader, BiFunction<Pair, Envelope, CompletionStage<Void>> atFollower) {
            leader = start(LEADER, atLeader);
            follower = start(FOLLOWER, envelope -> atFollower.apply(this, envelope));
            leader.addPeer(FOLLOWER, follower.urls());
            follower.addPeer(LEADER, leader.urls());
            await(() -> hasStreams(leader) && hasStreams(follower));
        }

        /** Groups have no fallback, so a lane whose first dial has failed drops their messages. */
        private static boolean hasStreams(JettyRaftTransport transport) {
            return transport.status().peers().get(0).lanes().values().stream()
                            .filter(lane -> lane.attached())
                            .count()
                    == 2;
        }

        private static JettyRaftTransport start(MemberId id, GroupCallback callback) {
            JettyRaftTransport transport = JettyRaftTransport.builder(id, new ClusterId(1))
                    .listen("127.0.0.1", 0)
                    .build(callback);
            transport.start();
            return transport;
        }

        @Override
        public void close() {
            leader.close();
            follower.close();
        }
    }

    private static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > end) {
                throw new IllegalStateException(
                        "the members have not connected, or messages are missing, after a minute");
            }
            LockSupport.parkNanos(100_000);
        }
    }

    private static Message.Builder message(MessageType type, long from, long to) {
        return Message.newBuilder().setType(type).setFrom(from).setTo(to).setTerm(3);
    }

    private static Message app(long index, ByteString data) {
        return message(MessageType.MsgApp, 1, 2)
                .setLogTerm(3)
                .setIndex(index)
                .setCommit(index)
                .addEntries(Entry.newBuilder().setTerm(3).setIndex(index + 1).setData(data))
                .build();
    }

    private static List<Envelope> round(MemberId to, long first, long last, MessageType type) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(group -> new Envelope(
                        to,
                        group,
                        message(type, 2 * group, 2 * group + 1)
                                .setCommit(1000 * group)
                                .build()))
                .toList();
    }

    /** Runs a task at 10 Hz, and returns how often. */
    private long tick(Runnable task) {
        long start = System.nanoTime();
        long ticks = 10L * seconds;
        for (long i = 1; i <= ticks; i++) {
            task.run();
            for (long due = start + i * TICK_NANOS; System.nanoTime() < due; ) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
        }
        return ticks;
    }

    /** Each heartbeat gets its response in a call of its own. Both count as heartbeats. */
    private void idle(int groups) {
        List<Envelope> heartbeats = round(Pair.FOLLOWER, 1, groups, MessageType.MsgHeartbeat);
        List<Envelope> responses = round(Pair.LEADER, 1, groups, MessageType.MsgHeartbeatResp);
        AtomicLong responded = new AtomicLong();
        ProcessCpu cpu = new ProcessCpu();
        GroupCallback counting = envelope -> {
            responded.incrementAndGet();
            return RaftCallback.TAKEN;
        };
        try (Pair pair = new Pair(counting, (members, envelope) -> {
            members.follower.send(responses.get((int) envelope.group() - 1));
            return RaftCallback.TAKEN;
        })) {
            long empty = Heap.liveBytes();
            long warmUp = tick(() -> pair.leader.sendAll(heartbeats)) * groups;
            await(() -> responded.get() == warmUp);
            long heap = Heap.liveBytes() - empty;
            WireBytes wire = new WireBytes();
            long before = cpu.nanos();
            long count = tick(() -> pair.leader.sendAll(heartbeats)) * groups;
            await(() -> responded.get() == warmUp + count);
            print(Lines.format(
                    "idle groups=%d n=%d  cpu %.2f us/msg%s  heap %d B/group and peer  threads %d",
                    groups,
                    2 * count,
                    (cpu.nanos() - before) / 2e3 / count,
                    wire.perMessage(2 * count),
                    heap / 2 / groups,
                    Thread.getAllStackTraces().keySet().stream()
                            .filter(thread -> thread.getName().startsWith("rafthttp-"))
                            .count()));
        }
    }

    /** MsgApp of 128 bytes to the groups in turn; with 0 groups, to no group. Returns the messages per second. */
    private double appends(int groups) {
        AtomicLong arrived = new AtomicLong();
        try (Pair pair = new Pair(envelope -> RaftCallback.TAKEN, (members, envelope) -> {
            arrived.incrementAndGet();
            return RaftCallback.TAKEN;
        })) {
            long warmUp = append(pair, groups, 0, arrived);
            WireBytes wire = new WireBytes();
            long start = System.nanoTime();
            long count = append(pair, groups, warmUp, arrived) - warmUp;
            double took = (System.nanoTime() - start) / 1e9;
            print(Lines.format(
                    "MsgApp groups=%d size=128 n=%d  %s%s",
                    groups, count, Lines.rates(count, 128, took), wire.perMessage(count)));
            return count / took;
        }
    }

    private long append(Pair pair, int groups, long first, AtomicLong arrived) {
        ByteString data = ByteString.copyFrom(new byte[128]);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        long next = first;
        while (System.nanoTime() < end) {
            for (int i = 0; i < WINDOW / 4; i++, next++) {
                // Indexes of the same length in both cases.
                pair.leader.send(
                        groups == 0
                                ? new Envelope(Pair.FOLLOWER, Envelope.NO_GROUP, app((1L << 30) + next, data))
                                : new Envelope(
                                        Pair.FOLLOWER, 1 + next % groups, app((1L << 30) + next / groups, data)));
            }
            long sent = next;
            await(() -> sent - arrived.get() <= WINDOW);
        }
        long sent = next;
        await(() -> arrived.get() == sent);
        return sent;
    }

    /** All groups but two get a heartbeat and a small MsgApp at 10 Hz. Of the two, one may flood, and one take nothing. */
    private void isolation(boolean isDisturbed) {
        List<Envelope> heartbeats = round(Pair.FOLLOWER, STALLED + 1, busy, MessageType.MsgHeartbeat);
        List<Envelope> apps = round(Pair.FOLLOWER, STALLED + 1, busy, MessageType.MsgApp);
        Recorder latencies = new Recorder(3);
        List<Long> sentNanos = new CopyOnWriteArrayList<>();
        int[] rounds = new int[busy + 1];
        AtomicLong arrived = new AtomicLong();
        AtomicLong flooded = new AtomicLong();
        Message large = app(0, ByteString.copyFrom(new byte[1 << 20]));
        try (Pair pair = new Pair(envelope -> RaftCallback.TAKEN, (members, envelope) -> {
            if (envelope.message().getType() == MessageType.MsgHeartbeat) {
                latencies.recordValue(System.nanoTime() - sentNanos.get(rounds[(int) envelope.group()]++));
            }
            (envelope.group() > STALLED ? arrived : flooded).incrementAndGet();
            return envelope.group() == STALLED ? new CompletableFuture<>() : RaftCallback.TAKEN;
        })) {
            Runnable round = () -> {
                for (int i = 0; isDisturbed && i < 100; i++) {
                    pair.leader.send(new Envelope(Pair.FOLLOWER, FLOODING, large));
                    pair.leader.send(new Envelope(Pair.FOLLOWER, STALLED, large));
                }
                sentNanos.add(System.nanoTime());
                pair.leader.sendAll(heartbeats);
                pair.leader.sendAll(apps);
            };
            tick(round);
            latencies.reset();
            tick(round);
            long sent = 2L * sentNanos.size() * heartbeats.size();
            await(() -> arrived.get() == sent);
            print(Lines.format(
                    "%s: %d groups, %d of %d messages arrived, heartbeats p99=%.0fus, %d MiB of the flood",
                    isDisturbed ? "beside a flood and a stalled group" : "undisturbed",
                    heartbeats.size(),
                    arrived.get(),
                    sent,
                    latencies.getIntervalHistogram().getValueAtPercentile(99) / 1e3,
                    flooded.get()));
        }
    }
}
