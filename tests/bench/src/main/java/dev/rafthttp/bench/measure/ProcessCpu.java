package dev.rafthttp.bench.measure;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Reads process CPU time, including JIT and GC threads. */
public final class ProcessCpu {
    private final OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    /** Returns the CPU time of this process in nanoseconds. */
    public long nanos() {
        return system.getProcessCpuTime();
    }

    /**
     * Returns the CPU time of another process in nanoseconds.
     *
     * @throws IllegalStateException if the process has exited
     */
    public static long nanos(ProcessHandle process) {
        return process.info()
                .totalCpuDuration()
                .orElseThrow(() ->
                        new IllegalStateException("cannot read CPU time: process " + process.pid() + " has exited"))
                .toNanos();
    }
}
