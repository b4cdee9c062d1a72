package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.ClusterId;
import dev.rafthttp.admin.raft.RaftReporter;
import dev.rafthttp.dashboard.Dashboard;
import dev.rafthttp.internal.health.OutageLog;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.microraft.MicroRaftMember;
import dev.rafthttp.microraft.OperationCodec;
import dev.rafthttp.microraft.fixture.NoOpStateMachine;
import dev.rafthttp.microraft.store.MemberStore;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.testkit.Timeouts;
import io.microraft.MembershipChangeMode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the pages of an idle MicroRaft cluster, with its default heartbeats, turn red only for a failure. */
@Tag("browser")
class AlarmsIT {
    private static final ClusterId CLUSTER = new ClusterId(0xcafe);
    private static final int RESTARTS = 20;
    private static final Pattern HEALTHY = Pattern.compile("is the leader, and .* connected");

    /** Collects the text of everything that is red while the page is live, however briefly. */
    private static final String RECORD_ALARMS = """
            window.alarms = new Set();
            new MutationObserver(() => {
              const red = document.querySelectorAll("#main[data-status=current] [data-state=bad]");
              red.forEach((each) => alarms.add(`${each.closest("[id]").id}: ${each.textContent}`));
            }).observe(document, { subtree: true, attributes: true, childList: true, characterData: true });
            """;

    private final List<MemberEndpoint> founders = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberEndpoint.of(id, FreeUrls.next().toString()))
            .toList();
    private final List<Member> members = new ArrayList<>();

    @TempDir
    private Path directory;

    /** A member whose dashboard keeps its URL across restarts. */
    private final class Member {
        private final MemberEndpoint endpoint;
        private final URI dashboard = FreeUrls.next().resolve("/");
        private MemberStore store;
        private MicroRaftMember raft;

        Member(MemberEndpoint endpoint) throws IOException {
            this.endpoint = endpoint;
            start();
        }

        void start() throws IOException {
            Path data = directory.resolve(id());
            store = Files.exists(data)
                    ? MemberStore.open(data, CLUSTER, endpoint.id())
                    : MemberStore.create(data, CLUSTER, endpoint.id());
            raft = MicroRaftMember.builder(CLUSTER, endpoint, founders)
                    // On a busy machine, a dial that times out would be a real failure.
                    .transport(transport -> transport.unreachableTimeout(Timeouts.LONG))
                    .transport(Dashboard.builder(dashboard.getHost(), dashboard.getPort())::addTo)
                    .build(new NoOpStateMachine(), OperationCodec.strings(), store.storage());
            raft.start();
        }

        void stop() throws IOException {
            raft.close();
            store.close();
        }

        String id() {
            return endpoint.id().toString();
        }

        boolean isLeader() {
            return endpoint.equals(raft.node().getTerm().getLeaderEndpoint());
        }

        JsonObject status() {
            String response = RawConnection.exchange(dashboard, "GET /v1/status HTTP/1.0\n\n");
            return JsonParser.parseString(response.substring(response.indexOf('{')))
                    .getAsJsonObject();
        }

        /** Samples far more often than a page does. Returns whether there is a leader and no problem. */
        boolean isHealthy(Set<String> critical) {
            JsonObject status = status();
            List<JsonElement> problems = status.getAsJsonArray("problems").asList();
            problems.stream()
                    .map(JsonElement::getAsJsonObject)
                    .filter(problem -> problem.get("severity").getAsString().equals("critical"))
                    .forEach(problem -> critical.add(problem.get("message").getAsString()));
            return problems.isEmpty() && status.getAsJsonObject("raft").has("leader");
        }
    }

    @BeforeEach
    void startCluster() throws IOException {
        for (MemberEndpoint founder : founders) {
            members.add(new Member(founder));
        }
        awaitHealthy(members);
    }

    @AfterEach
    void close() throws IOException {
        for (Member member : members) {
            member.stop();
        }
    }

    /** Returns the critical problems that the members have had meanwhile. */
    private static Set<String> awaitHealthy(List<Member> observed) {
        Set<String> critical = new TreeSet<>();
        await().atMost(Chromium.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> observed.stream()
                                .filter(member -> member.isHealthy(critical))
                                .count()
                        == observed.size());
        return critical;
    }

    private Member leader() {
        return members.stream().filter(Member::isLeader).findAny().orElseThrow();
    }

    private Member follower(int index) {
        return members.stream().filter(member -> !member.isLeader()).toList().get(index);
    }

    private static Page watch(Chromium browser, Member member) {
        browser.page().addInitScript(RECORD_ALARMS);
        browser.open(member.dashboard, 1280, ColorScheme.LIGHT);
        assertThat(browser.page().locator("#headline")).isVisible();
        return browser.page();
    }

    private static List<String> alarms(Page page) {
        return ((List<?>) page.evaluate("[...alarms]"))
                .stream().map(String::valueOf).toList();
    }

    private void changeMembership(Member member, MembershipChangeMode mode) {
        var node = leader().raft.node();
        node.changeMembership(member.endpoint, mode, node.getCommittedMembers().getLogIndex())
                .join();
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void shouldShowOnlyRealOutageWhenFollowerRestarts() throws IOException {
        Member restarted = follower(0);
        Member other = follower(1);
        List<Long> millis = new ArrayList<>();
        try (Chromium first = new Chromium();
                Chromium second = new Chromium()) {
            Page own = watch(first, restarted);
            Page others = watch(second, other);
            for (int i = 0; i < RESTARTS; i++) {
                long start = System.nanoTime();
                restarted.stop();
                assertThat(others.locator("#headline")).containsText("Member " + restarted.id() + " is unreachable");
                millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
                assertThat(own.locator("#live")).hasText("Not live");

                restarted.start();

                assertThat(awaitHealthy(List.of(restarted))).isEmpty();
                assertThat(awaitHealthy(List.of(other)))
                        .allMatch(problem -> problem.startsWith("Member " + restarted.id() + " is unreachable"));
                assertThat(own.locator("#headline")).hasText(HEALTHY);
                assertThat(others.locator("#headline")).hasText(HEALTHY);
            }

            System.out.println("the page showed the stopped follower after " + millis + " ms");
            assertThat(alarms(own)).isEmpty();
            assertThat(alarms(others))
                    .isNotEmpty()
                    .noneMatch(alarm -> alarm.matches("(?s)(leader|quorum|elections):.*|.*No leader.*"));
        }
    }

    @Test
    void shouldRaiseNoAlarmWhenRunningLearnerIsAdded() throws IOException {
        Member leader = leader();
        Member learner = new Member(MemberEndpoint.of(4, FreeUrls.next().toString()));
        members.add(learner);
        try (Chromium first = new Chromium();
                Chromium second = new Chromium()) {
            List<Page> pages = List.of(watch(first, leader), watch(second, learner));

            changeMembership(learner, MembershipChangeMode.ADD_LEARNER);

            assertThat(awaitHealthy(members)).isEmpty();
            for (Page page : pages) {
                assertThat(page.locator("#headline")).containsText("all 3 peers are connected");
                assertThat(alarms(page)).isEmpty();
            }
        }
    }

    @Test
    @ExpectedErrors("was removed from the cluster")
    void shouldShowOnlyRemovalWhenRemovedMemberKeepsRunning() {
        Member removed = follower(0);
        changeMembership(removed, MembershipChangeMode.REMOVE_MEMBER);
        await().atMost(Chromium.TIMEOUT).until(() -> removed.status().has("removed"));

        try (Chromium browser = new Chromium()) {
            Page page = watch(browser, removed);

            assertThat(page.locator("#headline")).containsText("This member has been removed");
            assertThat(page.locator("#problems li")).hasCount(0);
            assertThat(alarms(page))
                    .allMatch(alarm -> alarm.matches("(?s)(verdict|events): .* removed from the cluster.*"));
            browser.screenshot("library-1280-removed");
        }
    }

    @Test
    void shouldSayWhatFailedAndWhoTookOverWhenLeaderIsCutOff() {
        Member leader = leader();
        Member other = follower(0);
        try (Chromium browser = new Chromium();
                LogLines outages = LogLines.of(OutageLog.class);
                LogLines elections = LogLines.of(RaftReporter.class)) {
            Page page = watch(browser, other);

            // Unlike closing the member, this leaves it no chance to transfer its leadership.
            leader.raft.transport().close();

            String story = ": its process is down; \\d took over after [\\d.]+ m?s";
            assertThat(page.locator("#headline"))
                    .hasText(Pattern.compile("^Member " + leader.id() + " is unreachable" + story + "$"));
            assertThat(page.locator("#events")).containsText(Pattern.compile(story));
            assertThat(page.locator("#elections")).containsText(Pattern.compile("after [\\d.]+ m?s without a leader"));
            await().untilAsserted(() -> {
                assertThat(outages.texts())
                        .anyMatch(line -> line.startsWith("peer " + leader.id() + " has shut down")
                                || line.startsWith("lost connection to peer " + leader.id() + ": its process is down"));
                assertThat(elections.texts()).anyMatch(line -> line.contains("took over from member " + leader.id()));
            });
            System.out.println(page.locator("#headline").innerText());
            browser.screenshot("library-1280-leader-replaced");
        }
    }
}
