package dev.rafthttp.interop;

import static dev.rafthttp.fixture.TestCa.certFile;
import static dev.rafthttp.fixture.TestCa.keyFile;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rafthttp.interop.follower.FollowerMember;
import dev.rafthttp.interop.follower.Founders;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.tls.PeerTls;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests with three voters: two etcd members and one Java member.
 *
 * @param <M> the Java member's implementation, embedded or behind a sidecar
 */
abstract class JavaMemberInterop<M extends FollowerMember> {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String TOKEN = "java-member";
    /** Matches the warnings that etcd logs when it attaches a stream or replaces one after a dial timeout. */
    private static final Pattern HARMLESS_WARNING = Pattern.compile("^(established|closed) TCP streaming connection");

    /** Matches the warning that a restarted member logs if it is dialed before it has read its peers from the log. */
    private static final Pattern RESTART_WARNING = Pattern.compile("^failed to find remote peer in cluster");

    /** TLS files by member name. Empty if TLS is disabled. */
    private final Map<String, PeerTls> tls = new TreeMap<>();

    private final Map<String, String> acknowledged = new TreeMap<>();
    private final Map<String, EtcdMember> members = new TreeMap<>();
    private final Set<EtcdMember> restarted = new HashSet<>();
    private final Instant begin = Instant.now();

    @TempDir(factory = InMemoryTempDirFactory.class, cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private Founders founders;

    EtcdRelease release;
    M java;
    EtcdMember a;
    EtcdMember b;

    /** Creates the peer TLS files for a member, or returns empty if TLS is disabled. */
    abstract Optional<PeerTls> tls(String name);

    /** Creates the Java member. */
    abstract M javaMember(String name, Founders founders);

    /** Returns additional flags for the etcd members. */
    List<String> etcdOptions() {
        return List.of();
    }

    @BeforeEach
    void start() {
        release = EtcdRelease.forTests();
        Map<String, URI> cluster = new TreeMap<>();
        for (String name : List.of("a", "b", "c")) {
            cluster.put(name, peerUrl(name));
        }
        founders = new Founders(cluster, TOKEN);
        java = javaMember("c", founders);
        java.start();
        List<String> bootstrap = new ArrayList<>(founders.options());
        bootstrap.addAll(etcdOptions());
        a = etcd("a", cluster.get("a"), FreeUrls.next(), directory.resolve("a"), bootstrap);
        b = etcd("b", cluster.get("b"), FreeUrls.next(), directory.resolve("b"), bootstrap);
        awaitHealthy(a, b);
        // Wait for the Java member to commit an entry. Otherwise, the leader might compact its log before it knows the
        // Java member's last index.
        await("first committed entry").atMost(TIMEOUT).until(() -> java.committed() > 0);
    }

    /** Allocates the peer URL of a new member, and its TLS files if it needs any. */
    private URI peerUrl(String name) {
        tls(name).ifPresent(files -> tls.put(name, files));
        URI url = FreeUrls.next();
        return tls.containsKey(name) ? URI.create("https://" + url.getAuthority()) : url;
    }

    private EtcdMember etcd(String name, URI peer, URI client, Path home, List<String> bootstrap) {
        assertThat(home.toFile().mkdirs()).isTrue();
        EtcdMember member = new EtcdMember(
                release, new MemberUrls(name, Host.MACHINE, peer, peer, client), home, bootstrap, tlsFlags(name));
        members.put(name, member);
        return member;
    }

    /** Returns a member's existing TLS files. Unlike {@link #tls}, never creates new ones. */
    Optional<PeerTls> tlsFiles(String name) {
        return Optional.ofNullable(tls.get(name));
    }

    private List<String> tlsFlags(String name) {
        PeerTls files = tls.get(name);
        return files == null
                ? List.of()
                : List.of(
                        "--peer-cert-file=" + certFile(files),
                        "--peer-key-file=" + keyFile(files),
                        "--peer-trusted-ca-file=" + files.trustedCaFile().orElseThrow(),
                        "--peer-client-cert-auth");
    }

    @AfterEach
    void close() {
        List<AutoCloseable> all = new ArrayList<>(members.values());
        if (java != null) {
            all.add(java);
        }
        Closeables.closeAll(all);
    }

    /** The Java member never applies configuration changes, so its transport never learns of the new member. */
    @Test
    @Tag("etcd")
    void shouldFollowLeaderWhenLeaderIsNotKnownPeer() {
        EtcdMember d = addVoter("d");
        String id = idOf(d);
        retry("leadership transfer to d", () -> etcdctl(leader()).run("move-leader", id));

        assertQuorumWithout(a, d, "unknown-leader");

        propose("proposed", "to the unknown leader");
        assertThat(java.failures()).isEmpty();
        assertThat(java.removals()).isEmpty();
    }

    private EtcdMember addVoter(String name) {
        Map<String, URI> cluster = new TreeMap<>(founders.urls());
        URI url = peerUrl(name);
        cluster.put(name, url);
        // etcd rejects membership changes until all members have been connected for 5 s.
        retry("addition of " + name, () -> etcdctl(a).run("member", "add", name, "--learner", "--peer-urls=" + url));
        // The new member exits if it fetches a member list that does not include it yet.
        await("member b to list " + name)
                .atMost(TIMEOUT)
                .until(() -> etcdctl(b).run("member", "list").contains(url.toString()));
        List<String> bootstrap = new ArrayList<>(new Founders(cluster, TOKEN).options());
        bootstrap.add("--initial-cluster-state=existing");
        EtcdMember added = etcd(name, url, FreeUrls.next(), directory.resolve(name), bootstrap);
        retry("promotion of " + name, () -> etcdctl(a).run("member", "promote", idOf(added)));
        return added;
    }

    private static void retry(String description, Runnable command) {
        await(description)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptionsInstanceOf(Command.FailedException.class)
                .untilAsserted(command::run);
    }

    /**
     * Kills one etcd member, writes through the surviving one, and then restarts the killed member. The writes can
     * commit only if the Java member takes part in the election and acknowledges the entries.
     */
    void assertQuorumWithout(EtcdMember killed, EtcdMember survivor, String prefix) {
        killed.process().kill();
        awaitHealthy(survivor);
        int before = java.acknowledged();

        put(survivor, prefix, 200, 64);

        assertThat(java.acknowledged() - before).as("entries acknowledged").isGreaterThanOrEqualTo(200);
        assertThat(java.leader()).isEqualTo(idOf(survivor));
        assertPutsApplied();
        restarted.add(killed);
        killed.restart();
        awaitHealthy(killed, survivor);
        await("matching hash on all etcd members")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(hashes()).hasSize(1));
    }

    /** Asserts that the Java member had no failures and that etcd logged no warnings about it. */
    void assertNoWarnings() {
        assertThat(warnings()).isEmpty();
        assertThat(java.failures()).isEmpty();
    }

    /** Returns the suspicious etcd log lines that mention the Java member. */
    List<LogScan.Line> warnings() {
        List<LogScan.Line> warnings = new ArrayList<>();
        members.forEach((name, member) -> LogScan.lines(name, member.log(), begin).stream()
                .filter(line ->
                        line.isSuspicious() && line.text().contains(java.id().toString()))
                .filter(line -> !HARMLESS_WARNING.matcher(line.message()).find())
                .filter(line -> !restarted.contains(member)
                        || !RESTART_WARNING.matcher(line.message()).find())
                .forEach(warnings::add));
        return warnings;
    }

    void assertPutsApplied() {
        await("Java member to apply all puts")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(java.puts().equals(acknowledged))
                        .as(() -> "%d applied puts match %d acknowledged puts; %s; %s"
                                .formatted(java.puts().size(), acknowledged.size(), java, logLinesAboutJava()))
                        .isTrue());
    }

    /** Returns all etcd log lines that mention the Java member. */
    private String logLinesAboutJava() {
        StringBuilder lines = new StringBuilder();
        members.forEach((name, member) -> LogScan.lines(name, member.log(), begin).stream()
                .filter(line -> line.text().contains(java.id().toString()))
                .forEach(line -> lines.append('\n').append(line)));
        return lines.toString();
    }

    /** Writes {@code count} keys. Retries the whole batch if any put fails, for example after a spurious election. */
    void put(EtcdMember through, String prefix, int count, int bytes) {
        Map<String, String> pairs = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            pairs.put("%s/%05d".formatted(prefix, i), i + "v".repeat(bytes));
        }
        acknowledged.putAll(pairs);
        try (Client client = Client.builder().endpoints(through.urls().client()).build()) {
            await("puts with prefix " + prefix)
                    .atMost(TIMEOUT)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(200))
                    .ignoreExceptionsInstanceOf(ExecutionException.class)
                    .until(() -> {
                        CompletableFuture<?>[] puts = pairs.entrySet().stream()
                                .map(pair -> client.getKVClient().put(bytes(pair.getKey()), bytes(pair.getValue())))
                                .toArray(CompletableFuture[]::new);
                        CompletableFuture.allOf(puts).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                        return true;
                    });
        }
    }

    /**
     * Proposes a put from the Java member. Proposals may be dropped, so this method retries until the put is committed.
     */
    void propose(String key, String value) {
        acknowledged.put(key, value);
        repeatUntil("proposed put to commit", () -> value.equals(java.puts().get(key)), () -> java.propose(key, value));
    }

    /** Requests a read index from the Java member, retrying until the leader responds. */
    void requestReadIndex() {
        repeatUntil("read index response", () -> java.readIndex() > 0, java::requestReadIndex);
    }

    private static void repeatUntil(String description, BooleanSupplier isDone, Runnable send) {
        await(description)
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> {
                    if (!isDone.getAsBoolean()) {
                        send.run();
                    }
                    return isDone.getAsBoolean();
                });
    }

    /** Returns the other etcd member. */
    EtcdMember other(EtcdMember member) {
        return member == a ? b : a;
    }

    /**
     * Clears the record of puts that the Java member is expected to have applied. This is needed after a snapshot,
     * because the Java member does not decode snapshot data.
     */
    void clearExpectedPuts() {
        acknowledged.clear();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private void awaitHealthy(EtcdMember... targets) {
        Etcdctl etcdctl = new Etcdctl(
                release,
                List.of(targets).stream().map(each -> each.urls().client()).toList());
        await("members to become healthy")
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(Command.FailedException.class)
                .until(() -> {
                    etcdctl.run("endpoint", "health", "--command-timeout=2s");
                    return true;
                });
    }

    /**
     * Waits until all members report the given cluster version. The leader polls the members' versions every 5 s and
     * raises the cluster version once all of them have responded.
     */
    void awaitClusterVersion(String version) {
        HttpClient http = HttpClient.newHttpClient();
        for (EtcdMember member : members.values()) {
            HttpRequest request = HttpRequest.newBuilder(member.urls().client().resolve("/version"))
                    .build();
            await("cluster version " + version)
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    http.send(request, BodyHandlers.ofString()).body())
                            .contains("\"etcdcluster\":\"" + version + "\""));
        }
    }

    List<String> voters() {
        List<String> voters = new ArrayList<>();
        for (JsonElement each :
                etcdctl(a).json("member", "list").getAsJsonObject().getAsJsonArray("members")) {
            JsonObject member = each.getAsJsonObject();
            if (!member.has("isLearner")) {
                voters.add(Long.toHexString(member.get("ID").getAsBigInteger().longValue()));
            }
        }
        return voters;
    }

    EtcdMember leader() {
        return await("leader election")
                .atMost(TIMEOUT)
                .ignoreExceptions()
                .until(this::currentLeader, found -> found != null);
    }

    private EtcdMember currentLeader() {
        for (EtcdMember member : members.values()) {
            if (idOf(member).equals(hex(status(member), "leader"))) {
                return member;
            }
        }
        return null;
    }

    private String idOf(EtcdMember member) {
        return hex(status(member).getAsJsonObject("header"), "member_id");
    }

    /** Returns the latest revision that the member has applied. */
    long revision(EtcdMember member) {
        return status(member).getAsJsonObject("header").get("revision").getAsLong();
    }

    private static String hex(JsonObject json, String field) {
        return Long.toHexString(json.get(field).getAsBigInteger().longValue());
    }

    private JsonObject status(EtcdMember member) {
        return etcdctl(member)
                .json("endpoint", "status")
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("Status");
    }

    private List<Long> hashes() {
        List<Long> hashes = new ArrayList<>();
        for (EtcdMember member : members.values()) {
            hashes.add(etcdctl(member)
                    .json("endpoint", "hashkv")
                    .getAsJsonArray()
                    .get(0)
                    .getAsJsonObject()
                    .getAsJsonObject("HashKV")
                    .get("hash")
                    .getAsLong());
        }
        return hashes.stream().distinct().toList();
    }

    private Etcdctl etcdctl(EtcdMember member) {
        return new Etcdctl(release, List.of(member.urls().client()));
    }
}
