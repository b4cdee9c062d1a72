package dev.rafthttp.conformance;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.rafthttp.conformance.cases.UnsupportedFeatureException;
import dev.rafthttp.conformance.member.Dialect;
import dev.rafthttp.testkit.Jvm;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

/** Runs the conformance suite against the sidecar and the relay. */
class ConformanceIT {
    private static final int TIMEOUT_FACTOR = 10;

    @TempDir
    private Path directory;

    @TestFactory
    Stream<DynamicTest> shouldPassAsSidecarInPushDialect() throws Exception {
        return sidecar(Dialect.PUSH);
    }

    @TestFactory
    Stream<DynamicTest> shouldPassAsSidecarInEtcdDialect() throws Exception {
        return sidecar(Dialect.ETCD);
    }

    @TestFactory
    @Tag("conformance")
    Stream<DynamicTest> shouldPassAsRelay() throws Exception {
        return run(
                Dialect.ETCD,
                Set.of("msgapp.corrupt", "msgapp.entries"),
                "relay",
                "--initial-cluster={initial-cluster}",
                "--initial-cluster-token={token}",
                "--targets={targets}",
                "--listen-node={node-url}",
                "--state-dir={dir}/state");
    }

    private Stream<DynamicTest> sidecar(Dialect dialect) throws Exception {
        return run(
                dialect,
                Set.of("capture.3.7-msgappv2-random", "removed.post"),
                "sidecar",
                "--member-id={member}",
                "--cluster-id={cluster}",
                "--peer={member}={url}",
                "--peer={peer}={peer-url}",
                "--peer={other}={other-url}",
                "--peer-dialect=" + dialect.name().toLowerCase(Locale.ROOT),
                "--peer-compression=zstd",
                "--listen-node={node-url}",
                "--snapshot-dir={dir}/snapshots");
    }

    /** Runs the suite. Fails if a required case is skipped or an optional feature is unsupported. */
    private Stream<DynamicTest> run(Dialect dialect, Set<String> required, String... args) throws Exception {
        return Suite.start(Jvm.rafthttp(List.of(args)).words(), dialect, "", TIMEOUT_FACTOR, directory)
                .map(test -> dynamicTest(test.getDisplayName(), () -> {
                    try {
                        test.getExecutable().execute();
                    } catch (TestAbortedException skipped) {
                        if (skipped instanceof UnsupportedFeatureException
                                || required.contains(test.getDisplayName())) {
                            throw new AssertionError(test.getDisplayName() + " was skipped", skipped);
                        }
                        throw skipped;
                    }
                }));
    }
}
