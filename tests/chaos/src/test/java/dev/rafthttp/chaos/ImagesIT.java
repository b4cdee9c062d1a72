package dev.rafthttp.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the command with a stand-in for Docker, for which every image exists and no cluster starts. */
class ImagesIT {
    @TempDir
    private Path directory;

    private List<String> dockerCalls(String buildImages, String... options) throws IOException {
        Path calls = directory.resolve("calls");
        Path docker = Files.writeString(directory.resolve("docker"), """
                #!/bin/sh
                echo "$*" >>"$CALLS"
                case "$*" in *" up "*) exit 1 ;; esac
                """);
        Files.setPosixFilePermissions(docker, PosixFilePermissions.fromString("rwx------"));
        Jvm.main(Jvm.QUICK, Main.class, List.of(options))
                .env("PATH", directory + ":" + System.getenv("PATH"))
                .env("COMPOSE_PROGRAM", docker)
                .env("CALLS", calls)
                .env("BUILD_IMAGES", buildImages)
                .run();
        return Files.readAllLines(calls);
    }

    private String ownFile() throws IOException {
        return "--compose-file=" + Files.writeString(directory.resolve("node.yml"), "services: {}");
    }

    @Test
    void shouldRebuildImagesOfBuiltInClusterAlthoughTheyExist() throws IOException {
        assertThat(dockerCalls("", "--cluster=kv"))
                .anyMatch(call -> call.startsWith("build --tag rafthttp-helper "))
                .anyMatch(call -> call.endsWith(" build"));
    }

    @Test
    void shouldRebuildSidecarImageForOwnNodeAlthoughItExists() throws IOException {
        assertThat(dockerCalls("", ownFile())).anyMatch(call -> call.startsWith("build --tag rafthttp "));
    }

    @Test
    void shouldBuildOnlyOwnNodeWhenUserHasBuiltImages() throws IOException {
        assertThat(dockerCalls("false", ownFile()))
                .filteredOn(call -> call.matches("(.* )?build( .*)?"))
                .hasSize(3)
                .allMatch(call -> call.matches(".* build node-[abc]"));
    }
}
