package dev.rafthttp.chaos;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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
     * @throws Await.TimedOutException if it does not become healthy
     */
    void start() throws Await.TimedOutException, InterruptedException {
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
    Member leader() throws Await.TimedOutException, InterruptedException {
        List<Member> leaders = new ArrayList<>();
        Await.until("leader", START_PATIENCE, () -> {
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
    Duration awaitHealthy(String occasion, Duration patience) throws Await.TimedOutException, InterruptedException {
        long start = System.nanoTime();
        for (Member through : members) {
            String key = "probe-" + occasion + "-" + through;
            Await.until("write through member " + through, patience, () -> {
                through.store().put(key, occasion);
                return true;
            });
            for (Member at : members) {
                Await.until(
                        "write through member " + through + " at member " + at,
                        patience,
                        () -> at.store().get(key).isPresent());
            }
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Waits until all copies are equal, and returns one; empty if they do not become equal. */
    Optional<Replica> awaitEqualReplicas(Duration patience) throws InterruptedException {
        Set<Replica> replicas = new HashSet<>();
        try {
            Await.until("equal replicas", patience, () -> {
                replicas.clear();
                for (Member member : members) {
                    replicas.add(member.store().replica());
                }
                return replicas.size() == 1;
            });
            return Optional.of(replicas.iterator().next());
        } catch (Await.TimedOutException different) {
            return Optional.empty();
        }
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
