package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.DataInputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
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

    /** Attaches a node that reads messages, so that the sidecar reports no problems. */
    private void attachNodeOfA() throws Exception {
        lines(nodeA.resolve("/v1/messages"));
    }

    private double metric(String series) throws Exception {
        return Pattern.compile("^" + Pattern.quote(series) + " (\\S+)$", Pattern.MULTILINE)
                .matcher(get(nodeA.resolve("/metrics")).body())
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .findFirst()
                .orElseThrow();
    }

    private Locator laneCell(String title) {
        return visible("#lanes tr[data-key=message] [data-title='" + title + "']");
    }

    private Locator named(AriaRole role, String name) {
        return page.getByRole(role, new Page.GetByRoleOptions().setName(name).setExact(true));
    }

    private Locator visible(String selector) {
        return page.locator(selector + ":visible").first();
    }

    @Test
    void shouldShowCountersFromStatusAndMetrics() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        open(1280, ColorScheme.LIGHT);
        DataInputStream in = read();
        post(frames(1, 1_234));
        for (int i = 0; i < 1_234; i++) {
            next(in);
        }

        assertThat(visible("#lanes tr[data-key=message]")).containsText("1,234");

        JsonObject lane = json(get(nodeA.resolve("/v1/status")))
                .getAsJsonArray("peers")
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("lanes")
                .getAsJsonObject("message");
        assertThat(lane.get("sent").getAsLong()).isEqualTo(1_234);
        assertThat(metric("rafthttp_sent_messages_total{lane=\"message\",local=\"a\",peer=\"b\",type=\"MsgAppResp\"}"))
                .isEqualTo(1_234);
        assertThat(laneCell("Sent")).hasText("1,234");
        assertThat(laneCell("In doubt")).hasText(lane.get("inDoubt").getAsString());
        assertThat(laneCell("Queued")).hasText(lane.get("queuedMessages").getAsString());
        assertThat(laneCell("Acknowledged")).hasText("1,234");
        // Keep sending messages, because the charts show only the traffic that occurs between two samples.
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            post(frames(1, 1));
            assertThat(visible("#charts figure").innerText()).contains("MsgAppResp");
        });
    }

    @Test
    void shouldShowPeerOutageAndRecovery() throws Exception {
        a();
        attachNodeOfA();
        Sidecar b = b(Optional.empty());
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

        b(Optional.empty());

        assertThat(visible(HEADLINE)).containsText("The peer is connected");
        assertThat(visible("#events")).containsText("bert is reachable again. It was unreachable from anna");
        assertThat(visible("#events")).not().containsText("has been unreachable");
    }

    /** Returns a JSON line with a group message for the given member. */
    private static String inGroup(int group, int member, String type, int index) {
        return "{\"group\":\"%d\",\"member\":\"%d\",\"type\":\"%s\",\"from\":\"1\",\"to\":\"2\",\"term\":\"3\",\"index\":\"%d\",\"commit\":\"%d\"}\n"
                .formatted(group, member, type, index, index);
    }

    @Test
    void shouldShowLeaderCountsAndUnhealthyGroups() throws Exception {
        a();
        attachNodeOfA();
        b(Optional.empty());
        open(1280, ColorScheme.LIGHT);
        assertThat(visible(HEADLINE)).hasText("The peer is connected");
        StringBuilder ofA = new StringBuilder(inGroup(31, 0xb, "MsgVote", 0));
        StringBuilder ofB = new StringBuilder();
        for (int group = 1; group <= 20; group++) {
            ofA.append(inGroup(group, 0xb, "MsgApp", 50));
            ofB.append(inGroup(group, 0xa, "MsgAppResp", group == 9 ? 8 : 50));
        }
        for (int group = 21; group <= 30; group++) {
            ofB.append(inGroup(group, 0xa, "MsgHeartbeat", 50));
        }

        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            request(
                    "POST",
                    nodeA.resolve("/v1/messages"),
                    "application/json",
                    ofA.toString().getBytes(StandardCharsets.UTF_8));
            request(
                    "POST",
                    nodeB.resolve("/v1/messages"),
                    "application/json",
                    ofB.toString().getBytes(StandardCharsets.UTF_8));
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

    private void limitSnapshots(int bytesPerSecond) throws Exception {
        HttpRequest put = HttpRequest.newBuilder(nodeA.resolve("/v1/snapshot-rate"))
                .header("Content-Type", "application/json")
                .PUT(BodyPublishers.ofString("{\"bytesPerSecond\": " + bytesPerSecond + "}"))
                .build();
        assertThat(http.send(put, BodyHandlers.discarding()).statusCode()).isEqualTo(200);
    }

    private void postSnapshot(long group, int bytes) throws Exception {
        Message.Builder message = Sidecars.message(1).toBuilder().setType(MessageType.MsgSnap);
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(1);
        byte[] frame = NodeFrames.toBytes(List.of(new Envelope(new MemberId(message.getTo()), group, message.build())));
        HttpRequest post = HttpRequest.newBuilder(nodeA.resolve("/v1/snapshots"))
                .header("Content-Type", "application/octet-stream")
                .POST(BodyPublishers.ofByteArray(Arrays.copyOf(frame, frame.length + bytes)))
                .build();
        assertThat(http.send(post, BodyHandlers.discarding()).statusCode()).isEqualTo(202);
    }

    @Test
    void shouldListActiveSnapshotFirstWithoutDuplicates() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        limitSnapshots(100_000);
        for (int group = 1; group <= 12; group++) {
            postSnapshot(group, 1);
        }
        postSnapshot(13, 20 << 20);

        open(1280, ColorScheme.LIGHT);

        assertThat(visible("#snapshots li")).containsText(Pattern.compile("To bert, group 13.* of 20 MiB"));
        assertThat(visible("#snapshots-title")).hasText("Snapshots: 12 of 13");
        assertThat(page.locator("#snapshots li")).hasCount(12);
        limitSnapshots(0);
    }

    @Test
    void shouldShowProgressAndRetriesWhenSnapshotIsInterrupted() throws Exception {
        a();
        attachNodeOfA();
        Sidecar b = b(Optional.empty());
        awaitStreams();
        open(1280, ColorScheme.LIGHT);
        limitSnapshots(100_000);
        postSnapshot(Envelope.NO_GROUP, 20 << 20);
        Locator row = visible("#snapshots li");
        assertThat(row).containsText(Pattern.compile("To bert.* of 20 MiB, .*/s, .* remaining"));

        b.close();
        b(Optional.empty());

        assertThat(row).containsText(Pattern.compile("remaining.*Retries: .*Last error: "));
        browser.screenshot("sidecar-1280-snapshot");
        limitSnapshots(0);
        assertThat(row).containsText("20 MiB, finished");
    }

    @Test
    void shouldFitDesktopAndMobileViewports() throws Exception {
        a();
        attachNodeOfA();
        b(Optional.empty());
        for (int width : new int[] {1280, 400}) {
            for (ColorScheme scheme : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
                open(width, scheme);
                assertThat(visible(HEADLINE)).containsText("The peer is connected");
                named(AriaRole.LINK, "bert").click();
                named(AriaRole.BUTTON, "Watch").click();
                // The tap shows only messages sent after it connects, so keep sending.
                await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
                    post(frames(1, 20));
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
        startWithToken("s3cret");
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
                .contains("rafthttp_refused_requests_total{status=\"401\"} 1.0");
    }

    @Test
    void shouldProvideAccessibleNames() throws Exception {
        a();
        attachNodeOfA();
        b(Optional.empty());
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
