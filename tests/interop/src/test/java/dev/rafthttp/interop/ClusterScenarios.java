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
 * One cluster that goes through a class's scenarios in their order, and what must hold after each: all members are
 * healthy and agree, no acknowledged put is lost, and etcd complains of nothing but what the scenario broke. After a
 * scenario that fails the next one gets a cluster of its own: the old one may be without a member, or have one too many.
 */
@ExtendWith(ClusterScenarios.FailureTracker.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ClusterScenarios {
    static final Duration PATIENCE = Duration.ofMinutes(3);

    final Topology.Form form;
    EtcdRelease release;
    AcknowledgedWrites written = new AcknowledgedWrites();
    EtcdCluster cluster;
    LogAudit audit;
    Path folder;
    private boolean spoiled;
    private int started;

    /** Tells a class's instance which of its scenarios failed, be it in itself or in what must hold after it. */
    static final class FailureTracker implements AfterTestExecutionCallback, TestWatcher {
        @Override
        public void afterTestExecution(ExtensionContext context) {
            if (context.getExecutionException().isPresent()) {
                spoil(context);
            }
        }

        @Override
        public void testFailed(ExtensionContext context, Throwable cause) {
            spoil(context);
        }

        private static void spoil(ExtensionContext context) {
            ((ClusterScenarios) context.getRequiredTestInstance()).spoiled = true;
        }
    }

    ClusterScenarios(Topology.Form form) {
        this.form = form;
    }

    @BeforeAll
    void startCluster(@TempDir(factory = MemoryFolder.class, cleanup = CleanupMode.ON_SUCCESS) Path folder) {
        this.folder = folder;
        release = EtcdRelease.forTests();
        newCluster();
    }

    private void newCluster() {
        written = new AcknowledgedWrites();
        // A leader keeps 5,000 entries beyond its last snapshot; a small count makes it take one often enough to
        // matter.
        cluster = EtcdCluster.start(release, form, folder.resolve("cluster-" + ++started), "--snapshot-count=100");
        clusterStarted();
    }

    /** Called when a cluster is healthy for the first time. */
    void clusterStarted() {}

    @BeforeEach
    void beginWithASoundCluster() {
        if (spoiled) {
            stopCluster();
            newCluster();
            spoiled = false;
        }
        audit = new LogAudit(cluster);
    }

    @AfterEach
    void holdTheClusterToItsPromises() {
        if (hasFailed()) {
            return;
        }
        cluster.awaitHealthy();
        cluster.assertSameHash();
        Puts.assertKept(written, cluster.client(cluster.members().get(0)));
        audit.assertAllExplained();
    }

    @AfterAll
    void stopCluster() {
        EtcdCluster stopped = cluster;
        cluster = null;
        if (stopped != null) {
            stopped.close();
        }
    }

    /** Whether the scenario has failed, so that nothing need hold any more. */
    boolean hasFailed() {
        return spoiled;
    }

    static void awaitPuts(WriteLoad load, int more) {
        load.awaitMore(more, PATIENCE);
    }
}
