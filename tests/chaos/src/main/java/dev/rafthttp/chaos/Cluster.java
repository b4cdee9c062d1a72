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
 * A cluster that is defined by a compose file and starts with three members. Closing it deletes the containers and
 * their data. This class is not thread-safe, but the members' store clients are.
 */
final class Cluster implements AutoCloseable {
    private static final List<String> NAMES = List.of("a", "b", "c");

    /** Name of the member that {@link #addMember} adds. */
    private static final String JOINER = "d";

    /** Exit status of a node or sidecar after its member is removed. */
    private static final int EXIT_REMOVED = 3;

    /** The initial number of members. */
    static final int SIZE = NAMES.size();

    /** Startup timeout, assuming that the images are already built. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    private final Kind kind;
    private final Docker docker = new Docker();
    private final Compose compose;
    private final Http http;
    private final List<Member> members = new ArrayList<>();
    private final List<Member> removed = new ArrayList<>();

    /**
     * Creates a cluster without starting it.
     *
     * @param directory the directory that contains the compose files
     * @param timeout the timeout for requests to a store
     * @param variables additional compose file variables, each as {@code NAME=VALUE}
     */
    Cluster(Kind kind, Path directory, Duration timeout, String... variables) {
        List<String> environment =
                Stream.concat(kind.environment().stream(), Stream.of(variables)).toList();
        this.http = new Http(timeout);
        this.kind = kind;
        this.compose = new Compose(directory.resolve(kind.file()), environment, "rafthttp-test-" + kind.label());
    }

    /**
     * Starts the cluster and waits until it is healthy.
     *
     * @throws ConditionTimeoutException if the cluster does not become healthy
     */
    void start() throws InterruptedException {
        compose.up();
        for (String name : NAMES) {
            members.add(member(name, members.size()));
        }
        awaitHealthy("start", START_TIMEOUT);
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
        // Wait for the new member to start before adding it. If another member is down, the enlarged cluster cannot
        // reach a quorum without the new member.
        await("member " + joiner + " to start", START_TIMEOUT)
                .until(() -> joiner.store().term() >= 0);
        await("member " + joiner + " to be added", START_TIMEOUT)
                .untilAsserted(() -> raftStore(through).add(joiner));
        await("member " + joiner + " to accept a write", START_TIMEOUT)
                .untilAsserted(() -> joiner.store().put("joined", JOINER));
    }

    /** Removes a member from the Raft group and leaves its containers running. */
    void removeMember(Member member, Member through) {
        members.remove(member);
        removed.add(member);
        await("member " + member + " to be removed", START_TIMEOUT)
                .untilAsserted(() -> raftStore(through).remove(member));
    }

    void makeLeader(Member member) {
        await("member " + member + " to become leader", START_TIMEOUT).until(() -> {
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

    /**
     * Describes each container that exited unexpectedly. Ignores containers that the test killed and members that shut
     * down because they were removed.
     */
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

    /** Returns the name of the network that connects the sidecars or relays. */
    String peers() {
        return compose.network("peers");
    }

    /** Waits for a leader and returns it. */
    Member leader() throws InterruptedException {
        List<Member> leaders = new ArrayList<>();
        await("leader", START_TIMEOUT).until(() -> {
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
     * Writes through each member and waits until every write is visible on every member.
     *
     * @param tag a tag that makes the probe keys unique
     * @return the elapsed time
     */
    Duration awaitHealthy(String tag, Duration timeout) throws InterruptedException {
        long start = System.nanoTime();
        for (Member through : members) {
            String key = "probe-" + tag + "-" + through;
            await("member " + through + " to accept a write", timeout).until(() -> {
                through.store().put(key, tag);
                return true;
            });
            for (Member at : members) {
                await("write to replicate from member " + through + " to member " + at, timeout)
                        .until(() -> at.store().get(key).isPresent());
            }
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /** Waits for the replicas to converge and returns their state, or empty on timeout. */
    Optional<Replica> awaitEqualReplicas(Duration timeout) throws InterruptedException {
        Set<Replica> replicas = new HashSet<>();
        try {
            await("equal replicas", timeout).until(() -> {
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

    /**
     * Returns an Awaitility condition that ignores request errors. The poll interval increases over time, because
     * polling competes with the members for CPU.
     */
    static ConditionFactory await(String description, Duration timeout) {
        return Awaitility.await(description)
                .atMost(timeout)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(iterative(last -> last.plus(last.dividedBy(30)), Duration.ofMillis(20)))
                .ignoreExceptionsMatching(failure -> !(failure instanceof InterruptedException));
    }

    /** Saves the container logs to a file. */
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
