package dev.rafthttp.system.dist;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A cgroup (v1 or v2) that limits CPU and memory like a container runtime. Requires root. */
final class Cgroup implements AutoCloseable {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final boolean IS_V2 = Files.exists(ROOT.resolve("cgroup.controllers"));

    /** The default CFS period in Linux and Kubernetes. */
    private static final long PERIOD_MICROS = 100_000;

    private final String name = "rafthttp-" + ProcessHandle.current().pid();
    private final Path cpu = ROOT.resolve(IS_V2 ? "" : "cpu").resolve(name);
    private final Path memory = ROOT.resolve(IS_V2 ? "" : "memory").resolve(name);
    private final List<Path> directories = Stream.of(cpu, memory).distinct().toList();

    Cgroup(long millicores, long memoryBytes) throws IOException {
        for (Path directory : directories) {
            Files.createDirectory(directory);
        }
        write(cpu, IS_V2 ? "cpu.max" : "cpu.cfs_quota_us", millicores * PERIOD_MICROS / 1000);
        write(memory, IS_V2 ? "memory.max" : "memory.limit_in_bytes", memoryBytes);
    }

    private static void write(Path directory, String file, long value) throws IOException {
        Files.writeString(directory.resolve(file), Long.toString(value));
    }

    /** Wraps {@code command} so that it runs in this cgroup. */
    Stream<Object> exec(Object... command) {
        String join = directories.stream()
                .map(directory -> "echo $$ >" + directory.resolve("cgroup.procs") + " && ")
                .collect(Collectors.joining());
        return Stream.concat(Stream.of("sh", "-c", join + "exec \"$@\"", "sh"), Stream.of(command));
    }

    /** Returns the peak memory usage of this cgroup, including the page cache. */
    long peakBytes() throws IOException {
        Path peak = memory.resolve(IS_V2 ? "memory.peak" : "memory.max_usage_in_bytes");
        return Long.parseLong(Files.readAllLines(peak).get(0));
    }

    @Override
    public void close() throws IOException {
        for (Path directory : directories) {
            await().until(() ->
                    Files.readAllLines(directory.resolve("cgroup.procs")).isEmpty());
            Files.delete(directory);
        }
    }
}
