package dev.rafthttp.testkit;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a fuzz target fail if an input costs more than its length explains. Counted are the CPU time and the allocated
 * bytes of this thread, in which no other process has a say.
 */
public final class Cost {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Up to this length an input is repeated, so that work that grows with the square of it shows. */
    private static final int LONG_BYTES = 64 << 10;

    /** One of so many inputs is repeated; of the corpus, which {@link FuzzCorpus} reads, each is. */
    private static final int RARELY = 1024;

    /**
     * What {@code .ci/fuzz} gives a long input: ten times what the slowest target takes, and a fraction of what its
     * square would take. Unlimited in a build, whose tests run in a JVM that is still cold.
     */
    private static final long MOST_NANOS = TimeUnit.MILLISECONDS.toNanos(Long.getLong("fuzz.cpuMillis", 3_600_000));

    /** What Jazzer puts into the classes allocates, too: up to 30 times as much as they do themselves. */
    private static final int INSTRUMENTED = Long.getLong("fuzz.cpuMillis") == null ? 1 : 10;

    /**
     * How often an input must cost too much before the test fails. The first time, classes are loaded and code is
     * compiled.
     */
    private static final int TRIES = 3;

    /** Builders, buffers and what a target records. */
    private static final long FREE_BYTES = 1 << 20;

    private Cost() {}

    /**
     * Runs a target.
     *
     * @param allocatedPerByte what may be allocated for each byte of the input, in bytes
     */
    public static void check(byte[] input, int allocatedPerByte, Consumer<byte[]> target) {
        run(input, allocatedPerByte, target);
        if (input.length > 0 && Arrays.hashCode(input) % RARELY == 0) {
            run(repeated(input), allocatedPerByte, target);
        }
    }

    private static void run(byte[] input, int allocatedPerByte, Consumer<byte[]> target) {
        long mostBytes = INSTRUMENTED * (FREE_BYTES + (long) allocatedPerByte * input.length);
        String excess = excess(input, mostBytes, target);
        for (int tries = 1; excess != null; tries++) {
            if (tries == TRIES) {
                throw new AssertionError("an input of " + input.length + " bytes took " + excess);
            }
            excess = excess(input, mostBytes, target);
        }
    }

    private static @Nullable String excess(byte[] input, long mostBytes, Consumer<byte[]> target) {
        long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
        long began = System.nanoTime();
        target.accept(input);
        boolean tookLong = System.nanoTime() - began > MOST_NANOS;
        long bytes = THREADS.getCurrentThreadAllocatedBytes() - bytesBefore;
        if (bytes > mostBytes) {
            return bytes + " bytes of heap, more than " + mostBytes;
        }
        return tookLong ? excessiveCpu(input, target) : null;
    }

    /** Asking for the CPU time takes longer than many inputs, so only those that took long are asked, once more. */
    private static @Nullable String excessiveCpu(byte[] input, Consumer<byte[]> target) {
        long before = THREADS.getCurrentThreadCpuTime();
        target.accept(input);
        long nanos = THREADS.getCurrentThreadCpuTime() - before;
        return nanos > MOST_NANOS ? nanos + " ns of CPU time, more than " + MOST_NANOS : null;
    }

    /** An input as often as makes it a long one; at least once. */
    static byte[] repeated(byte[] input) {
        byte[] whole = new byte[Math.max(1, LONG_BYTES / input.length) * input.length];
        for (int at = 0; at < whole.length; at += input.length) {
            System.arraycopy(input, 0, whole, at, input.length);
        }
        return whole;
    }
}
