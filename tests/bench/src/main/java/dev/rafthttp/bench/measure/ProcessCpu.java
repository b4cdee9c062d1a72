package dev.rafthttp.bench.measure;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** The CPU time that processes take: all threads, JIT compiler and garbage collector included. */
public final class ProcessCpu {
    private final OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    /** Nanoseconds since this process began. */
    public long nanos() {
        return system.getProcessCpuTime();
    }

    /**
     * Nanoseconds since another process began.
     *
     * @throws IllegalStateException if the process has ended
     */
    public static long nanos(ProcessHandle process) {
        return process.info()
                .totalCpuDuration()
                .orElseThrow(() -> new IllegalStateException("process " + process.pid() + " has no CPU time; it ended"))
                .toNanos();
    }
}
