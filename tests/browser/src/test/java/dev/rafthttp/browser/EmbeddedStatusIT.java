package dev.rafthttp.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.dashboard.Dashboard;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the status of MicroRaft members that embed the transport, while one of them returns or is new. */
@Tag("browser")
class EmbeddedStatusIT {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final int VALUES = 64;
    private static final int VALUE_BYTES = 32 << 10;

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final Map<MemberId, Member> members = new HashMap<>();

    @TempDir
    private Path directory;

    private record Member(MemberStore store, KvNode node, URI dashboard) {
        JsonObject status() {
            String response = RawConnection.exchange(dashboard, "GET /v1/status HTTP/1.0\n\n");
            return JsonParser.parseString(response.substring(response.indexOf('{')))
                    .getAsJsonObject();
        }

        List<String> problems() {
            return status().getAsJsonArray("problems").asList().stream()
                    .map(problem -> problem.getAsJsonObject().get("kind").getAsString())
                    .toList();
        }

        void close() throws IOException {
            node.close();
            store.close();
        }
    }

    @BeforeEach
    void startCluster() throws IOException {
        for (MemberEndpoint endpoint : endpoints) {
            start(endpoints, endpoint.id(), MemberStore.create(dataOf(endpoint.id()), CLUSTER, endpoint.id()));
        }
        put("first", 1, 1);
    }

    @AfterEach
    void close() throws IOException {
        for (Member member : members.values()) {
            member.close();
        }
    }

    private Path dataOf(MemberId id) {
        return directory.resolve(id.toString());
    }

    private Member start(List<MemberEndpoint> group, MemberId id, MemberStore store) {
        URI url = FreeUrls.next();
        KvNode node = new KvNode(
                new RaftGroup(CLUSTER, group),
                id,
                store.storage(),
                builder -> builder.transport(Dashboard.builder(url.getHost(), url.getPort())::addTo),
                new Random(id.value()));
        Member member = new Member(store, node, url.resolve("/"));
        members.put(id, member);
        node.start();
        return member;
    }

    private Member leader() {
        return await().atMost(Chromium.TIMEOUT)
                .until(
                        () -> members.values().stream()
                                .filter(each -> each.node.isLeader())
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Retries, because a busy machine can cause an election. */
    private void put(String prefix, int keys, int bytes) {
        await().atMost(Chromium.TIMEOUT)
                .ignoreException(CompletionException.class)
                .untilAsserted(() -> {
                    KvNode leader = leader().node;
                    IntStream.range(0, keys)
                            .mapToObj(key -> leader.put(prefix + key, ByteString.copyFrom(new byte[bytes])))
                            .toList()
                            .forEach(CompletableFuture::join);
                });
    }

    private List<JsonObject> snapshotsAt(Member member) {
        return member.status().getAsJsonObject("raft").getAsJsonArray("snapshots").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .toList();
    }

    @Test
    void shouldRaiseNoAlarmAndKeepNoOldFailureWhenMemberReturnsForSnapshot() throws IOException {
        MemberId id = members.keySet().stream()
                .filter(each -> !each.equals(leader().node.id()))
                .findAny()
                .orElseThrow();
        members.remove(id).close();
        put("large", VALUES, VALUE_BYTES);
        while (leader().node.snapshotIndex() == 0) {
            put("small", 500, 1);
        }
        Member leader = leader();
        await().atMost(Chromium.TIMEOUT).until(() -> leader.problems().contains("unreachable"));

        Member returned = start(endpoints, id, MemberStore.open(dataOf(id), CLUSTER, id));
        List<List<String>> samples = new ArrayList<>();
        await().atMost(Chromium.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    samples.add(leader.problems());
                    samples.add(returned.problems());
                    return returned.node.snapshotInstalls() > 0;
                });
        put("last", 1, 1);

        // Until its links are up, the member is rightly unreachable for the leader.
        assertThat(samples)
                .filteredOn(problems -> !problems.contains("unreachable"))
                .isNotEmpty()
                .allSatisfy(problems ->
                        assertThat(problems).doesNotContain("unresponsive", "no_leader", "snapshot_failing"));
        await().atMost(Chromium.TIMEOUT)
                .untilAsserted(() -> assertThat(snapshotsAt(leader))
                        .singleElement()
                        .satisfies(snapshot -> {
                            assertThat(snapshot.get("state").getAsString()).isEqualTo("finished");
                            assertThat(snapshot.get("failures").getAsInt()).isZero();
                            assertThat(snapshot.get("bytes").getAsLong()).isLessThan((VALUES + 2L) * VALUE_BYTES);
                        }));
    }

    @Test
    void shouldSayThatNewMemberHasNotBeenAdded() throws IOException {
        await().atMost(Chromium.TIMEOUT)
                .until(() -> members.values().stream()
                        .allMatch(each -> each.node.leader().isPresent()));
        MemberEndpoint fourth = MemberEndpoint.of(4, FreeUrls.next().toString());
        List<MemberEndpoint> all = new ArrayList<>(endpoints);
        all.add(fourth);
        Member added = start(all, fourth.id(), MemberStore.create(dataOf(fourth.id()), CLUSTER, fourth.id()));

        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            browser.open(added.dashboard, 1280, ColorScheme.LIGHT);

            PlaywrightAssertions.assertThat(page.locator("#headline"))
                    .hasText("This member has not been added to the cluster yet: its ID is unknown to 1, 2, 3");
            assertThat(page.locator("#verdict, #overview, #events")
                            .allInnerTexts()
                            .toString())
                    .doesNotContain("unreachable", "quorum");
            browser.screenshot("library-1280-not-added");
        }
    }
}
