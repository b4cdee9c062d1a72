package dev.rafthttp.testkit;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fails a fuzz target whose resource use is disproportionate to the input length. Measures the CPU time and allocations
 * of the current thread, which are independent of machine load.
 */
public final class Cost {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Inputs are repeated up to this length to expose quadratic behavior. */
    private static final int LONG_BYTES = 64 << 10;

    /**
     * On average, one in this many generated inputs is also repeated to form a long input and tested again. {@link
     * FuzzCorpus} repeats every corpus input in the same way.
     */
    private static final int REPEAT_ONE_IN = 1024;

    /**
     * The CPU time limit per input. {@code .ci/fuzz} sets it to ten times the CPU time of the slowest fuzz target. The
     * default is effectively unlimited because regular builds run on a cold JVM.
     */
    private static final long MAX_CPU_NANOS = TimeUnit.MILLISECONDS.toNanos(Long.getLong("fuzz.cpuMillis", 3_600_000));

    /**
     * The multiplier for the allocation limit when running under Jazzer. Its instrumentation can allocate up to 30
     * times as much memory as the code under test.
     */
    private static final int INSTRUMENTATION_FACTOR = Long.getLong("fuzz.cpuMillis") == null ? 1 : 10;

    /**
     * An input fails only if it exceeds a limit this many times in a row. The first run may be more expensive because
     * the JVM is still warming up.
     */
    private static final int MAX_ATTEMPTS = 3;

    /** Fixed allocation allowance for builders, buffers and the fuzz target's bookkeeping. */
    private static final long BASE_ALLOWANCE_BYTES = 1 << 20;

    private Cost() {}

    /**
     * Runs a fuzz target and checks its resource use.
     *
     * @param allocatedPerByte the allowed allocation in bytes per input byte
     */
    public static void check(byte[] input, int allocatedPerByte, Consumer<byte[]> target) {
        run(input, allocatedPerByte, target);
        if (input.length > 0 && Arrays.hashCode(input) % REPEAT_ONE_IN == 0) {
            run(repeated(input), allocatedPerByte, target);
        }
    }

    private static void run(byte[] input, int allocatedPerByte, Consumer<byte[]> target) {
        long maxBytes = INSTRUMENTATION_FACTOR * (BASE_ALLOWANCE_BYTES + (long) allocatedPerByte * input.length);
        String excess = excess(input, maxBytes, target);
        for (int tries = 1; excess != null; tries++) {
            if (tries == MAX_ATTEMPTS) {
                throw new AssertionError("input of " + input.length + " bytes used " + excess);
            }
            excess = excess(input, maxBytes, target);
        }
    }

    private static @Nullable String excess(byte[] input, long maxBytes, Consumer<byte[]> target) {
        long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
        long start = System.nanoTime();
        target.accept(input);
        boolean tookLong = System.nanoTime() - start > MAX_CPU_NANOS;
        long bytes = THREADS.getCurrentThreadAllocatedBytes() - bytesBefore;
        if (bytes > maxBytes) {
            return bytes + " bytes of heap (limit " + maxBytes + ")";
        }
        return tookLong ? excessiveCpu(input, target) : null;
    }

    /** Reruns a slow input and measures its CPU time. Reading the CPU clock is too expensive to do for every input. */
    private static @Nullable String excessiveCpu(byte[] input, Consumer<byte[]> target) {
        long before = THREADS.getCurrentThreadCpuTime();
        target.accept(input);
        long nanos = THREADS.getCurrentThreadCpuTime() - before;
        return nanos > MAX_CPU_NANOS ? nanos + " ns of CPU time (limit " + MAX_CPU_NANOS + ")" : null;
    }

    /** Repeats the input as often as it fits in {@link #LONG_BYTES}, but at least once. */
    static byte[] repeated(byte[] input) {
        byte[] whole = new byte[Math.max(1, LONG_BYTES / input.length) * input.length];
        for (int at = 0; at < whole.length; at += input.length) {
            System.arraycopy(input, 0, whole, at, input.length);
        }
        return whole;
    }
}
