package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.fixture.EventReader;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.nemesis.FaultTesting;
import dev.rafthttp.nemesis.faults.FaultAction;
import dev.rafthttp.nemesis.faults.FaultRule;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.RawConnection;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the relay dashboard in a real browser. Screenshots are saved in target/screenshots. */
@Tag("browser")
class RelayDashboardIT {

    private static final MemberId D = MemberId.parse("d");

    private final Map<MemberId, URI> frontends = new TreeMap<>();
    private final Map<MemberId, JettyRaftTransport> members = new TreeMap<>();
    private final RecordingCallback raft = new RecordingCallback();
    private RelayOptions options;
    private Relay relay;
    private FaultTesting testing;
    private String namePrefix = "member-";
    private Chromium browser;
    private Page page;

    @TempDir
    private Path directory;

    @BeforeEach
    void openBrowser() {
        browser = new Chromium();
        page = browser.page();
    }

    private void start(MemberId... ids) throws IOException {
        start(UnaryOperator.identity(), ids);
    }

    private void start(UnaryOperator<RelayOptions> change, MemberId... ids) throws IOException {
        List.of(ids).forEach(id -> frontends.put(id, Relays.freeUrl()));
        frontends.keySet().forEach(id -> members.put(id, member(id)));
        options = change.apply(Relays.options(frontends.entrySet().stream()
                .map(frontend -> new RelayMember(
                        frontend.getKey(),
                        namePrefix + frontend.getKey(),
                        List.of(frontend.getValue()),
                        members.get(frontend.getKey()).urls().get(0)))
                .toArray(size -> new RelayMember[size])));
        startRelay();
    }

    private void startRelay() {
        Instruments instruments = Instruments.of(Optional.empty());
        testing = new FaultTesting(instruments, true, false, any -> {});
        relay = new Relay(options, instruments.with(testing.extension()));
        relay.start();
    }

    private JettyRaftTransport member(MemberId id) {
        JettyRaftTransport transport = JettyRaftTransport.builder(id, Relays.CLUSTER)
                .advertisedUrls(List.of(frontends.get(id)))
                .peerDialect(Dialect.ETCD)
                .listen("127.0.0.1", 0)
                .snapshotReceiver(new FileSnapshotStore(directory.resolve(id.toString())))
                .build(raft);
        frontends.forEach((other, frontend) -> {
            if (!other.equals(id)) {
                transport.addPeer(other, List.of(frontend));
            }
        });
        transport.start();
        return transport;
    }

    @AfterEach
    void close() {
        try {
            assertThat(browser.problems()).isEmpty();
            assertThat(browser.requests())
                    .isNotEmpty()
                    .allSatisfy(request -> assertThat(request.getAuthority())
                            .isEqualTo(options.api().listen().getAuthority()));
        } finally {
            browser.close();
            relay.close();
            members.values().forEach(JettyRaftTransport::close);
        }
    }

    private void open(int width, ColorScheme scheme) {
        browser.open(options.api().listen().resolve("/"), width, scheme);
    }

    private static Message heartbeatToC() {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(Relays.A.value())
                .setTo(Relays.C.value())
                .setTerm(1)
                .build();
    }

    private Locator visible(String selector) {
        return page.locator(selector + ":visible").first();
    }

    @Test
    void shouldShowAllLinksAndFlagStoppedMember() throws Exception {
        start(Relays.A, Relays.B, Relays.C);
        open(1280, ColorScheme.LIGHT);
        assertThat(visible("#headline")).containsText("All 3 members are connected");
        assertThat(page.locator("#links tbody tr:visible")).containsText(new String[] {
            "member-a → member-b",
            "member-a → member-c",
            "member-b → member-a",
            "member-b → member-c",
            "member-c → member-a",
            "member-c → member-b"
        });
        for (int width : new int[] {1280, 400}) {
            for (ColorScheme scheme : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
                open(width, scheme);
                assertThat(visible("#headline")).containsText("All 3 members are connected");
                browser.screenshot("relay-" + width + "-" + scheme.name().toLowerCase(Locale.ROOT));
                assertThat(browser.contentWidth()).isLessThanOrEqualTo(width);
            }
        }

        members.get(Relays.C).close();

        // Send heartbeats from member a, as a leader would, so that the link from a to c is the first to fail.
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            members.get(Relays.A).send(heartbeatToC());
            assertThat(visible("#headline").innerText()).contains("member-c is unreachable");
        });

        assertThat(visible("#links [href='#a-b']")).hasAccessibleName(Pattern.compile("member-b: connected"));
        assertThat(visible("#links [href='#a-c']")).hasAccessibleName(Pattern.compile("member-c: unreachable"));
        browser.screenshot("relay-400-member-stopped");
    }

    private void send(MemberId from, MemberId to, MessageType type, long term, long index) {
        members.get(from)
                .send(Message.newBuilder()
                        .setType(type)
                        .setFrom(from.value())
                        .setTo(to.value())
                        .setTerm(term)
                        .setIndex(index)
                        .setCommit(index)
                        .build());
    }

    /** Resends messages, as Raft does, until the selected element matches the pattern. */
    private void repeatUntil(String selector, String regex, Runnable messages) {
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            messages.run();
            assertThat(String.join(" ", page.locator(selector).allTextContents()))
                    .containsPattern(regex);
        });
    }

    @Test
    void shouldShowElectionAndFollowerLag() throws Exception {
        start(Relays.A, Relays.B, Relays.C);
        open(1280, ColorScheme.LIGHT);
        assertThat(visible("#headline")).hasText("All 3 members are connected");
        assertThat(page.locator("#raft")).isHidden();

        repeatUntil("#elections", "Started by member-a", () -> {
            send(Relays.A, Relays.B, MessageType.MsgVote, 7, 0);
            send(Relays.A, Relays.C, MessageType.MsgVote, 7, 0);
            send(Relays.B, Relays.A, MessageType.MsgVoteResp, 7, 0);
        });
        Runnable lagging = () -> {
            send(Relays.A, Relays.B, MessageType.MsgApp, 7, 1_500);
            send(Relays.A, Relays.C, MessageType.MsgApp, 7, 1_500);
            send(Relays.B, Relays.A, MessageType.MsgAppResp, 7, 1_500);
            send(Relays.C, Relays.A, MessageType.MsgAppResp, 7, 300);
        };
        repeatUntil("#headline", "^Member member-c is behind by 1200 entries [(].* s[)]$", lagging);
        repeatUntil("#raft", "(?s)Leadermember-a.*Term7.*Commit index1,500.*Quorum3 of 3tolerates 1 failure", lagging);
        repeatUntil("#drawing .leader", "^member-a · leader$", lagging);
        repeatUntil("#followers [data-key=c]", "behind3001,200", lagging);
        assertThat(visible("#elections")).containsText("member-a won term 7");
        browser.screenshot("relay-1280-lag");

        repeatUntil("#headline", "^member-a is the leader, and all 3 members are connected$", () -> {
            lagging.run();
            send(Relays.C, Relays.A, MessageType.MsgAppResp, 7, 1_500);
        });
    }

    @Test
    void shouldShowRatesAndCountsOfKnownTraffic() throws Throwable {
        start(Relays.A, Relays.C);
        await().atMost(Chromium.TIMEOUT)
                .until(() -> members.values().stream()
                        .map(member -> member.status().peers().get(0).lanes())
                        .allMatch(lanes -> lanes.get(Lane.MSGAPP).attached()
                                && lanes.get(Lane.MESSAGE).attached()));
        // Its term has the wrong wire type. Like a fault rule, the relay drops it before it reaches a lane.
        Message malformed =
                heartbeatToC().toBuilder().mergeFrom(new byte[] {0x22, 0}).build();

        browser.sampleTenSeconds(options.api().listen().resolve("/"), () -> {
            members.get(Relays.A).send(Collections.nCopies(7, malformed));
            members.get(Relays.A).send(Collections.nCopies(400, heartbeatToC()));
            IntStream.range(0, 200).forEach(index -> send(Relays.A, Relays.C, MessageType.MsgApp, 1, index));
            IntStream.range(0, 300).forEach(index -> send(Relays.C, Relays.A, MessageType.MsgHeartbeatResp, 1, 0));
            await().atMost(Chromium.TIMEOUT).until(() -> raft.processed().size() == 900);
        });

        assertThat(visible("#numbers")).hasText("90 messages/s · 0 queued · 7 dropped since startup");
        assertThat(browser.column("#links", "Messages/s")).hasText(new String[] {"60", "30"});
        assertThat(browser.column("#links", "Queued")).hasText(new String[] {"0", "0"});
        assertThat(browser.column("#links", "In doubt")).hasText(new String[] {"0", "0"});
        assertThat(browser.column("#links", "Dropped")).hasText(new String[] {"7", "0"});
        assertThat(page.locator("#drawing .edge text")).hasText(new String[] {"60/s", "30/s"});
        visible("#links [href='#a-c']").click();
        assertThat(browser.column("#lanes", "Sent")).hasText(new String[] {"200", "400", "0"});
        assertThat(browser.column("#lanes", "Dropped")).hasText(new String[] {"0", "malformed 7", "0"});
        assertThat(visible("#charts figure").locator("li").allTextContents())
                .containsExactlyInAnyOrder("MsgApp20", "MsgHeartbeat40");
    }

    private static long sumOfDropped(String text) {
        return Pattern.compile("([0-9,]+) dropped")
                .matcher(text)
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1).replace(",", "")))
                .sum();
    }

    @Test
    void shouldShowOutagesAndConsistentDropCountsWhenMembersStop() throws Exception {
        start(Relays.A, Relays.B, Relays.C, D);
        open(400, ColorScheme.DARK);
        assertThat(visible("#headline")).hasText("All 4 members are connected");
        assertThat(page.locator("#links tbody tr")).hasCount(4);
        assertThat(page.locator("#links a")).hasCount(12);

        members.get(Relays.C).close();
        members.get(D).close();
        Runnable campaign =
                () -> List.of(Relays.B, Relays.C, D).forEach(to -> send(Relays.A, to, MessageType.MsgVote, 9, 0));
        repeatUntil(
                "#verdict",
                "(?s)No leader for .*No quorum.*member-c is unreachable.*member-d is unreachable",
                campaign);
        repeatUntil("#numbers", "[1-9][0-9,]* dropped", campaign);

        for (String lost : List.of("member-c", "member-d")) {
            assertThat(page.locator(
                            "#events li",
                            new Page.LocatorOptions().setHasText(lost + " has been unreachable from member-a")))
                    .hasCount(1);
        }
        visible("#links [href='#a-c']").click();
        assertThat(visible("#link-facts")).containsText("dropped: ");
        // Read all elements in one call, so that the counts come from the same status response.
        List<String> parts =
                page.locator("#numbers, #links, #link-facts, #lanes").allInnerTexts();
        assertThat(sumOfDropped(parts.get(1))).isEqualTo(sumOfDropped(parts.get(0)));
        assertThat(parts.get(3)).contains(parts.get(2).replaceFirst(".*dropped: ([a-z_]+) .*", "$1"));
        assertThat(visible("#main")).not().containsText("Exception");
        assertThat(browser.contentWidth()).isLessThanOrEqualTo(400);
        browser.screenshot("relay-400-no-leader");
    }

    @Test
    void shouldShowProblemWhenMemberHasNoRoute() throws Exception {
        start(Relays::following, Relays.A, Relays.B, Relays.C);
        open(400, ColorScheme.LIGHT);

        members.get(Relays.A).addPeer(D, List.of(Relays.freeUrl()));

        assertThat(visible("#headline")).containsText("d cannot be routed: ");
        assertThat(browser.contentWidth()).isLessThanOrEqualTo(400);
        browser.screenshot("relay-400-unrouted");
    }

    @Test
    void shouldSelectLinkWithKeyboard() throws Exception {
        start(Relays.A, Relays.B, Relays.C);
        open(1280, ColorScheme.LIGHT);
        assertThat(visible("#headline")).containsText("All 3 members are connected");
        assertThat(visible("#link-title")).hasText("member-a → member-b");

        page.keyboard().press("Tab");
        page.keyboard().press("Tab");
        page.keyboard().press("Enter");

        assertThat(visible("#link-title")).containsText("member-a → member-c");
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            members.get(Relays.A).send(heartbeatToC());
            assertThat(visible("#charts figure").innerText()).contains("MsgHeartbeat");
        });
    }

    private void replicateFromA() {
        for (MemberId follower : List.of(Relays.B, Relays.C)) {
            send(Relays.A, follower, MessageType.MsgApp, 7, 5);
            send(follower, Relays.A, MessageType.MsgAppResp, 7, 5);
        }
    }

    private void showHealthyCluster() throws IOException {
        start(Relays.A, Relays.B, Relays.C);
        open(1280, ColorScheme.LIGHT);
        repeatUntil("#main", "(?s)member-a is the leader, and all 3.*up to date.*up to date", this::replicateFromA);
    }

    @Test
    void shouldMarkEverythingAsStaleWhileRelayIsDown() throws Exception {
        showHealthyCluster();

        relay.close();

        assertThat(visible("#headline")).containsText("Stale data from ");
        assertThat(page).hasTitle(Pattern.compile("Stale data"));
        assertThat(page.locator("#overview [data-state=good], #link [data-state=good]"))
                .hasCount(0);
        assertThat(visible("#quorum")).containsText("stale");
        browser.screenshot("relay-1280-stale");

        startRelay();

        assertThat(page).hasTitle(Pattern.compile("ll 3 members are connected"));
    }

    @Test
    void shouldShowRuleAndMarkRaftAsStaleWhenAllMessagesAreDropped() throws Exception {
        showHealthyCluster();

        testing.faults().replace(0, List.of(FaultRule.of(FaultAction.DROP)));

        repeatUntil("#leader", "member-astale for ", this::replicateFromA);
        assertThat(visible("#quorum")).containsText("stale for ");
        assertThat(visible("#quorum")).not().containsText("tolerates");
        assertThat(visible("#followers")).not().containsText("up to date");
        assertThat(visible("#verdict")).containsText("Fault rule: drop all messages");
        browser.screenshot("relay-1280-all-dropped");
    }

    @Test
    void shouldShowRemovalByNameAndKeepDropsWhenStoppedMemberIsRemoved() throws Exception {
        showHealthyCluster();
        members.get(Relays.C).close();
        repeatUntil(
                "#main",
                "(?s)[1-9][0-9,]* dropped since.*member-c has been unreachable",
                () -> members.get(Relays.A).send(heartbeatToC()));
        long dropped = sumOfDropped(visible("#numbers").innerText());

        assertThat(RawConnection.exchange(options.api().listen(), "DELETE /v1/members/c HTTP/1.0\n\n"))
                .startsWith("HTTP/1.1 204");

        assertThat(page.locator("#drawing .member")).hasCount(2);
        assertThat(visible("#events")).containsText("member-c was removed");
        assertThat(visible("#events")).not().containsText("reachable again");
        assertThat(sumOfDropped(visible("#numbers").innerText())).isGreaterThanOrEqualTo(dropped);
    }

    @Test
    void shouldTellApartNamesThatDifferOnlyAtTheEnd() throws Exception {
        namePrefix = "etcd-prod-eu-west-";
        start(Relays.A, Relays.B, Relays.C);

        open(400, ColorScheme.LIGHT);

        assertThat(page.locator("#drawing .name")).containsText(new String[] {"west-a", "west-b", "west-c"});
        assertThat(browser.contentWidth()).isLessThanOrEqualTo(400);
        browser.screenshot("relay-400-long-names");
    }

    @Test
    void shouldListRelayedSnapshotOnce() throws Exception {
        showHealthyCluster();
        raft.backpressure().holdWhen(message -> message.getType() == MessageType.MsgSnap);
        Message snapshot =
                heartbeatToC().toBuilder().setType(MessageType.MsgSnap).build();

        var sent = members.get(Relays.A)
                .sendSnapshot(Envelope.of(snapshot), SnapshotSource.of(ByteString.copyFromUtf8("state")));

        await().atMost(Chromium.TIMEOUT).until(() -> raft.backpressure().held() == 1);
        open(1280, ColorScheme.LIGHT);
        assertThat(page.locator("#snapshots li"))
                .hasText(new Pattern[] {Pattern.compile("member-a → member-cPhase 2 of 2, forwarding to member-c: ")});

        raft.backpressure().release();
        sent.toCompletableFuture().join();
        open(1280, ColorScheme.LIGHT);
        assertThat(page.locator(
                        "#events li", new Page.LocatorOptions().setHasText("Snapshot from member-a to member-c")))
                .hasCount(1);
    }

    @Test
    void shouldNameReceivingPhaseAndReasonWhenRelayedSnapshotFails() throws Exception {
        showHealthyCluster();
        JettyRaftTransport sender = members.get(Relays.A);
        sender.setSnapshotRate(100_000);
        Message snapshot =
                heartbeatToC().toBuilder().setType(MessageType.MsgSnap).build();
        sender.sendSnapshot(Envelope.of(snapshot), SnapshotSource.of(ByteString.copyFrom(new byte[20 << 20])));
        assertThat(visible("#snapshots li")).containsText("Phase 1 of 2, receiving from member-a: ");
        browser.screenshot("relay-1280-snapshot");

        sender.close();

        Pattern failure = Pattern.compile("failed while receiving from member-a: \\w+");
        assertThat(visible("#snapshots li")).containsText(failure);
        assertThat(visible("#events")).containsText(failure);
        browser.screenshot("relay-1280-snapshot-failed");
    }

    @Test
    void shouldFoldRejectionsOfRestartIntoOutageThatKeepsItsCause() throws Exception {
        showHealthyCluster();
        URI target = members.get(Relays.C).urls().get(0);
        members.get(Relays.C).close();
        repeatUntil(
                "#events",
                "member-c has been unreachable .*Connection refused",
                () -> members.get(Relays.A).send(heartbeatToC()));
        EventReader events =
                EventReader.open(HttpClient.newHttpClient(), options.api().listen(), "");

        // Like etcd, the new process listens before it knows its peers.
        JettyRaftTransport restarted = JettyRaftTransport.builder(Relays.C, Relays.CLUSTER)
                .advertisedUrls(List.of(frontends.get(Relays.C)))
                .peerDialect(Dialect.ETCD)
                .remotePolicy((remote, urls) -> false)
                .listen(target.getHost(), target.getPort())
                .build(raft);
        members.put(Relays.C, restarted);
        restarted.start();
        try (events) {
            events.await("request-rejected", "\"frontend\":\"c\"", "\"status\":404");
        }
        List.of(Relays.A, Relays.B).forEach(peer -> restarted.addPeer(peer, List.of(frontends.get(peer))));

        assertThat(visible("#events"))
                .containsText(Pattern.compile("member-c is reachable again.*: Connection refused"));
        assertThat(visible("#events")).not().containsText("rejected");
        browser.screenshot("relay-1280-restarted");
    }
}
