package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.Storage;
import dev.rafthttp.admin.config.TransportSettings;
import dev.rafthttp.kvstore.kv.KvNode;
import dev.rafthttp.kvstore.kv.RaftGroup;
import dev.rafthttp.sidecar.SidecarOptions;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.testkit.Timeouts;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lets the example node catch up from hundreds of chunks, which one leader after another sends. */
@Tag("browser")
class ChunkedSnapshotIT extends SidecarFixture {
    private static final MemberId C = MemberId.parse("c");
    private static final List<MemberId> MEMBERS = List.of(Sidecars.A, Sidecars.B, C);
    private static final String CATCHING_UP = "Member c is catching up from a snapshot";

    private final Map<MemberId, URI> peerUrls = Map.of(Sidecars.A, peerA, Sidecars.B, peerB, C, Sidecars.freeUrl());
    private final Map<MemberId, URI> apis = Map.of(Sidecars.A, nodeA, Sidecars.B, nodeB, C, Sidecars.freeUrl());
    private final List<KvNode> nodes = new ArrayList<>();

    private void startSidecar(MemberId id) {
        List<NodePeer> peers = MEMBERS.stream()
                .filter(other -> !other.equals(id))
                .map(other -> new NodePeer(other, List.of(peerUrls.get(other)), Dialect.PUSH))
                .toList();
        start(new SidecarOptions(
                Sidecars.cluster(id, peerUrls.get(id), peers),
                TransportSettings.DEFAULT.with(
                        builder -> builder.snapshotRate(100_000).unreachableTimeout(Timeouts.LONG)),
                ApiSettings.plain(apis.get(id)),
                directory.resolve(id.toString()),
                Storage.NO_QUOTA,
                Duration.ofMillis(500)));
    }

    private void startNode(MemberId id) {
        KvNode node =
                KvNode.inMemory(RaftGroup.of(Sidecars.CLUSTER, MEMBERS), id, member -> member.sidecar(apis.get(id)));
        running.add(0, node);
        nodes.add(node);
        node.start();
    }

    private KvNode leader() {
        return await().atMost(AWAIT_TIMEOUT)
                .until(() -> nodes.stream().filter(KvNode::isLeader).findAny(), Optional::isPresent)
                .orElseThrow();
    }

    /** Retries, because a busy machine can cause an election. */
    private void put(String prefix, int keys, int bytes) {
        await().atMost(AWAIT_TIMEOUT).ignoreException(CompletionException.class).untilAsserted(() -> {
            KvNode leader = leader();
            IntStream.range(0, keys)
                    .mapToObj(key -> leader.put(prefix + key, ByteString.copyFrom(new byte[bytes])))
                    .toList()
                    .forEach(CompletableFuture::join);
        });
    }

    private JsonObject statusOf(MemberId id) throws Exception {
        return json(get(apis.get(id).resolve("/v1/status")));
    }

    private boolean showsFinished(MemberId id) throws Exception {
        return statusOf(id).getAsJsonObject("raft").getAsJsonArray("snapshots").asList().stream()
                .anyMatch(each ->
                        each.getAsJsonObject().get("state").getAsString().equals("finished"));
    }

    private List<String> problemsOf(MemberId id) throws Exception {
        return statusOf(id).getAsJsonArray("problems").asList().stream()
                .map(problem -> problem.getAsJsonObject().get("message").getAsString())
                .toList();
    }

    @Test
    void shouldShowOneSnapshotAndNoAlarmAtBothEnds() throws Exception {
        MEMBERS.forEach(this::startSidecar);
        startNode(Sidecars.A);
        startNode(Sidecars.B);
        for (int batch = 0; batch < 12; batch++) {
            put("large-" + batch + "-", 32, 32 << 10);
        }
        while (nodes.stream().anyMatch(node -> node.snapshotIndex() == 0)) {
            put("small-", 500, 1);
        }

        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            MemberId sender = leader().id();
            List<String> seen = new ArrayList<>();
            startNode(C);
            await().atMost(AWAIT_TIMEOUT)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> {
                        List<String> atLeader = problemsOf(sender);
                        List<String> atMember = problemsOf(C);
                        seen.addAll(atLeader);
                        seen.addAll(atMember);
                        return atLeader.contains(CATCHING_UP) && atMember.contains(CATCHING_UP);
                    });
            assertThat(seen).noneMatch(problem -> problem.matches("No leader.*|.*not responding"));
            for (MemberId end : List.of(leader().id(), C)) {
                browser.open(apis.get(end).resolve("/"), 1280, ColorScheme.LIGHT);
                assertThat(page.locator("#headline")).hasText(CATCHING_UP);
                assertThat(page.locator("#snapshots li")).hasText(new Pattern[] {
                    Pattern.compile("^(To c|From anna|From bert)[\\d.]+ [KM]iB, [\\d.]+ KiB/s")
                });
                if (!end.equals(C)) {
                    // Each request for a chunk carries the snapshot's index, but the member has no entry yet.
                    assertThat(browser.column("#followers", "Match index").last())
                            .hasText(Pattern.compile("^[–0]$"));
                }
                browser.screenshot("snapshot-chunks-at-" + (end.equals(C) ? "receiver" : "leader"));
            }
            // A silent leader or follower would be reported after 10 s. An election restarts the wait.
            await().during(Duration.ofSeconds(11))
                    .atMost(Duration.ofSeconds(45))
                    .untilAsserted(() -> {
                        for (MemberId member : List.of(leader().id(), C)) {
                            assertThat(problemsOf(member)).containsExactly(CATCHING_UP);
                        }
                    });
            KvNode former = leader();
            await().atMost(AWAIT_TIMEOUT).until(() -> {
                former.transferLeadership().join();
                return !leader().equals(former);
            });

            for (URI api : apis.values()) {
                request(
                        "PUT",
                        api.resolve("/v1/snapshot-rate"),
                        "application/json",
                        "{\"bytesPerSecond\": 0}".getBytes(StandardCharsets.UTF_8));
            }
            put("later-", 1, 1);

            await().atMost(AWAIT_TIMEOUT).until(() -> showsFinished(leader().id()));
            for (MemberId member : MEMBERS) {
                // After a further election, both senders may have seen an acknowledgement.
                String result = member.equals(C) || showsFinished(member)
                        ? "finished"
                        : "sent; only the leader sees the result";
                browser.open(apis.get(member).resolve("/"), 1280, ColorScheme.LIGHT);
                assertThat(page.locator("#snapshots li")).hasText(new Pattern[] {Pattern.compile("MiB, " + result)});
                assertThat(page.locator("#events li", new Page.LocatorOptions().setHasText("Snapshot")))
                        .hasCount(1);
                assertThat(page.locator("#headline")).containsText("is the leader");
                browser.screenshot("snapshot-chunks-ended-at-" + member);
            }
            assertThat(browser.problems()).isEmpty();
        }
    }
}
