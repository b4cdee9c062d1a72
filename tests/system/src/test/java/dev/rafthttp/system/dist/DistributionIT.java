package dev.rafthttp.system.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.admin.config.Version;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Command.Result;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.SidecarLauncher;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the unpacked distribution in a minimal environment that contains only {@code java} and a few shell utilities.
 */
class DistributionIT {
    private static final String VERSION = Distribution.VERSION;
    private static final List<String> TOOLS = List.of("sh", "cat", "dirname", "find", "head", "readlink", "sed");

    @TempDir
    private static Path directory;

    private static Path home;
    private static Path path;

    @BeforeAll
    static void unpack() throws Exception {
        home = Distribution.unpack(directory);
        path = Files.createDirectory(directory.resolve("path"));
        for (String tool : TOOLS) {
            Files.createSymbolicLink(path.resolve(tool), Command.find(tool));
        }
        Files.createSymbolicLink(path.resolve("java"), Jvm.JAVA);
    }

    private static Result run(Path program, String... args) throws IOException, InterruptedException {
        return runWith(Map.of(), program, args);
    }

    private static Result runWith(Map<String, String> environment, Path program, String... args) {
        return Command.of(Stream.concat(Stream.of(program), Stream.of(args)).toList())
                .withoutInheritedEnv()
                .env("PATH", path)
                .env("RAFTHTTP_JAVA_OPTS", "-XX:TieredStopAtLevel=1 " + Jvm.ASSERTIONS)
                .env(environment)
                .run();
    }

    private static Result rafthttp(String... args) throws IOException, InterruptedException {
        return run(home.resolve("bin/rafthttp"), args);
    }

    @Test
    void shouldUnpackIntoSingleDirectory() throws IOException {
        try (Stream<Path> top = Files.list(home.getParent());
                Stream<Path> files = Files.list(home)) {
            assertThat(top).containsExactly(home);
            assertThat(files)
                    .extracting(file -> file.getFileName().toString())
                    .containsExactlyInAnyOrder(
                            "bin",
                            "lib",
                            "licenses",
                            "systemd",
                            "LICENSE",
                            "NOTICE",
                            "README.md",
                            "raft.proto",
                            "session.proto");
        }
        assertThat(home.resolve("bin/rafthttp")).isExecutable();
        assertThat(home.resolve("lib")).isDirectoryNotContaining("glob:**{kvstore,sqlite,microraft}*");
    }

    @Test
    void shouldPrintVersion() throws Exception {
        assertThat(rafthttp("version")).isEqualTo(new Result(0, Version.current() + "\n", ""));
    }

    @Test
    void shouldListCommandsInHelp() throws Exception {
        Result result = rafthttp("help");

        assertThat(result.status()).isZero();
        assertThat(result.stdout()).contains("relay", "decode", "member-id");
        assertThat(result.stderr()).isEmpty();
    }

    @Test
    void shouldPrintEtcdCompatibleMemberAndClusterIds() throws Exception {
        Result result = rafthttp(
                "member-id",
                "--name=b",
                "--initial-cluster-token=lab",
                "--initial-cluster=a=http://127.0.0.1:11380,b=http://127.0.0.1:11381,c=http://127.0.0.1:11382");

        assertThat(result).isEqualTo(new Result(0, "member 2d6ad8dfaeaf7635\ncluster fa382b6b47c3c31\n", ""));
    }

    @Test
    void shouldListOptionsInRelayHelp() throws Exception {
        Result result = rafthttp("help", "relay");

        assertThat(result.status()).isZero();
        assertThat(result.stdout()).contains("Usage: rafthttp relay", "--targets");
        assertThat(result.stderr()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"rely, relay", "relays, relay", "sidekar, sidecar", "member, member-id"})
    void shouldSuggestCommandWhenNameIsMisspelled(String typo, String suggestion) throws Exception {
        Result result = rafthttp(typo);

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.stderr())
                .contains("unknown command \"" + typo + "\"", "Did you mean: rafthttp " + suggestion);
    }

    @Test
    void shouldCompleteCommandsAndOptionsInBash() throws Exception {
        Path script = Files.writeString(
                directory.resolve("completion"), rafthttp("completion", "bash").stdout());
        String tabs = """
                source "$0"
                tab() { COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMP_LINE=$*; _complete_rafthttp; \
                echo "${COMPREPLY[@]}"; }
                tab rafthttp dec; tab rafthttp relay --listen-up; tab rafthttp help sid
                """;

        assertThat(Command.of("bash", "-c", tabs, script).run().stdout())
                .isEqualTo("decode\n--listen-uplink\nsidecar\n");
    }

    @Test
    void shouldDecodeCapturedMessage() throws Exception {
        // A length-prefixed MsgHeartbeat from member 1 to member 2.
        byte[] frame = {0, 0, 0, 0, 0, 0, 0, 6, 0x08, 8, 0x10, 2, 0x18, 1};
        Path capture = Files.write(directory.resolve("capture"), frame);

        assertThat(rafthttp("decode", "--stream=message", "--json", capture.toString()))
                .isEqualTo(new Result(
                        0,
                        "{\"offset\":0,\"bytes\":14,\"message\":{\"type\":\"MsgHeartbeat\",\"to\":\"2\","
                                + "\"from\":\"1\"}}\n",
                        ""));
    }

    @Test
    void shouldStartWithZstdWhenTempDirectoryIsMissing() throws Exception {
        Command sidecar = SidecarLauncher.named("a")
                .options("--initial-cluster=a=" + FreeUrls.next(), "--peer-compression=zstd")
                .listenNode(FreeUrls.next())
                .snapshotDir(directory.resolve("snapshots"))
                .fromScript(home.resolve("bin/rafthttp"))
                .env("JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + directory.resolve("absent"));

        try (ChildProcess running = sidecar.start(directory.resolve("zstd.log"))) {
            await().until(() -> running.output().contains("node API listening on")
                    || !running.process().isAlive());

            assertThat(running.output()).contains("node API listening on");
        }
    }

    @Test
    void shouldRefuseToStartWhenArchiveIsUnpackedOverAnotherRelease() throws Exception {
        Path mixed = Distribution.unpack(Files.createDirectory(directory.resolve("mixed")));
        String current = "rafthttp-core-" + VERSION + ".jar";
        Files.copy(mixed.resolve("lib").resolve(current), mixed.resolve("lib/rafthttp-core-0.0.9.jar"));

        Result result = run(mixed.resolve("bin/rafthttp"), "version");

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.stdout()).isEmpty();
        assertThat(result.stderr())
                .contains(mixed.toRealPath().resolve("lib").toString(), "rafthttp-core-0.0.9.jar", current, "delete");
    }

    @Test
    void shouldKeepCountersOffDiskButAnswerJcmd() throws Exception {
        URI api = FreeUrls.next();
        Command sidecar = SidecarLauncher.named("a")
                .options("--initial-cluster=a=" + FreeUrls.next())
                .listenNode(api)
                .snapshotDir(directory.resolve("snapshots-jcmd"))
                .fromScript(home.resolve("bin/rafthttp"));

        try (ChildProcess running = sidecar.start(directory.resolve("jcmd.log"))) {
            running.awaitHealthy(api);
            long pid = running.process().pid();

            assertThat(Path.of("/proc/" + pid + "/maps")).content().doesNotContain("hsperfdata");
            assertThat(Command.of(Jvm.JAVA.resolveSibling("jcmd"), pid, "Thread.print")
                            .check())
                    .contains("Full thread dump");
        }
    }

    /** Creates a fake JDK whose {@code java} records its invocations. */
    private static Path jdk(String name, String... release) throws IOException {
        Path jdk = directory.resolve(name);
        Path java = Files.createDirectories(jdk.resolve("bin")).resolve("java");
        Files.writeString(
                java,
                "#!/bin/sh\n"
                        + "if [ \"$1\" = -version ]; then echo 'openjdk version \"17.0.1\"' >&2; set -- version; fi\n"
                        + "case $1 in version) echo version ;; *) echo command ;; esac >>" + jdk.resolve("calls")
                        + "\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        if (release.length > 0) {
            Files.write(jdk.resolve("release"), List.of(release));
        }
        return jdk;
    }

    private static Result decodeWith(Path jdk) throws Exception {
        return runWith(Map.of("JAVA_HOME", jdk.toString()), home.resolve("bin/rafthttp"), "decode");
    }

    @Test
    void shouldReadJavaVersionFromReleaseFile() throws Exception {
        Path jdk = jdk("jdk-17", "IMPLEMENTOR=\"N/A\"", "JAVA_VERSION=\"17.0.15\"");

        assertThat(decodeWith(jdk)).isEqualTo(new Result(0, "", ""));

        assertThat(jdk.resolve("calls")).hasContent("command");
    }

    @ParameterizedTest
    @ValueSource(strings = {"IMPLEMENTOR=\"N/A\"", ""})
    void shouldQueryJvmWhenReleaseFileHasNoVersion(String release) throws Exception {
        Path jdk = release.isEmpty() ? jdk("jdk-without-file") : jdk("jdk-without-version", release);

        assertThat(decodeWith(jdk)).isEqualTo(new Result(0, "", ""));

        assertThat(jdk.resolve("calls")).hasContent("version\ncommand");
    }

    @ParameterizedTest
    @ValueSource(strings = {"11.0.2", "1.8.0_412"})
    void shouldFailWhenJavaIsTooOld(String version) throws Exception {
        Path jdk = jdk("jdk-" + version, "JAVA_VERSION=\"" + version + "\"");

        Result result = decodeWith(jdk);

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.stderr()).contains("; set JAVA_HOME to Java 17 or later");
        assertThat(jdk.resolve("calls")).doesNotExist();
    }

    @Test
    void shouldUseSerialGcByDefault() throws Exception {
        Path log = directory.resolve("gc-default.log");

        Result result =
                runWith(Map.of("JAVA_OPTS", "-Xlog:gc:file=" + log), home.resolve("bin/rafthttp"), "sidecar", "--help");

        assertThat(result.status()).isZero();
        assertThat(log).content().contains("Using Serial");
    }

    @Test
    void shouldUseSerialGcWhenOnlyGcTuningOptionsAreSet() throws Exception {
        Path log = directory.resolve("gc-tuned.log");
        String options = "-XX:+UseStringDeduplication -XX:MaxGCPauseMillis=200 -XX:+UseGCOverheadLimit"
                + " -XX:+UseDynamicNumberOfGCThreads";

        Result result = runWith(
                Map.of("JAVA_OPTS", options + " -Xlog:gc:file=" + log),
                home.resolve("bin/rafthttp"),
                "sidecar",
                "--help");

        assertThat(result.status()).isZero();
        assertThat(log).content().contains("Using Serial");
    }

    @Test
    void shouldUseConfiguredGarbageCollector() throws Exception {
        Path log = directory.resolve("gc-configured.log");

        Result result = runWith(
                Map.of("JAVA_OPTS", "-Xlog:gc:file=" + log, "RAFTHTTP_JAVA_OPTS", "-XX:+UseG1GC"),
                home.resolve("bin/rafthttp"),
                "sidecar",
                "--help");

        assertThat(result.status()).isZero();
        assertThat(log).content().contains("Using G1");
    }

    @Test
    void shouldFindLibrariesWhenLauncherIsSymlink() throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("link"), home.resolve("bin/rafthttp"));

        assertThat(run(link, "version").stdout()).isEqualTo(Version.current() + "\n");
    }

    @Test
    void shouldFindLibrariesWhenBinDirectoryIsSymlink() throws Exception {
        Path other = Files.createDirectory(directory.resolve("usr"));
        Path bin = Files.createSymbolicLink(other.resolve("bin"), home.resolve("bin"));
        Path relative = Files.createSymbolicLink(other.resolve("rafthttp"), Path.of("bin/rafthttp"));

        assertThat(run(bin.resolve("rafthttp"), "version").stdout()).isEqualTo(Version.current() + "\n");
        assertThat(run(relative, "version").stdout()).isEqualTo(Version.current() + "\n");
    }
}
