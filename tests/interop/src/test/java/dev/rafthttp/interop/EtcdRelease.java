package dev.rafthttp.interop;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The binaries of one etcd version, as located by {@code .ci/etcd}.
 *
 * @param snapshotTool the snapshot restore tool: etcdutl, or etcdctl before 3.5
 * @param flags additional version-specific member flags
 */
record EtcdRelease(String version, String etcd, String etcdctl, String snapshotTool, List<String> flags) {
    /**
     * The system property that selects the etcd version. If it is not set, the tests use the oldest version, which is
     * the one that Debian ships.
     */
    private static final String PROPERTY = "etcd.version";

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Returns the versions listed in {@code .ci/etcd-versions}, oldest first. */
    static List<String> versions() {
        return Command.of(script(), "versions").timeout(TIMEOUT).check().lines().toList();
    }

    /** Returns the release with the given version, or throws if it is not installed. */
    static EtcdRelease of(String version) {
        Path directory = directory(version)
                .orElseThrow(() -> new IllegalStateException(
                        "etcd " + version + " is not installed; run .ci/etcd install " + version));
        return new EtcdRelease(
                version,
                directory.resolve("etcd").toString(),
                tool("etcdctl", version),
                tool(minor(version) < 5 ? "etcdctl" : "etcdutl", version),
                List.of());
    }

    private static Optional<Path> directory(String version) {
        try {
            return Optional.of(Path.of(Command.of(script(), "dir", version)
                    .timeout(TIMEOUT)
                    .check()
                    .strip()));
        } catch (Command.FailedException missing) {
            return Optional.empty();
        }
    }

    /** Returns the path of a tool. If this etcd version lacks the tool, uses the next newer version that has it. */
    private static String tool(String name, String version) {
        List<String> versions = versions();
        return versions.subList(Math.max(0, versions.indexOf(version)), versions.size()).stream()
                .flatMap(each -> directory(each).stream())
                .map(directory -> directory.resolve(name))
                .filter(Files::isExecutable)
                .findFirst()
                .map(Path::toString)
                .orElse(name);
    }

    /** Returns the release selected for this test run, or throws if it is not installed. */
    static EtcdRelease forTests() {
        return of(System.getProperty(PROPERTY, versions().get(0)));
    }

    private static String script() {
        return Checkout.resolve(".ci/etcd").toString();
    }

    /** Returns a copy whose members run corruption checks at startup and then at the given interval. */
    EtcdRelease withCorruptionChecks(Duration interval) {
        String seconds = interval.toSeconds() + "s";
        return new EtcdRelease(
                version,
                etcd,
                etcdctl,
                snapshotTool,
                minor() < 6
                        ? List.of(
                                "--experimental-initial-corrupt-check", "--experimental-corrupt-check-time=" + seconds)
                        : List.of("--feature-gates=InitialCorruptCheck=true", "--corrupt-check-time=" + seconds));
    }

    /** Returns the minor version, such as 6 for 3.6.16. */
    int minor() {
        return minor(version);
    }

    private static int minor(String version) {
        return Integer.parseInt(version.split("\\.")[1]);
    }

    /** Returns the cluster version, such as {@code 3.6.0} for 3.6.16. */
    String clusterVersion() {
        return "3." + minor() + ".0";
    }

    @Override
    public String toString() {
        return "etcd " + version;
    }
}
