package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Command.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when a checkout's {@code bin/rafthttp} triggers a build. Maven is replaced by a stub script; {@code .ci/run}
 * covers the real build.
 */
class CheckoutIT {
    private static final String LAUNCHER = "apps/dist/src/main/bin/rafthttp";

    @TempDir
    private Path directory;

    private Path home;

    @BeforeEach
    void copy() throws IOException {
        home = directory.resolve("a checkout");
        for (String file : List.of(
                "pom.xml",
                "bin/rafthttp",
                "bin/build.sh",
                "bin/rafthttp-example",
                LAUNCHER,
                "apps/dist/pom.xml",
                "rafthttp-core/pom.xml",
                "rafthttp-core/src/main/proto/raft.proto")) {
            Files.createDirectories(home.resolve(file).getParent());
            Files.copy(Checkout.resolve(file), home.resolve(file), StandardCopyOption.COPY_ATTRIBUTES);
        }
        maven("""
                mkdir -p apps/dist/target/rafthttp/bin
                printf '#!/bin/sh\\necho ran "$@"\\n' >apps/dist/target/rafthttp/bin/rafthttp
                chmod +x apps/dist/target/rafthttp/bin/rafthttp
                touch apps/dist/target/rafthttp-%s.tar.gz
                """.formatted(Distribution.VERSION));
    }

    private void maven(String script) throws IOException {
        Path program = Files.writeString(directory.resolve("mvn"), "#!/bin/sh\n" + script);
        assertThat(program.toFile().setExecutable(true)).isTrue();
    }

    private Result rafthttp(String command) {
        return Command.of(home.resolve("bin/rafthttp"), command)
                .env("PATH", directory + ":" + System.getenv("PATH"))
                .env("JAVA_HOME", System.getProperty("java.home"))
                .run();
    }

    @Test
    void shouldBuildOnlyOnFirstUseOrWhenSourcesChange() throws IOException {
        assertThat(rafthttp("sidecar").output())
                .startsWith("ran sidecar\nrafthttp: building apps/dist for the first time");
        assertThat(rafthttp("relay")).isEqualTo(new Result(0, "ran relay\n", ""));

        Files.setLastModifiedTime(
                home.resolve(LAUNCHER), FileTime.from(Instant.now().plusSeconds(10)));

        assertThat(rafthttp("relay").stderr()).contains("the sources have changed");
    }

    @ParameterizedTest
    @CsvSource({
        "rafthttp-sidecar/src/main/java/A.java, true",
        "extras/etcd-relay/pom.xml, true",
        "extras/fault-testing/nemesis/pom.xml, true",
        "extras/fault-testing/safety/src/main/java/A.java, true",
        "extras/fault-testing/safety/src/test/java/A.java, false",
        "tests/consumers/target/project/pom.xml, false"
    })
    void shouldRebuildOnlyWhenChangedFileIsSourceAtAnyDepth(String file, boolean isSource) throws IOException {
        rafthttp("sidecar");
        Files.createDirectories(home.resolve(file).getParent());
        Files.setLastModifiedTime(
                Files.createFile(home.resolve(file)),
                FileTime.from(Instant.now().plusSeconds(10)));

        assertThat(rafthttp("relay").stderr().contains("the sources have changed"))
                .isEqualTo(isSource);
    }

    @Test
    void shouldRebuildWhenSourceIsDeleted() throws IOException {
        rafthttp("sidecar");
        Path source = home.resolve("rafthttp-core/src/main/proto/raft.proto");
        Files.delete(source);
        // The file system's clock may not have advanced since the build.
        Files.setLastModifiedTime(
                source.getParent(), FileTime.from(Instant.now().plusSeconds(10)));

        assertThat(rafthttp("relay").stderr()).contains("the sources have changed");
    }

    @Test
    void shouldNotRunKvstoreWhenOnlyEarlierVersionIsBuilt() throws IOException {
        Path example = home.resolve("examples/microraft");
        Files.createDirectories(example.resolve("bin"));
        Files.createFile(Files.createDirectory(example.resolve("target")).resolve("rafthttp-kvstore-0.1.0.jar"));
        for (String file : List.of("pom.xml", "bin/kvstore")) {
            Files.copy(
                    Checkout.resolve("examples/microraft/" + file),
                    example.resolve(file),
                    StandardCopyOption.COPY_ATTRIBUTES);
        }

        Result result = Command.of(example.resolve("bin/kvstore"), "demo").run();

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.stderr()).contains("version " + Distribution.VERSION + " is not built", "run mvn package");
    }

    @Test
    void shouldPassDirectoryToReplicatedList() throws IOException {
        Path target = Files.createDirectories(home.resolve("examples/replicated-list/target"));
        Files.createFile(target.resolve("rafthttp-example-replicated-list-" + Distribution.VERSION + ".jar"));
        Path java = Files.createDirectory(directory.resolve("bin")).resolve("java");
        assertThat(Files.writeString(java, "#!/bin/sh\necho \"$@\"\n").toFile().setExecutable(true))
                .isTrue();

        Result result = Command.of(home.resolve("bin/rafthttp-example"), "replicated-list", "list.rafthttp")
                .env("JAVA_HOME", directory)
                .run();

        assertThat(result.stdout()).endsWith("ReplicatedList list.rafthttp\n");
    }

    @Test
    void shouldBuildAndRunKvstoreForDemoCommand() throws IOException {
        maven("""
                mkdir -p examples/microraft/bin examples/microraft/target
                printf '#!/bin/sh\\necho kvstore as $KVSTORE_COMMAND_NAME "$@"\\n' >examples/microraft/bin/kvstore
                chmod +x examples/microraft/bin/kvstore
                """);

        assertThat(rafthttp("demo").stdout()).isEqualTo("kvstore as rafthttp demo\n");
    }

    @Test
    void shouldPassExampleCommandNamesWhenCommandIsUnknown() throws IOException {
        rafthttp("sidecar");
        Files.writeString(
                home.resolve("apps/dist/target/rafthttp/bin/rafthttp"),
                "#!/bin/sh\necho $RAFTHTTP_LAUNCHER_COMMANDS\n");

        assertThat(rafthttp("dmeo").stdout()).isEqualTo("demo,node\n");
    }

    @Test
    void shouldPrintLogTailWhenBuildFails() throws IOException {
        maven("echo COMPILATION ERROR; exit 1");

        Result result = rafthttp("demo");

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.stderr()).contains("COMPILATION ERROR", "the build failed");
    }

    @Test
    void shouldPrintCommitOnlyOfOwnRepository() {
        String commit = "git init -q && git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m a"
                + " && git rev-parse --short=12 HEAD";
        Command.of("sh", "-c", commit).in(home.getParent()).check();
        assertThat(rafthttp("version").stdout()).doesNotContain("commit");

        String id = Command.of("sh", "-c", commit).in(home).run().stdout().strip();

        assertThat(rafthttp("version").stdout()).endsWith(" (commit " + id + ")\n");
    }

    @Test
    void shouldNotBuildForVersionCommand() {
        assertThat(rafthttp("version").stdout()).isEqualTo("rafthttp " + Distribution.VERSION + "\n");

        assertThat(home.resolve("target")).doesNotExist();
    }
}
