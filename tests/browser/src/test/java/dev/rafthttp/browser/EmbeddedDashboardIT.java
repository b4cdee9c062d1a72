package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.dashboard.Dashboard;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftGroups;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard of three MicroRaft members that embed the transport. */
@Tag("browser")
class EmbeddedDashboardIT {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final int GROUPS = 32;
    private static final String HEALTHY = "32 groups have a leader, and both peers are connected";

    private final List<MemberEndpoint> endpoints = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final Map<MemberId, Member> members = new HashMap<>();

    @TempDir
    private Path directory;

    private record Member(MemberStore store, MicroRaftGroups groups, URI dashboard) {
        void close() throws IOException {
            groups.close();
            store.close();
        }
    }

    @AfterEach
    void close() throws IOException {
        for (Member member : members.values()) {
            member.close();
        }
    }

    private Member start(MemberEndpoint local, boolean isNew) throws IOException {
        URI url = FreeUrls.next();
        Path data = directory.resolve(local.toString());
        MemberStore store =
                isNew ? MemberStore.create(data, CLUSTER, local.id()) : MemberStore.open(data, CLUSTER, local.id());
        MicroRaftGroups groups = MicroRaftGroups.builder(CLUSTER, local, endpoints)
                .transport(transport -> transport.unreachableTimeout(Timeouts.LONG))
                .transport(Dashboard.builder(url.getHost(), url.getPort())::addTo)
                .build(OperationCodec.strings());
        Member member = new Member(store, groups, url.resolve("/"));
        members.put(local.id(), member);
        groups.start();
        for (long group = 1; group <= GROUPS; group++) {
            groups.add(
                    group,
                    store.storage(),
                    raft -> raft.setLocalEndpoint(local)
                            .setInitialGroupMembers(List.copyOf(endpoints))
                            .setStateMachine(new NoOpStateMachine()));
        }
        return member;
    }

    private static List<RaftNode> nodesOf(Member member) {
        return member.groups.groups().stream()
                .map(group -> member.groups.node(group).orElseThrow())
                .toList();
    }

    private void assertLeadersAgreeWithMicroRaft(Chromium browser, Member observer) {
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            List<RaftEndpoint> leaders = nodesOf(observer).stream()
                    .map(node -> node.getReport().join().getResult().getTerm().getLeaderEndpoint())
                    .toList();
            assertThat(leaders).doesNotContainNull().allMatch(leader -> members.containsKey(leader.getId()));
            assertThat(browser.column("#leaders", "Groups led").allInnerTexts())
                    .isEqualTo(endpoints.stream()
                            .map(member -> String.valueOf(Collections.frequency(leaders, member)))
                            .toList());
        });
    }

    @Test
    void shouldShowLeadersAndOutageAndThenNoProblem() throws Exception {
        for (MemberEndpoint endpoint : endpoints) {
            start(endpoint, true);
        }
        Member first = members.get(endpoints.get(0).id());
        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            browser.open(first.dashboard, 1280, ColorScheme.LIGHT);
            assertThat(page.locator("#headline")).hasText(HEALTHY);
            assertThat(page.locator("#who")).hasText("Member 1 · cluster cafe");
            assertLeadersAgreeWithMicroRaft(browser, first);

            members.remove(endpoints.get(2).id()).close();
            assertThat(page.locator("#verdict")).containsText("Member 3 is unreachable");
            assertThat(page.locator("#events")).containsText("3 has been unreachable from 1");
            assertLeadersAgreeWithMicroRaft(browser, first);
            browser.screenshot("library-1280-member-stopped");

            start(endpoints.get(2), false);
            assertThat(page.locator("#events")).containsText("3 is reachable again");
            assertThat(page.locator("#headline")).hasText(HEALTHY);
            assertLeadersAgreeWithMicroRaft(browser, first);
            await().atMost(Chromium.TIMEOUT)
                    .until(() -> members.values().stream()
                            .allMatch(member -> member.groups.groups().stream().allMatch(member.groups::isCaughtUp)));

            await().during(Duration.ofMinutes(1))
                    .atMost(Duration.ofSeconds(70))
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(() -> {
                        nodesOf(first).forEach(node -> node.replicate("write"));
                        for (Member member : members.values()) {
                            assertThat(RawConnection.exchange(member.dashboard, "GET /v1/status HTTP/1.0\n\n"))
                                    .contains("\"problems\": []");
                        }
                    });
            browser.screenshot("library-1280-groups");
            assertThat(browser.problems()).isEmpty();
        }
    }

    @Test
    void shouldNameChoicesWhenStartedUnderMutualTlsWithoutToken() {
        MemberEndpoint local = MemberEndpoint.of(1, "https://" + FreeUrls.next().getAuthority());
        try (MicroRaftGroups groups = MicroRaftGroups.builder(CLUSTER, local, List.of(local))
                .transport(Dashboard.builder("127.0.0.1", 0)::addTo)
                .transport(transport -> transport.tls(new TestCa("ca").mutual(directory, "1", "127.0.0.1")))
                .build(OperationCodec.strings())) {
            assertThatThrownBy(groups::start)
                    .hasMessageContainingAll("mutual TLS", "tokenFile()", "allowUnauthenticatedClients()");
        }
    }
}
