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

/** The peers in Go, which are etcd's own transport. Each is built when it is first needed, if what it needs is installed. */
public enum GoPeer {
    /** The newest, as {@code go.mod} says. */
    NEWEST("go"),
    /** That of etcd 3.4, from Debian's sources. */
    V3_4("go-3.4") {
        @Override
        List<String> files() {
            return List.of("main.go", "etcd34.go");
        }

        @Override
        Optional<String> missing(Path source) {
            return Files.isDirectory(ETCD_3_4)
                    ? Optional.empty()
                    : Optional.of("there is no " + ETCD_3_4 + "; install golang-etcd-server-dev");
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

    /** Where Debian's golang-etcd-server-dev puts its sources. */
    private static final Path GO_PATH = Path.of("/usr/share/gocode");

    private static final Path ETCD_3_4 = GO_PATH.resolve("src/go.etcd.io/etcd/etcdserver/api/rafthttp");

    private static final Pattern ETCD = Pattern.compile("go\\.etcd\\.io/etcd/server/v3 v(\\S+)");
    private static final Pattern MINOR = Pattern.compile("\\bgo ?1\\.(\\d+)");

    private final String label;

    GoPeer(String label) {
        this.label = label;
    }

    /** The peer with this name, if it is one of these. */
    public static Optional<GoPeer> find(String name) {
        return Stream.of(values()).filter(peer -> peer.label.equals(name)).findFirst();
    }

    private static Path source(Path module) {
        return module.resolve("peers/go-rafthttp");
    }

    /**
     * The reason why it cannot be built here; empty if it can.
     *
     * @param module the directory of this module in the checkout
     */
    public Optional<String> obstacle(Path module) throws IOException, InterruptedException {
        Path source = source(module);
        if (!Files.isDirectory(source)) {
            return Optional.of("there is no " + source + "; run from a checkout");
        }
        boolean hasGo = Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, "go")));
        return hasGo ? missing(source) : Optional.of("there is no go on the PATH; install it");
    }

    /** What is missing besides Go. */
    Optional<String> missing(Path source) throws IOException, InterruptedException {
        int needed = minor(Files.readString(source.resolve("go.mod")));
        String installed = goVersion();
        return minor(installed) >= needed
                ? Optional.empty()
                : Optional.of("it needs Go 1." + needed + ", and there is \"" + installed + "\"");
    }

    private static String goVersion() {
        return Command.of("go", "env", "GOVERSION").check().strip();
    }

    /** The version of etcd whose transport it is. */
    String etcd(Path source) throws IOException {
        Matcher matcher = ETCD.matcher(Files.readString(source.resolve("go.mod")));
        return matcher.find() ? matcher.group(1) : "of unknown version";
    }

    /** What it is, for the caption of a table. */
    public String description(Path module) throws IOException, InterruptedException {
        return label + " is etcd " + etcd(source(module)) + " with " + goVersion();
    }

    private static int minor(String text) {
        Matcher matcher = MINOR.matcher(text);
        return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
    }

    /** What {@code go build} compiles, in the directory of the sources. */
    List<String> files() {
        return List.of(".");
    }

    /** What its build needs beyond the environment of this process. */
    Map<String, String> environment() {
        return Map.of();
    }

    /**
     * The program, built if it is older than its sources.
     *
     * @param module the directory of this module in the checkout
     */
    public Path program(Path module) throws IOException, InterruptedException {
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

    /** The first word of its lines, and its name in options and tables. */
    @Override
    public String toString() {
        return label;
    }
}
