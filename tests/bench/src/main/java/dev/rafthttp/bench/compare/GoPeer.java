package dev.rafthttp.bench.compare;

import dev.rafthttp.testkit.Command;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The Go benchmark programs, which use etcd's transport. Each is built on first use.
 */
enum GoPeer {
    /** The latest etcd release, as pinned in {@code go.mod}. */
    NEWEST("go"),
    /** etcd 3.4, built from Debian's source package. */
    V3_4("go-3.4") {
        @Override
        List<String> files() {
            return List.of("main.go", "etcd34.go");
        }

        @Override
        Optional<String> missing(Path source) {
            return Files.isDirectory(ETCD_3_4)
                    ? Optional.empty()
                    : Optional.of(ETCD_3_4 + " not found; install golang-etcd-server-dev");
        }

        @Override
        Map<String, String> environment() {
            return Map.of("GO111MODULE", "off", "GOPATH", GO_PATH.toString());
        }

        @Override
        String etcd(Path source) {
            return "3.4";
        }
    };

    /** Install location of Debian's golang-etcd-server-dev package. */
    private static final Path GO_PATH = Path.of("/usr/share/gocode");

    private static final Path ETCD_3_4 = GO_PATH.resolve("src/go.etcd.io/etcd/etcdserver/api/rafthttp");

    private static final Pattern ETCD = Pattern.compile("go\\.etcd\\.io/etcd/server/v3 v(\\S+)");
    private static final Pattern MINOR = Pattern.compile("\\bgo ?1\\.(\\d+)");

    private final String label;

    GoPeer(String label) {
        this.label = label;
    }

    private static Path source(Path module) {
        return module.resolve("peers/go-rafthttp");
    }

    /**
     * Returns the reason this program cannot be built, or empty if all prerequisites are installed.
     *
     * @param module the directory of the bench module
     */
    private Optional<String> unavailableReason(Path module) throws IOException, InterruptedException {
        Path source = source(module);
        if (!Files.isDirectory(source)) {
            return Optional.of(source + " not found; run the benchmark from a source checkout");
        }
        boolean hasGo = Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, "go")));
        return hasGo ? missing(source) : Optional.of("go not found on the PATH");
    }

    /** Describes the missing prerequisite, if any. Assumes that the {@code go} command is installed. */
    Optional<String> missing(Path source) throws IOException, InterruptedException {
        int needed = minor(Files.readString(source.resolve("go.mod")));
        String installed = goVersion();
        return minor(installed) >= needed
                ? Optional.empty()
                : Optional.of("requires Go 1." + needed + ", found " + installed);
    }

    private static String goVersion() {
        return Command.of("go", "env", "GOVERSION").check().strip();
    }

    /** Returns the etcd version. */
    String etcd(Path source) throws IOException {
        Matcher matcher = ETCD.matcher(Files.readString(source.resolve("go.mod")));
        return matcher.find() ? matcher.group(1) : "(unknown version)";
    }

    /** Returns a description for table captions. */
    String description(Path module) throws IOException, InterruptedException {
        return "etcd " + etcd(source(module)) + " with " + goVersion();
    }

    private static int minor(String text) {
        Matcher matcher = MINOR.matcher(text);
        return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
    }

    /** Returns the {@code go build} arguments, relative to the source directory. */
    List<String> files() {
        return List.of(".");
    }

    /** Returns additional environment variables for the build. */
    Map<String, String> environment() {
        return Map.of();
    }

    /**
     * Returns the path of the executable, rebuilding it if it is out of date.
     *
     * @param module the directory of the bench module
     * @throws IllegalStateException if a prerequisite is missing
     */
    Path program(Path module) throws IOException, InterruptedException {
        Optional<String> reason = unavailableReason(module);
        if (reason.isPresent()) {
            throw new IllegalStateException(
                    "cannot build the benchmark of etcd " + etcd(source(module)) + ": " + reason.get());
        }
        Path source = source(module);
        Path program = module.resolve("target").resolve(label).toAbsolutePath();
        if (isNewer(program, source)) {
            return program;
        }
        List<String> command = new ArrayList<>(List.of("go", "build", "-o", program.toString()));
        command.addAll(files());
        Command.of(command)
                .in(source)
                .env(environment())
                .timeout(Duration.ofMinutes(20))
                .check();
        return program;
    }

    private static boolean isNewer(Path program, Path source) throws IOException {
        if (!Files.exists(program)) {
            return false;
        }
        try (Stream<Path> sources = Files.list(source)) {
            for (Path each : sources.toList()) {
                if (Files.getLastModifiedTime(each).compareTo(Files.getLastModifiedTime(program)) > 0) {
                    return false;
                }
            }
        }
        return true;
    }
}
