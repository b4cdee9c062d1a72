package dev.rafthttp.junit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.nemesis.FaultTesting;
import dev.rafthttp.nemesis.TestCluster;
import dev.rafthttp.nemesis.run.NodeControl;
import dev.rafthttp.sidecar.WarmUpExchange;
import dev.rafthttp.sidecarclient.SidecarClient;
import java.io.IOException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sidecars of a test cluster, in the test's JVM and on free loopback ports. Each sidecar starts with the others as
 * its peers. Closing the cluster fails the test if it violated a Raft safety property:
 *
 * <pre>{@code
 * try (RaftCluster cluster = RaftCluster.start("a", "b", "c")) {
 *     // Start a node for each member with cluster.clientBuilder(member), and keep writing.
 *     cluster.runNemesis();
 * }
 * }</pre>
 *
 * <p>Close it on the thread that started it. The other methods are thread-safe.
 */
public final class RaftCluster extends RaftNetwork implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftCluster.class);

    @GuardedBy("RaftCluster.class") private static boolean isWarm;

    private final TestCluster sidecars;
    private boolean isClosed;

    private RaftCluster(List<String> members) {
        super(members);
        Map<MemberId, String> namesById = new LinkedHashMap<>();
        members.forEach(name -> namesById.put(MemberId.fromServerId(name), name));
        sidecars = new TestCluster(new ClusterId(1), namesById, () -> {}, messages::add);
    }

    /** Starts a sidecar for each name, and returns when all are ready. A hexadecimal name is also the member's ID. */
    public static RaftCluster start(String... members) {
        warmUp();
        RaftCluster cluster = new RaftCluster(List.of(members));
        try {
            cluster.sidecars.start();
        } catch (Throwable e) {
            cluster.sidecars.close();
            throw e;
        }
        return cluster;
    }

    /** In a cold JVM, the first round trip can take many election timeouts. */
    private static synchronized void warmUp() {
        if (!isWarm) {
            try {
                WarmUpExchange.run();
                isWarm = true;
            } catch (IOException | RuntimeException e) {
                LOG.warn("warm-up failed; the first message may be slow", e);
            }
        }
    }

    private TestCluster.Member member(String name) {
        return sidecars.description().members().get(members().indexOf(known(name)));
    }

    @Override
    public MemberId id(String member) {
        return member(member).id();
    }

    @Override
    public ClusterId cluster() {
        return sidecars.description().cluster();
    }

    /** Returns the URL of the dashboard and HTTP API of the whole cluster. */
    public URI url() {
        return sidecars.description().url();
    }

    /** Returns the URL at which the other members reach a member. */
    public URI peerUrl(String member) {
        return member(member).peerUrl();
    }

    /** Returns the URL at which a member's node connects to its sidecar. */
    public URI sessionUrl(String member) {
        return member(member).sessionUrl();
    }

    /** Returns a builder for the transport of a member's node. The caller must start and close the transport. */
    public SidecarClient.Builder clientBuilder(String member) {
        return SidecarClient.builder(sessionUrl(member), id(member), cluster());
    }

    /** Kills or starts the node of a member. */
    @FunctionalInterface
    public interface NodeAction {
        /** Called on the thread that runs the nemesis. An exception fails the run. */
        void run(String member) throws Exception;
    }

    /**
     * Lets the nemesis restart nodes, which tests what they store.
     *
     * @param kill stops a node at once, without a flush or a leadership transfer, and closes its client
     * @param start starts a node from its stored data. It must not wait for a leader, because the node may be isolated
     */
    public void enableRestarts(NodeAction kill, NodeAction start) {
        control = Optional.of((action, members) -> {
            for (String member : members) {
                (action == NodeControl.Action.KILL ? kill : start).run(member);
            }
        });
    }

    /**
     * Reports what a member's node has applied. Two digests for one index violate state machine safety. Performs no
     * I/O, so the node may call it from its own thread.
     *
     * @param index the unsigned index of the log entry
     * @param digest a digest of the state after that entry, with 1 to 128 characters
     * @throws IllegalArgumentException if the digest is empty or too long
     */
    public void reportApplied(String member, long index, String digest) {
        nemesis().applied(id(member), index, digest);
    }

    /** Lets a run pass although a voter reports no applied entries while others do, as a witness would. */
    public void ignoreStateMachineProgress() {
        nemesis().ignore("state-machine-progress");
    }

    @Override
    FaultTesting testing() {
        return sidecars.testing();
    }

    /**
     * Stops the sidecars. Does nothing if they have been stopped. Logs a warning if no message was checked.
     *
     * @throws AssertionError on a safety violation that the nemesis has not reported
     */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            try (sidecars) {
                requirePass(sidecars.finish());
                missingEvidence(safety()).ifPresent(reason -> LOG.warn("safety of the {} was {}", this, reason));
            }
        }
    }

    @Override
    public String toString() {
        return "test cluster of " + members();
    }
}
