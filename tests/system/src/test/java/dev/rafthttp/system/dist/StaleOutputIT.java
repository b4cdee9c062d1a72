package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds two small modules under the real root POM, and checks that an earlier build has no effect on the result. */
class StaleOutputIT {
    @TempDir
    private Path home;

    @BeforeEach
    void writeModules() throws IOException {
        copy("pom.xml");
        copy(".mvn/discard-stale-output.xml");
        write("all/pom.xml", pom("all", """
                <packaging>pom</packaging>
                <modules><module>../library</module><module>../program</module></modules>
                """));
        write("library/pom.xml", pom("library", ""));
        write("library/src/main/java/Library.java", library("old"));
        write("program/pom.xml", pom("program", """
                <dependencies><dependency>
                  <groupId>dev.rafthttp</groupId><artifactId>library</artifactId><version>${project.version}</version>
                </dependency></dependencies>
                <build><plugins><plugin><artifactId>maven-dependency-plugin</artifactId></plugin></plugins></build>
                """));
        write("program/src/main/java/Program.java", """
                class Program {
                    public static void main(String[] args) {
                        System.out.print(Library.WORD + " " + (Program.class.getResource("/extra.txt") != null));
                    }
                }
                """);
    }

    @Test
    void shouldDeleteOutputOfEarlierVersionButKeepLogs() throws IOException {
        List<String> stale = List.of(
                "program-0.1.0.jar",
                "lib/library-0.1.0.jar",
                "lib/removed-1.jar",
                "classes/Deleted.class",
                "generated-sources/protobuf/Deleted.java",
                "rafthttp-0.1.0.tar.gz",
                "rafthttp/lib/library-0.1.0.jar",
                "native/removed.so",
                "licenses/removed/LICENSE");
        for (String file : stale) {
            write("program/target/" + file, "stale");
        }
        Path log = write("program/target/run.log", "");

        build("program");

        assertThat(stale)
                .allSatisfy(file ->
                        assertThat(home.resolve("program/target/" + file)).doesNotExist());
        assertThat(log).exists();
        assertThat(runProgram()).isEqualTo("old false");
    }

    @Test
    void shouldRebuildOnlyWhenOwnOrUpstreamSourcesDiffer() throws IOException {
        Path resource = write("library/src/main/resources/extra.txt", "");
        build("program");
        Path marker = write("program/target/classes/marker", "");
        build("program");
        assertThat(marker).exists();
        assertThat(runProgram()).isEqualTo("old true");

        Files.delete(resource);
        // As when an archive is unpacked over the checkout.
        Files.setLastModifiedTime(write("library/src/main/java/Library.java", library("new")), FileTime.fromMillis(0));
        // In a separate run, Maven itself would not recompile the program, which contains the constant.
        build("library");
        build("program");

        assertThat(runProgram()).isEqualTo("new false");
    }

    @Test
    void shouldDeleteOtherVersionsInCopyOfKvstore() throws IOException {
        copy("examples/microraft/pom.xml");
        Path target = home.resolve("examples/microraft/target");
        Path current = write(target + "/rafthttp-kvstore-" + Distribution.VERSION + ".jar", "");
        Path old = write(target + "/rafthttp-kvstore-0.1.0.jar", "");
        Path library = write(target + "/lib/rafthttp-core-0.1.0.jar", "");

        // A whole build would need the installed libraries.
        maven("-f", "examples/microraft", "clean:clean@class-path");

        assertThat(List.of(current, old, library)).filteredOn(Files::exists).containsExactly(current);
    }

    private static String library(String word) {
        return "class Library { static final String WORD = \"" + word + "\"; }";
    }

    private static String pom(String name, String content) {
        return """
                <project>
                  <modelVersion>4.0.0</modelVersion>
                  <parent>
                    <groupId>dev.rafthttp</groupId><artifactId>rafthttp-parent</artifactId><version>%s</version>
                  </parent>
                  <artifactId>%s</artifactId>
                  %s
                </project>
                """.formatted(Distribution.VERSION, name, content);
    }

    private void build(String module) {
        maven("-f", "all", "-Dmaven.test.skip", "package", "-am", "-pl", ":" + module);
    }

    private void maven(String... arguments) {
        Command.of(Stream.concat(Stream.of("mvn", "-B", "-q"), Stream.of(arguments))
                        .toArray())
                .in(home)
                .env("MAVEN_OPTS", "-XX:TieredStopAtLevel=1")
                .timeout(Duration.ofMinutes(5))
                .check();
    }

    private String runProgram() {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        return Command.of(java, "-cp", "program/target/*:program/target/lib/*", "Program")
                .in(home)
                .run()
                .stdout();
    }

    private void copy(String file) throws IOException {
        write(file, Files.readString(Checkout.resolve(file)));
    }

    private Path write(String file, String content) throws IOException {
        Path path = home.resolve(file);
        Files.createDirectories(path.getParent());
        return Files.writeString(path, content);
    }
}
