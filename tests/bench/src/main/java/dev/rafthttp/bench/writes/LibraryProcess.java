package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.link.DelayedPorts;
import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.testkit.LibraryMember;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs three {@linkplain LibraryMember members} and their clients in one process. Each line on standard input has a
 * duration in seconds and a {@link Load}, and triggers a measurement, which is printed as a {@link Sample}.
 */
public final class LibraryProcess {
    private static final int MEMBERS = 3;
    private static final long ELECTION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The values repeat only after far more than a store's block, so its compression gains nothing from that. */
    private static final int POOL_BYTES = 4 << 20;

    private final List<LibraryMember> members;
    private final int groups;
    private final List<byte[]> values;

    LibraryProcess(List<LibraryMember> members, int groups, int size) {
        this.members = members;
        this.groups = groups;
        values = IntStream.range(0, Math.max(2, POOL_BYTES / Math.max(size, 128)))
                .mapToObj(seed -> Values.records(seed, size).getBytes(StandardCharsets.US_ASCII))
                .toList();
    }

    /**
     * Runs a store and its clients until standard input is closed.
     *
     * @param args the member's class name, the log directory, the number of groups, the value size in bytes, and
     *     whether proxies connect the members
     */
    public static void main(String[] args) {
        try (DelayedPorts ports = new DelayedPorts(MEMBERS, Boolean.parseBoolean(args[4]))) {
            run(args, ports);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        // Exit explicitly because some libraries leave threads running.
        System.exit(0);
    }

    private static void run(String[] args, DelayedPorts ports) throws Exception {
        int groups = Integer.parseInt(args[2]);
        List<LibraryMember> members = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            Path directory = Files.createDirectories(Path.of(args[1], "member-" + i));
            var setup = new LibraryMember.Setup(directory, true, i, ports.dialPorts(), ports.listenPort(i), groups);
            members.add(LibraryMember.start(args[0], setup));
        }
        LibraryProcess clients = new LibraryProcess(members, groups, Integer.parseInt(args[3]));
        for (int group = 0; group < groups; group++) {
            clients.call(Load.writers(1), group);
        }
        System.out.println(Sample.LINE);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (@Nullable String line = input.readLine(); line != null; line = input.readLine()) {
            String[] parts = line.split(" ", 2);
            Load load = Load.parse(parts[1]);
            ports.setRoundTrip(Duration.ofMillis(load.roundTripMillis()));
            System.out.println(clients.measure(load, Integer.parseInt(parts[0])).toLine());
        }
        for (LibraryMember member : members) {
            member.close();
        }
    }

    Sample measure(Load load, int seconds) throws InterruptedException {
        ProcessCpu cpu = new ProcessCpu();
        long cpuBefore = cpu.nanos();
        TimedWrites requests = load.kind() == Load.Kind.FIXED_RATE
                ? FixedRate.run(number -> start(load, number), load.count(), seconds)
                : TimedWrites.run(clients(load), seconds);
        Figure rate = load.kind() == Load.Kind.READERS ? Figure.READS : Figure.WRITES;
        return requests.sample(rate, cpu.nanos() - cpuBefore);
    }

    private List<Writer> clients(Load load) {
        return IntStream.range(0, load.count())
                .mapToObj(AtomicLong::new)
                .<Writer>map(number -> () -> call(load, number.getAndAdd(load.count())))
                .toList();
    }

    /**
     * Makes a request, retrying while there is no leader. The measured latency therefore includes any time spent waiting
     * for an election.
     */
    private void call(Load load, long number) {
        long end = System.nanoTime() + ELECTION_TIMEOUT_NANOS;
        while (true) {
            try {
                start(load, number).join();
                return;
            } catch (CompletionException e) {
                if (System.nanoTime() - end > 0) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }

    /** Starts a request. Its number selects the group. */
    private CompletableFuture<?> start(Load load, long number) {
        int group = (int) (number % groups);
        for (int i = 0; i < members.size(); i++) {
            if (members.get(i).leaderTerm(group) > 0) {
                LibraryMember member = members.get(load.isAtFollower() ? (i + 1) % members.size() : i);
                return load.kind() == Load.Kind.READERS
                        ? member.read(group)
                        : member.write(group, values.get((int) (number % values.size())));
            }
        }
        return CompletableFuture.failedFuture(new IllegalStateException("group " + group + " has no leader"));
    }
}
