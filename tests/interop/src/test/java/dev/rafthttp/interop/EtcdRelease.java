package dev.rafthttp.interop;

import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.Command;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The programs of one version of etcd, as {@code .ci/etcd} finds them.
 *
 * @param restorer restores snapshots: etcdctl before there was etcdutl
 * @param flags that its members start with, since the names of some differ from version to version
 */
record EtcdRelease(String version, String etcd, String etcdctl, String restorer, List<String> flags) {
    /** The system property that chooses the version for tests. Without it, they take the oldest, which is Debian's. */
    private static final String PROPERTY = "etcd.version";

    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** All versions that {@code .ci/etcd-versions} names, oldest first. */
    static List<String> versions() {
        return Command.of(script(), "versions").timeout(LIMIT).check().lines().toList();
    }

    /** The programs of a version. Fails if it is not installed. */
    static EtcdRelease of(String version) {
        Path folder = folder(version)
                .orElseThrow(() ->
                        new IllegalStateException("etcd " + version + " is missing: .ci/etcd install " + version));
        return new EtcdRelease(
                version,
                folder.resolve("etcd").toString(),
                tool("etcdctl", version),
                tool(minor(version) < 5 ? "etcdctl" : "etcdutl", version),
                List.of());
    }

    private static Optional<Path> folder(String version) {
        try {
            return Optional.of(Path.of(Command.of(script(), "folder", version)
                    .timeout(LIMIT)
                    .check()
                    .strip()));
        } catch (Command.FailedException missing) {
            return Optional.empty();
        }
    }

    /** That of this version, or of the next version that has it. */
    private static String tool(String name, String version) {
        List<String> versions = versions();
        return versions.subList(Math.max(0, versions.indexOf(version)), versions.size()).stream()
                .flatMap(each -> folder(each).stream())
                .map(folder -> folder.resolve(name))
                .filter(Files::isExecutable)
                .findFirst()
                .map(Path::toString)
                .orElse(name);
    }

    /** The version that tests use. Fails if it is missing. */
    static EtcdRelease forTests() {
        return of(System.getProperty(PROPERTY, versions().get(0)));
    }

    private static String script() {
        return Checkout.resolve(".ci/etcd").toString();
    }

    /** The same, whose members compare their data with that of their peers when they start, and then in this interval. */
    EtcdRelease withCorruptionChecks(Duration interval) {
        String seconds = interval.toSeconds() + "s";
        return new EtcdRelease(
                version,
                etcd,
                etcdctl,
                restorer,
                minor() < 6
                        ? List.of(
                                "--experimental-initial-corrupt-check", "--experimental-corrupt-check-time=" + seconds)
                        : List.of("--feature-gates=InitialCorruptCheck=true", "--corrupt-check-time=" + seconds));
    }

    /** The number of its minor version: 6 of 3.6.16. */
    int minor() {
        return minor(version);
    }

    private static int minor(String version) {
        return Integer.parseInt(version.split("\\.")[1]);
    }

    /** {@code 3.6.0} of 3.6.16, as clusters have it. */
    String clusterVersion() {
        return "3." + minor() + ".0";
    }

    @Override
    public String toString() {
        return "etcd " + version;
    }
}
