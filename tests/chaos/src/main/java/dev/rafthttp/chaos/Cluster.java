package dev.rafthttp.chaos;

import static org.awaitility.pollinterval.IterativePollInterval.iterative;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A running cluster of three members. It is started from a compose file, and removed with all its data when it is
 * closed. Belongs to one thread, but any thread may use the members' stores.
 */
final class Cluster implements AutoCloseable {
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** The number of members. */
    static final int SIZE = NAMES.size();

    /** How long a start may take when the images are built. */
    private static final Duration START_PATIENCE = Duration.ofSeconds(60);

    private final Kind kind;
    private final Docker docker = new Docker();
    private final Compose compose;
    private final List<Member> members = new ArrayList<>();

    /**
     * Prepares a cluster; nothing runs yet.
     *
     * @param folder the folder of the compose files
     */
    Cluster(Kind kind, Path folder) {
        this.kind = kind;
        this.compose = new Compose(folder.resolve(kind.file()), kind.environment(), "rafthttp-test-" + kind.label());
    }

    /**
     * Starts the cluster, and waits until it is healthy.
     *
     * @throws ConditionTimeoutException if it does not become healthy
     */
    void start() throws InterruptedException {
        compose.up();
        Http http = new Http();
        for (String name : NAMES) {
            members.add(new Member(
                    name,
                    compose.container(kind.node(name)),
                    compose.container(kind.sidecar(name)),
                    kind.sidecar(name),
                    kind.store(http, members.size())));
        }
        awaitHealthy("start", START_PATIENCE);
    }

    Docker docker() {
        return docker;
    }

    List<Member> members() {
        return List.copyOf(members);
    }

    /** The network between the sidecars, or relays. */
    String peers() {
        return compose.network("peers");
    }

    /** The member that leads. Waits until there is one. */
    Member leader() throws InterruptedException {
        List<Member> leaders = new ArrayList<>();
        await("leader", START_PATIENCE).until(() -> {
            for (Member member : members) {
                if (member.store().isLeader()) {
                    leaders.add(member);
                }
            }
            return !leaders.isEmpty();
        });
        return leaders.get(leaders.size() - 1);
    }

    /**
     * Waits until a write through each member has been acknowledged, and each member has all these writes in its own
     * copy.
     *
     * @param occasion makes the keys of these writes different from others
     * @return how long that took
     */
    Duration awaitHealthy(String occasion, Duration patience) throws InterruptedException {
        long start = System.nanoTime();
        for (Member through : members) {
            String key = "probe-" + occasion + "-" + through;
            await("write through member " + through, patience).until(() -> {
                through.store().put(key, occasion);
                return true;
            });
            for (Member at : members) {
                await("write through member " + through + " at member " + at, patience)
                        .until(() -> at.store().get(key).isPresent());
            }
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Waits until all copies are equal, and returns one; empty if they do not become equal. */
    Optional<Replica> awaitEqualReplicas(Duration patience) throws InterruptedException {
        Set<Replica> replicas = new HashSet<>();
        try {
            await("equal replicas", patience).until(() -> {
                replicas.clear();
                for (Member member : members) {
                    replicas.add(member.store().replica());
                }
                return replicas.size() == 1;
            });
            return Optional.of(replicas.iterator().next());
        } catch (ConditionTimeoutException different) {
            return Optional.empty();
        }
    }

    /** A broken cluster responds with errors, and each poll takes the cores from the members, so polls back off. */
    private static ConditionFactory await(String what, Duration patience) {
        return Awaitility.await(what)
                .atMost(patience)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(iterative(last -> last.plus(last.dividedBy(30)), Duration.ofMillis(20)))
                .ignoreExceptionsMatching(failure -> !(failure instanceof InterruptedException));
    }

    /** Writes the containers' logs into a file. */
    void saveLogs(Path log) {
        compose.saveLogs(log);
    }

    @Override
    public void close() {
        compose.close();
    }

    @Override
    public String toString() {
        return compose.toString();
    }
}
