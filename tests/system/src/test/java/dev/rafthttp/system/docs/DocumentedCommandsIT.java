package dev.rafthttp.system.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.system.Loopback;
import dev.rafthttp.system.dist.Distribution;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Jvm;
import dev.rafthttp.testkit.SidecarLauncher;
import dev.rafthttp.testkit.Toolchains;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs every command block in README.md, CONTRIBUTING.md, docs/ and the examples' READMEs verbatim, unless it is
 * marked as not run. See {@link
 * CommandBlock.Key} for the supported directives.
 */
class DocumentedCommandsIT {
    /** Comma-separated path prefixes of the pages to run. By default, all pages are run. */
    private static final String[] PAGE_PREFIXES = System.getProperty("page", "").split(",", -1);

    private static final Path CHECKOUT = Checkout.root();
    /** The checkout directories and files that documented commands refer to. */
    private static final List<String> SOURCES = List.of(
            "bin/rafthttp-example",
            "pom.xml",
            "clients",
            "examples",
            "rafthttp-core/src/main/proto",
            "rafthttp-core/src/test/resources/golden");
    /**
     * The JVM options for documented commands. They enable only the C1 compiler, so that short-lived JVMs start faster.
     */
    private static final String JVM = String.join(" ", Jvm.QUICK);

    @TempDir
    private static Path directory;

    private static Path home;

    @BeforeAll
    static void unpack() throws Exception {
        home = Distribution.unpack(directory);
        archiveClasses();
    }

    /**
     * Creates a CDS archive, which reduces startup time by a third. This is much faster than running {@code
     * bin/create-cache}.
     */
    private static void archiveClasses() throws Exception {
        URI node = FreeUrls.next();
        Command command = SidecarLauncher.member("1", "1")
                .peer("1", FreeUrls.next())
                .listenNode(node)
                .options("--shutdown-grace=100ms")
                .fromScript(home.resolve("bin/rafthttp"))
                .in(directory)
                .env("JAVA_HOME", System.getProperty("java.home"))
                .env("RAFTHTTP_JAVA_OPTS", JVM)
                .env("JAVA_OPTS", "-XX:ArchiveClassesAtExit=" + classArchive());
        try (ChildProcess sidecar = command.start(directory.resolve("cds-training.log"))) {
            sidecar.awaitHealthy(node).terminate();
        }
    }

    private static Path classArchive() {
        return directory.resolve("classes.jsa");
    }

    static List<String> pages() throws IOException {
        try (Stream<Path> docs = Files.walk(CHECKOUT.resolve("docs"))) {
            return Stream.concat(
                            Stream.of(
                                    "CONTRIBUTING.md",
                                    "examples/README.md",
                                    "examples/java-raft/README.md",
                                    "examples/library/README.md",
                                    "examples/minimal/README.md"),
                            docs.map(page -> CHECKOUT.relativize(page).toString()))
                    .filter(name ->
                            name.endsWith(".md") && Stream.of(PAGE_PREFIXES).anyMatch(name::startsWith))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void shouldRunReadmeCommands() throws Exception {
        run("README.md");
    }

    @Test
    void shouldPrintMessageWhenReadmeProgramRuns() throws Exception {
        String readme = Files.readString(CHECKOUT.resolve("README.md"));
        Matcher snippet = Pattern.compile("(?s)```java\\n(.*?)```").matcher(readme);
        assertThat(snippet.find()).isTrue();
        Path source = Files.writeString(directory.resolve("Hello.java"), snippet.group(1));

        try (Loopback loopback = new Loopback()) {
            assertThat(Command.of(loopback.command(Jvm.source(source).words())).check())
                    .contains("type: MsgApp", "hello");
        }
    }

    @Tag("docs")
    @ParameterizedTest
    @MethodSource("pages")
    void shouldRunDocumentedCommands(String page) throws Exception {
        run(page);
    }

    private static void run(String page) throws IOException {
        List<CommandBlock> blocks = CommandPage.blocks(page, Files.readAllLines(CHECKOUT.resolve(page)));
        Path scratch = Files.createTempDirectory(directory, "scratch");
        Map<String, String> environment = new HashMap<>(Toolchains.CARGO_ENVIRONMENT);
        environment.put("PATH", curl(scratch) + ":" + System.getenv("PATH"));
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("LC_ALL", "C.UTF-8");
        environment.put("RAFTHTTP_JAVA_OPTS", JVM + " -Xlog:cds*=off -XX:SharedArchiveFile=" + classArchive());
        try (PageRun run = new PageRun(page, workTree(), scratch, environment)) {
            for (CommandBlock block : blocks) {
                run.run(block);
            }
            run.stopTerminals();
        }
    }

    /** Returns a directory containing a curl wrapper that fails if the HTTP status is 400 or higher. */
    private static Path curl(Path scratch) throws IOException {
        Path tools = Files.createDirectory(scratch.resolve("tools"));
        Path curl = Files.writeString(
                tools.resolve("curl"),
                "#!/bin/sh\nexec " + Command.find("curl") + " --fail-with-body --silent --show-error \"$@\"\n");
        assertThat(curl.toFile().setExecutable(true)).isTrue();
        return tools;
    }

    /** Creates a directory that mimics a built checkout, backed by the unpacked distribution. */
    private static Path workTree() throws IOException {
        Path tree = Files.createTempDirectory(directory, "page");
        Files.createDirectory(tree.resolve("bin"));
        // This launcher behaves like bin/rafthttp in a checkout, but skips the build step.
        Path launcher = Files.writeString(tree.resolve("bin/rafthttp"), """
                #!/bin/sh
                case $1 in demo | node) exec '%s' "$@" ;; esac
                exec '%s' "$@"
                """.formatted(
                        CHECKOUT.resolve("examples/microraft/bin/kvstore"), home.resolve("bin/rafthttp")));
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        // The examples' launcher is the real one, with a build step that does nothing.
        Files.writeString(
                tree.resolve("bin/build.sh"), Files.readString(CHECKOUT.resolve("bin/build.sh")) + "build() { :; }\n");
        Files.createDirectories(tree.resolve("apps/dist/target/rafthttp"));
        Files.createSymbolicLink(tree.resolve("apps/dist/target/rafthttp/lib"), home.resolve("lib"));
        for (String each : SOURCES) {
            copy(CHECKOUT.resolve(each), tree.resolve(each));
        }
        return tree;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, to.resolve(from.relativize(each)));
            }
        }
    }
}
