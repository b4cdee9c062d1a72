package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the heap size under a cgroup's memory limit. Requires root. */
@Tag("service")
class HeapSizeIT {
    private static final long LIMIT_BYTES = 512 << 20;

    private static Path home;

    @TempDir
    private Path directory;

    @BeforeAll
    static void unpack(@TempDir Path installation) throws IOException {
        home = Distribution.unpack(installation);
    }

    @ParameterizedTest
    @CsvSource({
        "0::/pod/app, pod/app/memory.max, '', 128",
        "0::/pod/app, pod/memory.max, -XX:MaxRAMPercentage=50, 256",
        "0::/, memory.max, -Xmx64m, 64",
        "4:memory:/pod/app, memory/pod/memory.limit_in_bytes, '', 128",
        "4:memory:/docker/1f, memory/memory.limit_in_bytes, '', 128"
    })
    void shouldDeriveHeapFromCgroupLimit(String membership, String limitFile, String options, long heapMib)
            throws IOException {
        String flags = version(membership, limitFile)
                .env("JAVA_OPTS", options + " -XX:+PrintCommandLineFlags")
                .check();

        Matcher heap = Pattern.compile("-XX:MaxHeapSize=(\\d+)").matcher(flags);
        assertThat(heap.find()).as(flags).isTrue();
        assertThat(Long.parseLong(heap.group(1))).isEqualTo(heapMib << 20);
    }

    @Test
    void shouldWarnWhenExplicitHeapExceedsCgroupLimit() throws IOException {
        URI api = FreeUrls.next();
        Object[] command = SidecarLauncher.member("a", "1")
                .peer("a", FreeUrls.next())
                .listenNode(api)
                .fromScript(home.resolve("bin/rafthttp"))
                .words()
                .toArray();
        try (Cgroup cgroup = new Cgroup(2000, LIMIT_BYTES);
                ChildProcess sidecar = Distribution.command(home, cgroup.exec(command))
                        .env("JAVA_OPTS", "-Xmx1g")
                        .start(directory.resolve("log"))) {
            sidecar.awaitHealthy(api);
            sidecar.terminate();

            assertThat(sidecar.output()).contains("does not fit the cgroup's memory limit of 512 MiB");
        }
    }

    /** Runs the launcher in a mount namespace with imitated cgroup files, whose limit the JVM misses. */
    private Command version(String membership, String limitFile) throws IOException {
        Path cgroups = directory.resolve("cgroups");
        Files.createDirectories(cgroups.resolve(limitFile).getParent());
        Files.writeString(cgroups.resolve(limitFile), LIMIT_BYTES + "\n");
        Path own = Files.writeString(directory.resolve("membership"), membership + "\n");
        String enter =
                "mount --bind %s /sys/fs/cgroup; mount --bind %s /proc/$$/cgroup; exec \"$@\"".formatted(cgroups, own);
        return Distribution.command(
                home,
                Stream.of("unshare", "--mount", "sh", "-ec", enter, "sh", home.resolve("bin/rafthttp"), "version"));
    }
}
