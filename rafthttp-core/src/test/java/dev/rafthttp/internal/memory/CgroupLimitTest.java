package dev.rafthttp.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CgroupLimitTest {
    @TempDir
    private Path root;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0::/                  | memory.max
            0::/pod/app           | pod/app/memory.max
            0::/pod/app:1         | pod/memory.max
            4:memory:/pod/app     | memory/pod/app/memory.limit_in_bytes
            4:cpu,memory:/pod/app | memory/pod/memory.limit_in_bytes
            4:memory:/docker/1f   | memory/memory.limit_in_bytes
            """)
    void shouldWarnOnlyWhenHeapDoesNotFitLimit(String membership, String limitFile) throws IOException {
        assumeFalse(OS.WINDOWS.isCurrentOs() && membership.endsWith("app:1"), "Windows allows no colon in a file name");
        write("proc/self/cgroup", "5:pids:/other\n" + membership);
        write("sys/fs/cgroup/" + limitFile, 256 << 20);

        assertThat(warnings(128)).isEmpty();
        // With -Xmx256m, the serial collector reports this size.
        assertThat(warnings(247)).singleElement().asString().contains("247 MiB", "256 MiB", "-Xmx128m");
    }

    @Test
    void shouldUseLowestLimitWhenAncestorsHaveSeveral() throws IOException {
        write("proc/self/cgroup", "0::/a/b/c");
        write("sys/fs/cgroup/a/b/c/memory.max", "max");
        write("sys/fs/cgroup/a/b/memory.max", 1 << 30);
        write("sys/fs/cgroup/a/memory.max", 256 << 20);

        assertThat(warnings(512)).singleElement().asString().contains("256 MiB");
    }

    @Test
    void shouldNotWarnWhenThereIsNoLimit() throws IOException {
        assertThat(warnings(4096)).isEmpty();

        write("proc/self/cgroup", "4:memory:/a\n0::/a");
        write("sys/fs/cgroup/a/memory.max", "max");
        write("sys/fs/cgroup/memory/a/memory.limit_in_bytes", 9223372036854771712L);

        assertThat(warnings(4096)).isEmpty();
    }

    private void write(String file, Object content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), content + "\n");
    }

    private List<String> warnings(long heapMib) {
        try (LogLines log = LogLines.of(CgroupLimit.class)) {
            CgroupLimit.checkHeap(heapMib << 20, root);
            return log.warnings();
        }
    }
}
