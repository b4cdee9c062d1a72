package dev.rafthttp.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.testkit.Command;
import io.etcd.jetcd.Client;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** A cluster of real etcd processes connected through a {@link Topology}. */
final class EtcdCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Flags that prevent spurious elections while other processes are starting on the same machine. */
    static final String[] STABLE_LEADER_FLAGS = {"--pre-vote", "--election-timeout=2500"};

    /** The etcd release for new members. */
    private final EtcdRelease release;

    private final Topology topology;
    private final Path directory;
    private final List<String> flags;
    private final Map<String, EtcdMember> members = new LinkedHashMap<>();
    /** Removed members, whose processes may still be running. */
    private final List<EtcdMember> removed = new ArrayList<>();

    private final Map<String, Client> clients = new LinkedHashMap<>();

    private EtcdCluster(EtcdRelease release, Topology topology, Path directory, List<String> flags) {
        this.release = release;
        this.topology = topology;
        this.directory = directory;
        this.flags = List.copyOf(flags);
    }

    /** Prepares a member's data directory before its first start. Called concurrently for different members. */
    interface Preparation {
        void prepare(MemberUrls member, Path data, List<String> bootstrap);
    }

    /** Starts members a, b and c, and waits until they are healthy. */
    static EtcdCluster start(EtcdRelease release, Topology.Form form, Path directory, String... flags) {
        return start(release, form, "interop", directory, (member, data, bootstrap) -> {}, flags);
    }

    static EtcdCluster start(
            EtcdRelease release,
            Topology.Form form,
            String token,
            Path directory,
            Preparation preparation,
            String... flags) {
        EtcdCluster cluster = new EtcdCluster(release, form.open(token, directory), directory, List.of(flags));
        try {
            cluster.bootstrap(token, preparation);
            cluster.awaitHealthy();
            cluster.awaitStreams();
            return cluster;
        } catch (Throwable e) {
            cluster.close();
            throw e;
        }
    }

    private void bootstrap(String token, Preparation preparation) {
        List<MemberUrls> all = List.of(topology.place("a"), topology.place("b"), topology.place("c"));
        List<String> bootstrap = List.of(
                "--initial-cluster=" + MemberUrls.named(all, MemberUrls::frontend), "--initial-cluster-token=" + token);
        topology.start(all);
        // Prepare the members in parallel, because restoring a snapshot takes several seconds per member.
        all.parallelStream()
                .forEach(
                        urls -> preparation.prepare(urls, memberDir(urls.name()).resolve("data"), bootstrap));
        for (MemberUrls urls : all) {
            members.put(urls.name(), new EtcdMember(release, urls, memberDir(urls.name()), bootstrap, flagsOf(urls)));
        }
    }

    private List<String> flagsOf(MemberUrls member) {
        List<String> all = new ArrayList<>(flags);
        all.addAll(topology.options(member));
        return all;
    }

    Topology topology() {
        return topology;
    }

    List<EtcdMember> members() {
        return List.copyOf(members.values());
    }

    List<EtcdMember> running() {
        return members().stream().filter(member -> member.process().isAlive()).toList();
    }

    EtcdMember member(String name) {
        EtcdMember member = members.get(name);
        if (member == null) {
            throw new IllegalArgumentException("unknown member " + name + "; known members: " + members.keySet());
        }
        return member;
    }

    /** Returns an etcdctl client that uses all members as endpoints. */
    Etcdctl etcdctl() {
        return new Etcdctl(
                release,
                members.values().stream().map(member -> member.urls().client()).toList());
    }

    Etcdctl etcdctl(EtcdMember member) {
        return new Etcdctl(release, List.of(member.urls().client()));
    }

    /** Returns a client connected only to the given member. The client is closed with the cluster. */
    Client client(EtcdMember member) {
        return clients.computeIfAbsent(
                member.name(),
                name -> Client.builder().endpoints(member.urls().client()).build());
    }

    /** Returns a member's ID. Waits if the member is starting, and queries the leader if the member is down. */
    String idOf(EtcdMember member) {
        if (!member.process().isAlive()) {
            JsonPrimitive name = new JsonPrimitive(member.name());
            return memberList(leader()).entrySet().stream()
                    .filter(entry -> name.equals(entry.getValue().get("name")))
                    .findAny()
                    .orElseThrow()
                    .getKey();
        }
        return polling("ID of member " + member.name())
                .ignoreExceptionsInstanceOf(Command.FailedException.class)
                .until(() -> hex(status(member).getAsJsonObject("header").get("member_id")), id -> !id.isEmpty());
    }

    /** Returns the cluster ID in hexadecimal. */
    String clusterId() {
        return hex(etcdctl()
                .json("member", "list")
                .getAsJsonObject()
                .getAsJsonObject("header")
                .get("cluster_id"));
    }

    EtcdMember leader() {
        return leaderAmong(members());
    }

    /** Waits until another member is the leader. Does not query {@code old}, which may be unresponsive. */
    EtcdMember leaderOtherThan(EtcdMember old) {
        return leaderAmong(members().stream().filter(member -> member != old).toList());
    }

    private EtcdMember leaderAmong(List<EtcdMember> candidates) {
        return polling("leader election among "
                        + candidates.stream().map(EtcdMember::name).toList())
                .ignoreExceptions()
                .until(() -> currentLeader(candidates), found -> found != null);
    }

    /** Transfers leadership to the given member, retrying because the transfer can time out on a busy machine. */
    void transferLeadershipTo(EtcdMember next) {
        String id = idOf(next);
        polling("leadership transfer to member " + next.name())
                .ignoreExceptionsInstanceOf(Command.FailedException.class)
                .until(() -> {
                    EtcdMember leader = leader();
                    if (leader != next) {
                        etcdctl(leader).run("move-leader", id);
                    }
                    return leader == next;
                });
    }

    /** Returns the number of lines in the relays' logs that report a stream timeout. */
    long streamTimeouts() {
        return topology.relays().stream().mapToLong(Relay::streamTimeouts).sum();
    }

    List<EtcdMember> followers() {
        EtcdMember leader = leader();
        return members().stream().filter(member -> member != leader).toList();
    }

    private @Nullable EtcdMember currentLeader(List<EtcdMember> candidates) {
        Map<String, EtcdMember> alive = candidates.stream()
                .filter(member -> member.process().isAlive())
                .collect(Collectors.toMap(member -> member.urls().client().toString(), member -> member));
        for (JsonElement each : statuses(alive.values())) {
            JsonObject status = each.getAsJsonObject().getAsJsonObject("Status");
            if (hex(status.get("leader"))
                    .equals(hex(status.getAsJsonObject("header").get("member_id")))) {
                return alive.get(each.getAsJsonObject().get("Endpoint").getAsString());
            }
        }
        return null;
    }

    /** Returns the highest term reported by any member. */
    long term() {
        long term = 0;
        for (JsonElement each : statuses(members.values())) {
            term = Math.max(
                    term,
                    each.getAsJsonObject()
                            .getAsJsonObject("Status")
                            .get("raftTerm")
                            .getAsLong());
        }
        return term;
    }

    private JsonObject status(EtcdMember member) {
        return statuses(List.of(member)).get(0).getAsJsonObject().getAsJsonObject("Status");
    }

    /** Fetches the status of the given members with a single etcdctl command. */
    private JsonArray statuses(Collection<EtcdMember> targets) {
        return new Etcdctl(
                        release,
                        targets.stream().map(member -> member.urls().client()).toList())
                .json("endpoint", "status")
                .getAsJsonArray();
    }

    /** Waits until every member serves a linearizable read. */
    void awaitHealthy() {
        polling("all members to become healthy (logs in " + directory + ")")
                .untilAsserted(() -> assertThatCode(() -> etcdctl().run("endpoint", "health", "--command-timeout=1s"))
                        .doesNotThrowAnyException());
    }

    /**
     * Waits until all relayed streams are attached. Otherwise, dial retries left over from startup would cause warnings
     * during the first scenario.
     */
    private void awaitStreams() {
        polling("all relayed streams to attach (logs in " + directory + ")")
                .ignoreExceptionsInstanceOf(Command.FailedException.class)
                .untilAsserted(() -> assertThat(topology.relays())
                        .allSatisfy(relay -> assertThat(relay.detachedStreams()).isEmpty()));
    }

    /** Waits until all members report the same revision and key-value hash. */
    void assertSameHash() {
        polling("matching revision and hash on all members").untilAsserted(() -> {
            Map<String, JsonObject> hashes = hashes();
            assertThat(hashes.values().stream()
                            .map(EtcdCluster::revisionAndHash)
                            .collect(Collectors.toSet()))
                    .as("%s", hashes)
                    .hasSize(1);
        });
    }

    private static List<Long> revisionAndHash(JsonObject hash) {
        return List.of(
                hash.get("compact_revision").getAsLong(),
                hash.getAsJsonObject("header").get("revision").getAsLong(),
                hash.get("hash").getAsLong());
    }

    private Map<String, JsonObject> hashes() {
        Map<String, JsonObject> hashes = new LinkedHashMap<>();
        for (JsonElement each : etcdctl().json("endpoint", "hashkv").getAsJsonArray()) {
            hashes.put(
                    each.getAsJsonObject().get("Endpoint").getAsString(),
                    each.getAsJsonObject().getAsJsonObject("HashKV"));
        }
        assertThat(hashes).hasSize(members.size());
        return hashes;
    }

    /** Adds a learner to the running cluster and starts it. */
    EtcdMember addLearner(String name) {
        return addLearner(topology.place(name));
    }

    EtcdMember addLearner(MemberUrls urls) {
        return addLearner(urls, "--initial-cluster-state=existing");
    }

    /** @param state the flag that tells etcd whether to join the cluster, or a founder's token */
    EtcdMember addLearner(MemberUrls urls, String state) {
        String name = urls.name();
        // etcd rejects membership changes until all members have been connected for 5 s.
        JsonObject added = polling("addition of member " + name)
                .ignoreExceptionsInstanceOf(Command.FailedException.class)
                .until(
                        () -> etcdctl().json("member", "add", name, "--learner", "--peer-urls=" + urls.frontend()),
                        e -> true)
                .getAsJsonObject()
                .getAsJsonObject("member");
        String id = hex(added.get("ID"));
        topology.add(urls, id, clusterId());
        // The new member fetches the member list from an arbitrary peer and exits if it is not on that list.
        polling("all members to list member " + name)
                .until(() ->
                        running().stream().allMatch(member -> memberList(member).containsKey(id)));
        List<MemberUrls> all =
                new ArrayList<>(members().stream().map(EtcdMember::urls).toList());
        all.add(urls);
        List<String> bootstrap = List.of("--initial-cluster=" + MemberUrls.named(all, MemberUrls::frontend), state);
        EtcdMember member = new EtcdMember(release, urls, memberDir(name), bootstrap, flagsOf(urls));
        members.put(name, member);
        return member;
    }

    /** Promotes a learner to a voter, retrying until it has caught up. */
    void promote(EtcdMember learner) {
        // Use the leader as the endpoint. Otherwise etcdctl may keep picking the learner, which rejects the request.
        promote(learner, leader());
    }

    /** Promotes a learner through the given member, which forwards the request to the leader. */
    void promote(EtcdMember learner, EtcdMember endpoint) {
        String id = idOf(learner);
        polling("promotion of member " + learner.name())
                .untilAsserted(() -> assertThatCode(() -> etcdctl(endpoint).run("member", "promote", id))
                        .doesNotThrowAnyException());
    }

    /** Removes a member from the cluster. */
    void remove(EtcdMember member) {
        String id = idOf(member);
        members.remove(member.name());
        removed.add(member);
        Client client = clients.remove(member.name());
        if (client != null) {
            client.close();
        }
        polling("removal of member " + member.name())
                .untilAsserted(() -> assertThatCode(() -> etcdctl().run("member", "remove", id))
                        .doesNotThrowAnyException());
        topology.remove(member.urls(), id);
    }

    /** Assigns a new peer URL to a member and restarts it, which forces all peers to redial. */
    void move(EtcdMember member) {
        String id = idOf(member);
        MemberUrls moved = topology.move(member.urls());
        etcdctlWithRetry(List.of("member", "update", id, "--peer-urls=" + moved.frontend()));
        topology.update(moved, id);
        member.process().kill();
        member.restartAt(moved);
    }

    /** Assigns a new peer URL to a member behind a relay without restarting the member. */
    void changePeerUrl(EtcdMember member) {
        URI frontend = topology.move(member.urls()).frontend();
        etcdctlWithRetry(List.of("member", "update", idOf(member), "--peer-urls=" + frontend));
        member.advertise(frontend);
    }

    /** Retries an etcdctl command until it succeeds. */
    void etcdctlWithRetry(List<String> arguments) {
        polling("etcdctl " + arguments)
                .untilAsserted(() -> assertThatCode(() -> etcdctl().run(arguments.toArray(String[]::new)))
                        .doesNotThrowAnyException());
    }

    /** Asks every member for the given member's peer URLs and returns the union of the results. */
    Set<String> advertised(EtcdMember member) {
        String id = idOf(member);
        return members().stream()
                .flatMap(each -> memberList(each).get(id).getAsJsonArray("peerURLs").asList().stream())
                .map(JsonElement::getAsString)
                .collect(Collectors.toSet());
    }

    /** Returns the member list reported by the given member, keyed by ID. */
    private Map<String, JsonObject> memberList(EtcdMember member) {
        return etcdctl(member).json("member", "list").getAsJsonObject().getAsJsonArray("members").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .collect(Collectors.toMap(each -> hex(each.get("ID")), each -> each));
    }

    @Override
    public void close() {
        List<AutoCloseable> all = new ArrayList<>(clients.values());
        all.addAll(members.values());
        all.addAll(removed);
        all.add(topology);
        Closeables.closeAll(all);
    }

    private Path memberDir(String name) {
        return TestDirectories.create(directory.resolve(name));
    }

    private static String hex(JsonElement decimal) {
        return Long.toHexString(Long.parseUnsignedLong(decimal.getAsString()));
    }

    /**
     * Returns a condition that polls every 200 ms. Each poll starts an etcdctl process, so polling more often would
     * starve the members of CPU.
     */
    private static ConditionFactory polling(String description) {
        return await(description).atMost(TIMEOUT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(200));
    }
}
