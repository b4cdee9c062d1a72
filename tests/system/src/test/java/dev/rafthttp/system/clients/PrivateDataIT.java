package dev.rafthttp.system.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that other users cannot read the data of the stores that {@link RaftStoreChecks} does not cover. */
@Tag("nodes")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class PrivateDataIT {
    @ParameterizedTest
    @EnumSource(names = {"SHARDED", "HASHICORP_RAFT"})
    void shouldCreatePrivateFiles(ExampleStore store, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws IOException {
        Path program = store.build(directory);
        try (RaftMember member = new RaftMember("1", directory)) {
            member.startSidecar();
            member.startNode(program, "1=" + member.peers());

            member.requestUntilOk("PUT", "/kv/key", "value");

            stopAndAssertPrivate(member, directory);
        }
    }

    static void stopAndAssertPrivate(RaftMember member, Path directory) throws IOException {
        member.killNode();
        try (Stream<Path> tree = Files.walk(directory.resolve(member.id()).resolve("data"))) {
            for (Path path : tree.toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                        .as(path.toString())
                        .isEqualTo(Files.isDirectory(path) ? "rwx------" : "rw-------");
            }
        }
    }
}
