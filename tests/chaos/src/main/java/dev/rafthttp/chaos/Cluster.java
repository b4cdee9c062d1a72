package dev.rafthttp.chaos;

import static org.awaitility.pollinterval.IterativePollInterval.iterative;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A running cluster that starts with three members. It is started from a compose file, and removed with all its data when it is
 * closed. Belongs to one thread, but any thread may use the members' stores.
 */
final class Cluster implements AutoCloseable {
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** The member that can be added. */
    private static final String JOINER = "d";

    /** The exit status of a node or sidecar whose member was removed. */
    private static final int EXIT_REMOVED = 3;

    /** The initial number of members. */
    static final int SIZE = NAMES.size();

    /** How long a start may take when the images are built. */
    private static final Duration START_PATIENCE = Duration.ofMinutes(3);

    private final Kind kind;
    private final Docker docker = new Docker();
    private final Compose compose;
    private final Http http;
    private final List<Member> members = new ArrayList<>();
    private final List<Member> removed = new ArrayList<>();

    /**
     * Prepares a cluster; nothing runs yet.
     *
     * @param folder the folder of the compose files
     * @param timeout the time after which a request to a store is abandoned
     * @param variables more variables for the compose file, each as {@code NAME=VALUE}
     */
    Cluster(Kind kind, Path folder, Duration timeout, String... variables) {
        List<String> environment =
                Stream.concat(kind.environment().stream(), Stream.of(variables)).toList();
        this.http = new Http(timeout);
        this.kind = kind;
        this.compose = new Compose(folder.resolve(kind.file()), environment, "rafthttp-test-" + kind.label());
    }

    /**
     * Starts the cluster, and waits until it is healthy.
     *
     * @throws ConditionTimeoutException if it does not become healthy
     */
    void start() throws InterruptedException {
        compose.up();
        for (String name : NAMES) {
            members.add(member(name, members.size()));
        }
        awaitHealthy("start", START_PATIENCE);
    }

    private Member member(String name, int number) {
        return new Member(
                name,
                compose.container(kind.node(name)),
                compose.container(kind.sidecar(name)),
                kind.peerHost(name),
                kind.store(http, number));
    }

    /** Starts a fourth member, adds it to the Raft group, and waits until it accepts a write. */
    void addMember(Member through) {
        compose.join(kind.node(JOINER));
        Member joiner = member(JOINER, SIZE);
        members.add(joiner);
        // With one member down, the others have no quorum from the change until the new member responds.
        await("start of member " + joiner, START_PATIENCE)
                .until(() -> joiner.store().term() >= 0);
        await("addition of member " + joiner, START_PATIENCE)
                .untilAsserted(() -> raftStore(through).add(joiner));
        await("write through member " + joiner, START_PATIENCE)
                .untilAsserted(() -> joiner.store().put("joined", JOINER));
    }

    /** Removes a member from the Raft group, and does not stop its containers. */
    void removeMember(Member member, Member through) {
        members.remove(member);
        removed.add(member);
        await("removal of member " + member, START_PATIENCE)
                .untilAsserted(() -> raftStore(through).remove(member));
    }

    void makeLeader(Member member) {
        await("leadership of member " + member, START_PATIENCE).until(() -> {
            raftStore(member).transferLeadership(member);
            return member.store().isLeader();
        });
    }

    private RaftStore raftStore(Member member) {
        if (kind.hasMembershipChanges() && member.store() instanceof RaftStore store) {
            return store;
        }
        throw new IllegalStateException(kind.label() + " does not support membership changes");
    }

    /** Describes each node and sidecar that has exited, unless it was killed or has learned of its member's removal. */
    List<String> crashes() {
        List<String> crashes = new ArrayList<>();
        for (Member member : Stream.concat(members.stream(), removed.stream()).toList()) {
            Stream.of(member.node(), member.sidecar())
                    .distinct()
                    .forEach(container -> docker.exitStatus(container).ifPresent(status -> {
                        if (status != EXIT_REMOVED || !removed.contains(member)) {
                            String service = container.equals(member.node())
                                    ? kind.node(member.name())
                                    : kind.sidecar(member.name());
                            crashes.add(service + " exited with status " + status);
                        }
                    }));
        }
        return crashes;
    }

    Kind kind() {
        return kind;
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
    static ConditionFactory await(String what, Duration patience) {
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
