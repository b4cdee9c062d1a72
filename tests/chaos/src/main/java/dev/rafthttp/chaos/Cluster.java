package dev.rafthttp.chaos;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;

import dev.rafthttp.chaos.WriteCheck.Replica;
import dev.rafthttp.testkit.Command;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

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

    /** What a sidecar logs when a session begins. */
    private static final String ATTACHED = "node attached";

    /** The initial number of members. */
    static final int SIZE = NAMES.size();

    /** Where the containers' logs are saved, relative to the checkout. */
    static final String LOG_DIRECTORY = "tests/chaos/target";

    /** Startup timeout, assuming that the images are already built. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    /** How long a cluster that has accepted a write may take for the next check. A sidecar may still be starting. */
    private static final Duration CONTRACT_TIMEOUT = Duration.ofSeconds(30);

    private final Kind kind;
    private final Path checkout;
    private final Docker docker;
    private final Compose compose;
    private final Http http;
    private final Consumer<String> progress;
    private final Waits waits;
    private final List<Member> members = new ArrayList<>();
    private final List<Member> removed = new ArrayList<>();
    private final SafetyEvidence evidence = new SafetyEvidence();
    private final Runnable removal = this::removeDuringShutdown;
    private int steps;

    /**
     * Creates a cluster without starting it.
     *
     * @param ownFile the user's compose file, for {@link Kind#OWN}
     * @param tls whether the sidecars use mutual TLS; see {@link Kind#supportsTls}
     * @param timeout the timeout for requests to a store
     * @param variables additional compose file variables, each as {@code NAME=VALUE}
     * @throws TestFailure if the compose files are invalid
     */
    Cluster(
            Kind kind,
            Path checkout,
            Optional<Path> ownFile,
            boolean tls,
            Duration timeout,
            PrintStream out,
            String... variables) {
        List<String> environment = new ArrayList<>(kind.environment());
        environment.addAll(List.of(variables));
        List<Path> files = new ArrayList<>();
        kind.files().forEach(file -> files.add(checkout.resolve(file)));
        ownFile.ifPresent(files::add);
        Path nodeFile = files.get(files.size() - 1);
        if (tls) {
            files.add(checkout.resolve(Kind.TLS_FILE));
            environment.add("RAFTHTTP=" + checkout);
        }
        Map<String, URI> urls = new HashMap<>();
        NAMES.forEach(name -> urls.put(name, kind.clientUrl(urls.size())));
        if (kind.hasMembershipChanges()) {
            urls.put(JOINER, kind.clientUrl(SIZE));
        }
        String project = "rafthttp-test-" + kind.label();
        this.kind = kind;
        this.checkout = checkout;
        this.http = new Http(urls, timeout);
        this.compose = new Compose(files, nodeFile, environment, project);
        this.docker = new Docker(project + "-helper");
        this.progress = line -> out.println(kind.label() + ": " + line);
        this.waits = new Waits(progress, () -> {
            checkSafety();
            checkContainers();
        });
        compose.validate();
    }

    /** Removes the containers if a signal ends the JVM before {@link #close}. */
    void removeOnInterrupt() {
        Shutdown.register(removal);
    }

    private void removeDuringShutdown() {
        progress.accept("interrupted; removing the containers");
        Shutdown.execute(docker.removeHelperCommand());
        Shutdown.execute(compose.downCommand());
    }

    /**
     * Starts the cluster, prints its images, and checks that the nodes serve the tests' requests.
     *
     * @throws TestFailure if they do not, or a container exits
     */
    void start() throws InterruptedException {
        // An earlier run may have left its containers and data.
        Command.of(docker.removeHelperCommand()).check();
        compose.close();
        if (kind == Kind.OWN) {
            Docker.build("rafthttp", checkout, progress);
            // Otherwise the tests would pass on an image from before the user's last change.
            progress.accept("building the nodes, if their file has a build");
            NAMES.forEach(name -> compose.build(kind.node(name)));
            compose.create();
            NAMES.forEach(name -> docker.disableRestarts(compose.container(kind.node(name))));
        } else if (Docker.buildsImages()) {
            progress.accept("building the images" + Docker.BUILD_NOTE);
            compose.build();
        }
        compose.up();
        NAMES.forEach(name -> members.add(member(name)));
        services().entrySet().stream()
                .collect(groupingBy(
                        each -> docker.describe(each.getKey()),
                        LinkedHashMap::new,
                        mapping(Map.Entry::getValue, joining(", "))))
                .forEach((image, services) -> progress.accept(services + ": image " + image));
        if (kind == Kind.OWN) {
            for (Member member : members) {
                awaitSession(member);
            }
        }
        new Contract(members(), waits, START_TIMEOUT, kind == Kind.OWN ? CONTRACT_TIMEOUT : START_TIMEOUT).check();
    }

    /** A node that still uses a transport of its own would pass, because most faults would not reach it. */
    private void awaitSession(Member member) throws InterruptedException {
        await(
                "node " + member + " to connect to its sidecar at $RAFT_SIDECAR",
                START_TIMEOUT,
                () -> Waits.require(
                        docker.log(member.sidecar()).contains(ATTACHED),
                        () -> "the last line of its log is "
                                + Http.quoted(
                                        docker.endOfLog(member.node()).lines().reduce("", (earlier, line) -> line))));
    }

    private Member member(String name) {
        return new Member(
                name,
                compose.container(kind.node(name)),
                compose.container(kind.sidecar(name)),
                kind.peerHost(name),
                kind.store(http, name));
    }

    /** Starts a fourth member, adds it to the Raft group, and waits until it accepts a write. */
    void addMember(Member through) throws InterruptedException {
        compose.join(kind.node(JOINER));
        Member joiner = member(JOINER);
        members.add(joiner);
        // Wait for the new member to start before adding it. If another member is down, the enlarged cluster cannot
        // reach a quorum without the new member.
        await(
                "member " + joiner + " to start",
                START_TIMEOUT,
                () -> joiner.store().status());
        await(
                "member " + joiner + " to be added",
                START_TIMEOUT,
                () -> kvStore(through).add(joiner));
        await(
                "member " + joiner + " to accept a write",
                START_TIMEOUT,
                () -> joiner.store().put("joined", JOINER));
    }

    /** Removes a member from the Raft group and leaves its containers running. */
    void removeMember(Member member, Member through) throws InterruptedException {
        members.remove(member);
        removed.add(member);
        await(
                "member " + member + " to be removed",
                START_TIMEOUT,
                () -> kvStore(through).remove(member));
    }

    void makeLeader(Member member) throws InterruptedException {
        await("member " + member + " to become leader", START_TIMEOUT, () -> {
            kvStore(member).transferLeadership(member);
            Store.Status status = member.store().status();
            Waits.require(status.isLeader(), () -> "it reports " + status);
        });
    }

    private KvStore kvStore(Member member) {
        if (kind.hasMembershipChanges() && member.store() instanceof KvStore store) {
            return store;
        }
        throw new IllegalStateException(kind.label() + " does not support membership changes");
    }

    /** Returns the service name of each container, nodes first. */
    private Map<String, String> services() {
        List<Member> all = Stream.concat(members.stream(), removed.stream()).toList();
        Map<String, String> services = new LinkedHashMap<>();
        all.forEach(member -> services.put(member.node(), kind.node(member.name())));
        all.forEach(member -> services.put(member.sidecar(), kind.sidecar(member.name())));
        return services;
    }

    /**
     * Fails if a container has exited. Ignores containers that the test killed, and members that shut down because they
     * were removed.
     *
     * @throws TestFailure with the end of the container's log
     */
    void checkContainers() {
        Map<String, String> services = services();
        docker.exitStatuses(List.copyOf(services.keySet())).forEach((container, status) -> {
            boolean isRemoved = removed.stream()
                    .anyMatch(member -> List.of(member.node(), member.sidecar()).contains(container));
            if (status != EXIT_REMOVED || !isRemoved) {
                String log = docker.endOfLog(container);
                throw new TestFailure(services.get(container) + " exited with status " + status
                        + (log.isEmpty()
                                ? "; its log is empty"
                                : "; the end of its log:\n" + log.indent(4).stripTrailing()));
            }
        });
    }

    /** Fails if a sidecar or relay has logged a violation, after which the cluster may never recover. */
    private void checkSafety() {
        if (!kind.hasSidecars()) {
            return;
        }
        for (Member member : members) {
            if (docker.log(member.sidecar()).lines().anyMatch(SafetyLog::isViolation)) {
                throw new TestFailure(kind.sidecar(member.name()) + " logged a safety violation");
            }
        }
    }

    /** Returns a prefix for a step's keys, which no earlier step on this cluster has used. */
    String newKeyPrefix(String scenario) {
        return scenario + "-" + steps++;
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

    List<Member> membersExcept(Member excluded) {
        return members.stream().filter(member -> !member.equals(excluded)).toList();
    }

    /** Returns the name of the network that connects the sidecars or relays. */
    String peers() {
        return compose.network("peers");
    }

    /** Waits for a leader and returns it. */
    Member leader() throws InterruptedException {
        return awaitLeader(members);
    }

    /** Waits until one of the candidates reports itself as the leader, and returns it. */
    Member awaitLeader(List<Member> candidates) throws InterruptedException {
        List<Member> leaders = new ArrayList<>();
        await("a leader among members " + candidates, START_TIMEOUT, () -> {
            for (Member member : candidates) {
                if (member.store().status().isLeader()) {
                    leaders.add(member);
                }
            }
            Waits.require(!leaders.isEmpty(), () -> "none reports itself as the leader");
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
            List<Operation> write = new ArrayList<>();
            await(
                    "member " + through + " to accept a write",
                    timeout,
                    () -> write.add(Operation.write(through, key, tag)));
            for (Member at : members) {
                await(
                        "an acknowledged write to reach member " + at,
                        timeout,
                        () -> Waits.require(
                                at.store().get(key).value().isPresent(),
                                () -> "it has no value, or has lost it: " + write.get(0)));
            }
        }
        return Duration.ofNanos(System.nanoTime() - start);
    }

    /**
     * Waits for the owners' replicas to have no problem, and returns them. They still have one if the time has run out.
     *
     * @param what completes "waiting for"
     */
    List<Replica> awaitReplicas(
            List<Member> owners, String what, Duration timeout, Function<List<Replica>, Optional<Finding>> problem)
            throws InterruptedException {
        List<Replica> replicas = new ArrayList<>();
        try {
            await(what, timeout, () -> {
                replicas.clear();
                for (Member member : owners) {
                    replicas.add(Replica.read(member));
                }
                Optional<Finding> found = problem.apply(replicas);
                Waits.require(found.isEmpty(), () -> found.orElseThrow().summary());
            });
        } catch (Waits.ExpiredException e) {
            if (replicas.size() < owners.size()) {
                throw e;
            }
        }
        return replicas;
    }

    /** Adds the current counters of the members' checkers to {@link #evidence}. Their sidecars must be running. */
    void collectEvidence() {
        if (!kind.hasSidecars()) {
            return;
        }
        List<String> address = kind == Kind.ETCD ? List.of() : List.of("--unix-socket", "/run/rafthttp/node.sock");
        for (Member member : members) {
            Http.Response response = docker.get(member, address, "/v1/safety");
            evidence.add(member.name(), docker.startTime(member.sidecar()), SafetyEvidence.Report.of(response));
        }
    }

    SafetyEvidence evidence() {
        return evidence;
    }

    /** See {@link Waits#await}. */
    void await(String what, Duration timeout, Waits.Attempt attempt) throws InterruptedException {
        waits.await(what, timeout, attempt);
    }

    /** Saves the container logs to a file. */
    void saveLogs(Path log) {
        compose.saveLogs(log);
    }

    @Override
    public void close() {
        compose.close();
        Shutdown.unregister(removal);
    }

    @Override
    public String toString() {
        return compose.toString();
    }
}
