package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.measure.ProcessCpu;
import dev.rafthttp.testkit.FreeUrls;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs three members and their clients in one process. Each line on standard input triggers a measurement, which is
 * printed as a {@link Sample}.
 *
 * <p>The store class must have a constructor that accepts a directory and the member ports. It must implement {@code
 * ObjLongConsumer<byte[]>} and block until the write is applied. The write's number selects its key or group. The
 * system properties {@code bench.groups} and {@code bench.snapshotInterval} contain the rest of the {@link Workload}.
 */
public final class LibraryProcess {
    private static final int MEMBERS = 3;
    private static final long ELECTION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private LibraryProcess() {}

    /**
     * Runs a store and its clients until standard input is closed.
     *
     * @param args the store class name, the log directory, and the value size in bytes
     */
    public static void main(String[] args) {
        try {
            run(args);
        } catch (Exception e) {
            e.printStackTrace();
            System.exit(1);
        }
        // Exit explicitly because some libraries leave threads running.
        System.exit(0);
    }

    private static void run(String[] args) throws Exception {
        List<Integer> ports =
                Stream.generate(FreeUrls::next).limit(MEMBERS).map(URI::getPort).toList();
        Object store =
                Class.forName(args[0]).getConstructor(Path.class, List.class).newInstance(Path.of(args[1]), ports);
        @SuppressWarnings("unchecked")
        ObjLongConsumer<byte[]> puts = (ObjLongConsumer<byte[]>) store;
        byte[] value = new byte[Integer.parseInt(args[2])];
        for (int group = 0; group < Integer.getInteger("bench.groups"); group++) {
            write(puts, group, value);
        }
        System.out.println(Sample.LINE);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (@Nullable String line = input.readLine(); line != null; line = input.readLine()) {
            String[] numbers = line.split(" ", -1);
            Sample sample = measure(puts, value, Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]));
            System.out.println(sample.toLine());
        }
        ((Closeable) store).close();
    }

    static Sample measure(ObjLongConsumer<byte[]> puts, byte[] value, int writers, int seconds)
            throws InterruptedException {
        List<Writer> load = IntStream.range(0, writers)
                .mapToObj(AtomicLong::new)
                .<Writer>map(number -> () -> write(puts, number.getAndAdd(writers), value))
                .toList();
        ProcessCpu cpu = new ProcessCpu();
        long cpuBefore = cpu.nanos();
        return TimedWrites.run(load, seconds).sample(cpu.nanos() - cpuBefore);
    }

    /**
     * Writes a value, retrying while there is no leader. The measured latency therefore includes any time spent waiting
     * for an election.
     */
    private static void write(ObjLongConsumer<byte[]> puts, long number, byte[] value) {
        long end = System.nanoTime() + ELECTION_TIMEOUT_NANOS;
        while (true) {
            try {
                puts.accept(value, number);
                return;
            } catch (RuntimeException e) {
                if (System.nanoTime() - end > 0) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
