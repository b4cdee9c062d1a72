package dev.rafthttp.interop;

import dev.rafthttp.testkit.AcknowledgedWrites;
import dev.rafthttp.testkit.WriteLoad;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for ordered scenarios that share one cluster. After each scenario it checks that all members are healthy
 * and consistent, that no acknowledged put was lost, and that etcd logged no unexpected warnings.
 *
 * <p>The cluster is replaced after a failed scenario, which may have left its membership half changed.
 */
@ExtendWith(ClusterScenarios.FailureTracker.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ClusterScenarios {
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    final Topology.Form form;
    EtcdRelease release;
    AcknowledgedWrites written = new AcknowledgedWrites();
    EtcdCluster cluster;
    LogAudit audit;
    Path directory;
    private boolean failed;
    private int clusterCount;

    /** Marks the cluster for replacement when a scenario or one of its postconditions fails. */
    static final class FailureTracker implements AfterTestExecutionCallback, TestWatcher {
        @Override
        public void afterTestExecution(ExtensionContext context) {
            if (context.getExecutionException().isPresent()) {
                markFailed(context);
            }
        }

        @Override
        public void testFailed(ExtensionContext context, Throwable cause) {
            markFailed(context);
        }

        private static void markFailed(ExtensionContext context) {
            ((ClusterScenarios) context.getRequiredTestInstance()).failed = true;
        }
    }

    ClusterScenarios(Topology.Form form) {
        this.form = form;
    }

    @BeforeAll
    void startCluster(
            @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        this.directory = directory;
        release = EtcdRelease.forTests();
        newCluster();
    }

    private void newCluster() {
        written = new AcknowledgedWrites();
        // A low snapshot count makes the leader compact its log sooner. Compaction still retains 5,000 entries.
        cluster = EtcdCluster.start(
                release, form, directory.resolve("cluster-" + ++clusterCount), "--snapshot-count=100");
        clusterStarted();
    }

    /** Called when a new cluster first becomes healthy. */
    void clusterStarted() {}

    @BeforeEach
    void replaceClusterIfFailed() {
        if (failed) {
            stopCluster();
            newCluster();
            failed = false;
        }
        audit = new LogAudit(cluster);
    }

    @AfterEach
    void assertClusterInvariants() {
        if (hasFailed()) {
            return;
        }
        cluster.awaitHealthy();
        cluster.assertSameHash();
        Puts.assertRetained(written, cluster.client(cluster.members().get(0)));
        audit.assertNoUnexpectedWarnings();
    }

    @AfterAll
    void stopCluster() {
        EtcdCluster stopped = cluster;
        cluster = null;
        if (stopped != null) {
            stopped.close();
        }
    }

    /** Returns whether the current scenario failed, in which case its postconditions are skipped. */
    boolean hasFailed() {
        return failed;
    }

    static void awaitPuts(WriteLoad load, int count) {
        load.awaitMore(count, TIMEOUT);
    }
}
