package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.ApiSettings;
import dev.rafthttp.admin.config.TokenFile;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.NodeSocket;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Instant;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the sidecar dashboard in a real browser. Screenshots are saved in target/screenshots. */
@Tag("browser")
class SidecarDashboardIT extends SidecarFixture {
    private static final String HEADLINE = "#headline";

    private Chromium browser;
    private Page page;

    @BeforeEach
    void openBrowser() {
        browser = new Chromium();
        page = browser.page();
    }

    @AfterEach
    void closeBrowser() {
        try {
            assertThat(browser.problems()).isEmpty();
            assertThat(browser.requests())
                    .isNotEmpty()
                    .allSatisfy(request -> assertThat(request.getAuthority()).isEqualTo(nodeA.getAuthority()));
        } finally {
            browser.close();
        }
    }

    private void open(int width, ColorScheme scheme) {
        browser.open(nodeA.resolve("/"), width, scheme);
    }

    /** Starts sidecar b with a node that accepts every snapshot and discards all messages. */
    private Sidecar startB() throws IOException {
        Sidecar sidecar = start(optionsOfB());
        TestNode node = attach(optionsOfB());
        Thread reader = new Thread(() -> acceptSnapshots(node), "node-b");
        reader.setDaemon(true);
        reader.start();
        return sidecar;
    }

    private static void acceptSnapshots(TestNode node) {
        try {
            while (true) {
                ToNode frame = node.socket().read();
                if (frame.hasSnapshotOffer()) {
                    node.fetch(frame.getSnapshotOffer(), OutputStream.nullOutputStream(), "");
                }
            }
        } catch (IOException ended) {
            // The test has stopped the sidecar or the node.
        }
    }

    private static Message[] messages(int count) {
        return LongStream.rangeClosed(1, count).mapToObj(Sidecars::message).toArray(Message[]::new);
    }

    private Locator named(AriaRole role, String name) {
        return page.getByRole(role, new Page.GetByRoleOptions().setName(name).setExact(true));
    }

    private Locator visible(String selector) {
        return page.locator(selector + ":visible").first();
    }

    @Test
    void shouldShowRatesAndCountsOfKnownTraffic() throws Throwable {
        TestNode a = startWithNode(optionsOfA());
        TestNode b = startWithNode(optionsOfB());
        awaitStreams();
        awaitStreams(nodeB);
        Envelope append = inGroup(1, Sidecars.B, MessageType.MsgApp, 1);
        Envelope response = inGroup(1, Sidecars.A, MessageType.MsgHeartbeatResp, 0);

        browser.sampleTenSeconds(nodeA.resolve("/"), () -> {
            a.send(messages(1_230));
            a.sendAll(Collections.nCopies(200, append));
            b.sendAll(Collections.nCopies(300, response));
            await().atMost(Chromium.TIMEOUT)
                    .until(() -> firstPeerOf(nodeB).get("received").getAsLong() == 1_430
                            && firstPeerOf(nodeA).get("received").getAsLong() == 300);
        });

        assertThat(visible("#numbers"))
                .hasText("143 messages/s sent · 30 received · 0 queued · none dropped since startup");
        assertThat(browser.column("#links", "Sent/s")).hasText("143");
        assertThat(browser.column("#links", "Received/s")).hasText("30");
        assertThat(page.locator("#drawing .edge text")).hasText(new String[] {"143/s", "30/s"});
        for (String title : List.of("Sent", "Acknowledged")) {
            assertThat(browser.column("#lanes", title)).hasText(new String[] {"200", "1,230", "0"});
        }
        for (String title : List.of("Queued", "In doubt", "Dropped")) {
            assertThat(browser.column("#links", title)).hasText("0");
            assertThat(browser.column("#lanes", title)).hasText(new String[] {"0", "0", "0"});
        }
        assertThat(page.locator("#charts li").allTextContents())
                .contains("MsgApp20", "MsgAppResp123", "MsgHeartbeatResp30");
    }

    @Test
    void shouldShowPeerOutageAndRecovery() throws Exception {
        startWithNode(optionsOfA());
        Sidecar b = startB();
        open(1280, ColorScheme.LIGHT);
        assertThat(visible(HEADLINE)).containsText("The peer is connected");
        assertThat(visible("#links tbody")).containsText(Pattern.compile("bert.*connected"));
        assertThat(visible("#drawing")).hasAccessibleName("anna to bert: connected");

        b.close();

        assertThat(visible(HEADLINE)).containsText("bert is unreachable");
        assertThat(visible("#links tbody")).containsText("unreachable");
        assertThat(page.locator("#drawing .edge[data-state=bad]")).hasCount(2);
        assertThat(visible("#events")).containsText("bert has been unreachable from anna");
        browser.screenshot("sidecar-1280-peer-stopped");

        startB();

        assertThat(visible(HEADLINE)).containsText("The peer is connected");
        assertThat(visible("#events")).containsText("bert is reachable again. It was unreachable from anna");
        assertThat(visible("#events")).not().containsText("has been unreachable");
        JsonObject outage = json(get(nodeA.resolve("/v1/status")))
                .getAsJsonObject("raft")
                .getAsJsonArray("outages")
                .get(0)
                .getAsJsonObject();
        assertThat(Instant.parse(visible("#events time").getAttribute("datetime")))
                .isEqualTo(Instant.parse(outage.get("ended").getAsString()).truncatedTo(ChronoUnit.MILLIS));
        assertThat(browser.column("#lanes", "State").first())
                .hasText(Pattern.compile("^attached.* last failure at \\d\\d:\\d\\d:\\d\\d: ."));
    }

    private static Message heartbeat() {
        return Sidecars.message(0).toBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setTerm(3)
                .build();
    }

    /** Sends messages until an element matches, because the page may not be reading them yet. */
    private void sendUntil(String selector, String regex, TestNode node, Message message) {
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            node.send(message);
            assertThat(String.join(" ", page.locator(selector).allTextContents()))
                    .containsPattern(regex);
        });
    }

    @Test
    void shouldShowUnknownLeaderAndOutageWhenOwnNodeDetaches() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        startB();
        // Durations must not depend on the browser's clock.
        page.clock().setSystemTime(System.currentTimeMillis() + TimeUnit.DAYS.toMillis(1));
        open(1280, ColorScheme.LIGHT);
        sendUntil("#drawing .leader", "anna · leader, local", a, heartbeat());
        assertThat(visible("#links")).containsText(Pattern.compile("connected for \\d+ s"));

        a.close();

        assertThat(visible("#leader dd")).hasText("unknownwas anna");
        assertThat(page.locator("#drawing .leader")).hasCount(0);
        assertThat(visible("#drawing .member[data-key=a]")).hasAttribute("data-state", "bad");
        assertThat(visible("#events"))
                .containsText(Pattern.compile("The node of anna has been detached for [\\d.]+ m?s"));
        browser.screenshot("sidecar-1280-no-node");

        attach(optionsOfA());

        assertThat(visible("#events")).containsText("The node of anna is attached again");
    }

    @Test
    void shouldReplaceLiveMessagesWhenWatchingAgainAndResumeAfterRestart() throws Exception {
        Sidecar sidecar = start(optionsOfA());
        TestNode a = attach(optionsOfA());
        open(1280, ColorScheme.LIGHT);
        named(AriaRole.BUTTON, "Watch").click();
        sendUntil("#tap ol", "MsgHeartbeat", a, heartbeat());
        Instant seen = Instant.now();
        LocalTime shown = LocalTime.parse(visible("#tap time").innerText());
        assertThat(Math.floorMod(
                        LocalTime.ofInstant(seen, Chromium.ZONE).toSecondOfDay() - shown.toSecondOfDay(), 86_400))
                .as("seconds between the browser's time of day and that of the message")
                .isLessThan(3_600);

        named(AriaRole.BUTTON, "Stop").click();
        named(AriaRole.COMBOBOX, "Type").selectOption("MsgApp");
        named(AriaRole.BUTTON, "Watch").click();
        Message.Builder append = heartbeat().toBuilder().setType(MessageType.MsgApp);
        sendUntil("#tap-note", "^[1-9]", a, append.build());

        assertThat(page.locator("#tap li b").allTextContents()).containsOnly("MsgApp");

        sidecar.kill();
        assertThat(visible("#tap-note")).containsText("retrying");
        sendUntil(
                "#tap ol",
                "term 4",
                startWithNode(optionsOfA()),
                append.setTerm(4).build());
    }

    @Test
    void shouldShowWhyRequestsAreRejected() throws Exception {
        startWithNode(optionsOfA());
        startB();
        for (int i = 0; i < ApiSettings.MAX_READERS; i++) {
            lines(nodeA.resolve("/v1/events"));
            lines(nodeA.resolve("/v1/tap"));
        }
        String reason = json(get(nodeA.resolve("/v1/tap"))).get("error").getAsString();

        open(1280, ColorScheme.LIGHT);
        named(AriaRole.BUTTON, "Watch").click();

        assertThat(visible("#tap-note")).containsText("status 503: " + reason);
        assertThat(visible("#problems")).containsText("Events are unavailable. Request rejected with status 503: ");
        assertThat(visible(HEADLINE)).hasText("The peer is connected");
    }

    @Test
    void shouldMarkOnlyChartsAsOldWhileMetricsAreSlow() throws Exception {
        startWithNode(optionsOfA());
        startB();
        List<Route> held = new ArrayList<>();
        page.route("**/metrics", held::add);
        open(1280, ColorScheme.LIGHT);

        assertThat(visible("#problems")).hasText("The charts and rates are old. The metrics are slow to respond");
        assertThat(visible(HEADLINE)).hasText("The peer is connected");
        assertThat(visible("#live")).hasText("Live");
        assertThat(visible("#numbers")).containsText("– messages/s sent · – received");
        browser.screenshot("sidecar-1280-slow-metrics");

        held.get(0).abort();
        assertThat(visible("#problems")).hasText("The charts and rates are old. No response");
        page.unroute("**/metrics");
        assertThat(page.locator("#problems li")).hasCount(0);
    }

    @Test
    void shouldAskAgainWhenTokenCannotBeSentInHeader() throws Exception {
        TokenFile token = TokenFile.read(Files.writeString(directory.resolve("token"), "s3cret\n"));
        start(Sidecars.options(Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.of(token)));
        open(400, ColorScheme.LIGHT);

        page.fill("#token", "“s3cret”");
        page.keyboard().press("Enter");

        assertThat(visible("#ask")).containsText("Invalid token.");
        page.reload();
        page.fill("#token", "s3cret");
        page.keyboard().press("Enter");
        assertThat(visible(HEADLINE)).containsText("bert is unreachable");
    }

    private static Envelope inGroup(int group, MemberId member, MessageType type, int index) {
        Message.Builder message =
                Message.newBuilder().setType(type).setFrom(1).setTo(2).setTerm(3);
        return new Envelope(
                member, group, message.setIndex(index).setCommit(index).build());
    }

    @Test
    void shouldShowLeaderCountsAndUnhealthyGroups() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        TestNode b = startWithNode(optionsOfB());
        open(1280, ColorScheme.LIGHT);
        assertThat(visible(HEADLINE)).hasText("The peer is connected");
        List<Envelope> ofA = new ArrayList<>(List.of(inGroup(31, Sidecars.B, MessageType.MsgVote, 0)));
        List<Envelope> ofB = new ArrayList<>();
        for (int group = 1; group <= 20; group++) {
            ofA.add(inGroup(group, Sidecars.B, MessageType.MsgApp, 50));
            ofB.add(inGroup(group, Sidecars.A, MessageType.MsgAppResp, group == 9 ? 8 : 50));
        }
        for (int group = 21; group <= 30; group++) {
            ofB.add(inGroup(group, Sidecars.A, MessageType.MsgHeartbeat, 50));
        }

        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            a.sendAll(ofA);
            b.sendAll(ofB);
            assertThat(page.locator("#groups").innerText().replaceAll("\\s+", " "))
                    .contains(
                            "31 groups 30 with a leader · 1 without",
                            "anna 20 bert 10",
                            "Last leader For 31 ",
                            "Time 9 bert 42 ");
            assertThat(visible(HEADLINE).innerText()).contains("1 group has no leader");
        });
        assertThat(visible("#elections")).containsText("Group 31: No winner yet");
        browser.screenshot("sidecar-1280-groups");
        page.setViewportSize(400, 900);
        await().pollInSameThread().atMost(Chromium.TIMEOUT).until(() -> browser.contentWidth() <= 400);
    }

    @Test
    void shouldListAllLeaderlessGroupsAndFindLeaderOfAnyGroup() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        startB();
        open(1280, ColorScheme.LIGHT);
        List<Envelope> messages = new ArrayList<>(List.of(inGroup(33, Sidecars.B, MessageType.MsgHeartbeat, 0)));
        for (int group = 1; group <= 32; group++) {
            messages.add(inGroup(group, Sidecars.B, MessageType.MsgVote, 0));
        }
        Map<String, String> results =
                Map.of("32", "has no leader", "033", "Group 33 is led by anna", "34", "has sent no message");

        for (Map.Entry<String, String> result : results.entrySet()) {
            a.sendAll(messages);
            assertThat(page.locator("#leaderless tbody tr")).hasCount(32);
            page.fill("#find-group", result.getKey());
            page.press("#find-group", "Enter");

            assertThat(visible("#find-result")).containsText(result.getValue());
        }
        browser.screenshot("sidecar-1280-leaderless");

        page.fill("#find-group", "33");
        page.press("#find-group", "Enter");
        assertThat(visible("#find-result")).containsText("Group 33 is led by anna");
        a.close();
        assertThat(visible("#find-result")).hasText("Group 33 has an unknown leader; it was led by anna");
    }

    @Test
    void shouldRecolorLegendWithItsLineWhenMemberIsRemoved() throws Exception {
        start(optionsOfA());
        open(1280, ColorScheme.LIGHT);

        Object swatch = page.evaluate("""
                async () => {
                  const { Chart } = await import("/dashboard/charts.js");
                  const chart = new Chart("Lag", "entries", false);
                  document.body.append(chart.element);
                  const line = (name, color) => ({ name, color, values: [1, 2] });
                  chart.show("Lag", [1, 2], [line("bert", "blue"), line("carl", "orange")], 60);
                  chart.show("Lag", [1, 2], [line("carl", "blue")], 60);
                  return chart.element.querySelector(".swatch").style.stroke;
                }""");

        assertThat(swatch).isEqualTo("var(--blue)");
    }

    private void limitSnapshots(int bytesPerSecond) throws Exception {
        HttpRequest put = HttpRequest.newBuilder(nodeA.resolve("/v1/snapshot-rate"))
                .header("Content-Type", "application/json")
                .PUT(BodyPublishers.ofString("{\"bytesPerSecond\": " + bytesPerSecond + "}"))
                .build();
        assertThat(http.send(put, BodyHandlers.discarding()).statusCode()).isEqualTo(200);
    }

    private NodeSocket sendSnapshot(TestNode node, long group, int bytes) throws Exception {
        Message.Builder message = Sidecars.message(1).toBuilder().setType(MessageType.MsgSnap);
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(1);
        NodeSocket transfer = node.sendSnapshot(
                new Envelope(Sidecars.B, group, message.build()), new ByteArrayInputStream(new byte[bytes]));
        running.add(0, transfer);
        return transfer;
    }

    @Test
    void shouldListActiveSnapshotFirstWithoutDuplicates() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        startB();
        awaitStreams();
        limitSnapshots(100_000);
        for (int group = 1; group <= 12; group++) {
            assertThat(TestNode.result(sendSnapshot(a, group, 1))).isEmpty();
        }
        sendSnapshot(a, 13, 20 << 20);

        open(1280, ColorScheme.LIGHT);

        assertThat(visible("#snapshots li")).containsText(Pattern.compile("To bert, group 13.* of 20 MiB"));
        assertThat(visible("#snapshots-title")).hasText("Snapshots: 12 of 13");
        assertThat(page.locator("#snapshots li")).hasCount(12);
        limitSnapshots(0);
    }

    @Test
    void shouldShowProgressAndRetriesWhenSnapshotIsInterrupted() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        Sidecar b = startB();
        awaitStreams();
        open(1280, ColorScheme.LIGHT);
        limitSnapshots(100_000);
        sendSnapshot(a, Envelope.NO_GROUP, 20 << 20);
        Locator row = visible("#snapshots li");
        assertThat(row).containsText(Pattern.compile("To bert.* of 20 MiB, .*/s, .* remaining"));

        b.close();
        startB();

        assertThat(row).containsText(Pattern.compile("remaining.*Retries: .*Last error: "));
        browser.screenshot("sidecar-1280-snapshot");
        limitSnapshots(0);
        assertThat(row).containsText("20 MiB, delivered");
    }

    @Test
    void shouldFitDesktopAndMobileViewports() throws Exception {
        TestNode a = startWithNode(optionsOfA());
        startB();
        for (int width : new int[] {1280, 400}) {
            for (ColorScheme scheme : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
                open(width, scheme);
                assertThat(visible(HEADLINE)).containsText("The peer is connected");
                named(AriaRole.LINK, "bert").click();
                named(AriaRole.BUTTON, "Watch").click();
                // The tap shows only messages sent after it connects, so keep sending.
                await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
                    a.send(messages(20));
                    assertThat(page.locator("#tap ol:visible").allInnerTexts().toString())
                            .contains("anna → bert MsgAppResp");
                });

                browser.screenshot("sidecar-" + width + "-" + scheme.name().toLowerCase(Locale.ROOT));
                assertThat(browser.contentWidth()).isLessThanOrEqualTo(width);
            }
        }
    }

    @Test
    void shouldPromptForTokenWithoutPersistingToken() throws Exception {
        TokenFile token = TokenFile.read(Files.writeString(directory.resolve("token"), "s3cret\n"));
        start(Sidecars.options(Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.of(token)));
        open(400, ColorScheme.LIGHT);
        assertThat(visible("#ask")).containsText("--node-token-file");
        browser.screenshot("token-400-light");

        page.keyboard().type("wrong");
        page.keyboard().press("Enter");
        assertThat(visible("#ask")).containsText("Invalid token.");
        page.keyboard().type("s3cret");
        page.keyboard().press("Enter");

        assertThat(visible(HEADLINE)).containsText("bert is unreachable");
        assertThat(page.evaluate("localStorage.length + document.cookie")).isEqualTo("0");
        // Expect only the 401 caused by the wrong token, because the dashboard prompts for a token before it sends its
        // first request.
        assertThat(http.send(
                                HttpRequest.newBuilder(nodeA.resolve("/metrics"))
                                        .header("Authorization", "Bearer s3cret")
                                        .build(),
                                BodyHandlers.ofString())
                        .body())
                .contains("rafthttp_rejected_api_requests_total{status=\"401\"} 1.0");
    }

    @Test
    void shouldProvideAccessibleNames() throws Exception {
        startWithNode(optionsOfA());
        startB();
        open(400, ColorScheme.LIGHT);
        assertThat(visible(HEADLINE)).containsText("The peer is connected");

        assertThat(page.getByRole(AriaRole.STATUS).first()).hasText("The peer is connected");
        assertThat(named(AriaRole.IMG, "anna to bert: connected")).hasCount(1);
        assertThat(named(AriaRole.TABLE, "Links")).hasCount(1);
        assertThat(named(AriaRole.COLUMNHEADER, "Peer")).hasCount(1);
        assertThat(named(AriaRole.ROWHEADER, "bert")).hasCount(1);
        assertThat(named(AriaRole.LINK, "bert")).hasCount(1);
        named(AriaRole.LINK, "bert").click();
        assertThat(named(AriaRole.TABLE, "Lanes")).hasCount(1);
        assertThat(named(AriaRole.BUTTON, "Watch")).hasCount(1);
        assertThat(named(AriaRole.COMBOBOX, "Type")).hasCount(1);
        for (AriaRole role : List.of(
                AriaRole.LINK, AriaRole.BUTTON, AriaRole.TABLE, AriaRole.IMG, AriaRole.COMBOBOX, AriaRole.TEXTBOX)) {
            for (Locator element : page.getByRole(role).all()) {
                assertThat(element).hasAccessibleName(Pattern.compile(".+"));
            }
        }
    }
}
