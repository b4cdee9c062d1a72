package dev.rafthttp.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The page of a sidecar in a real browser. Pictures of it stay in target/screenshots. */
class SidecarDashboardIT extends SidecarFixture {
    /** For a busy machine. The page itself asks every two seconds, and after each event. */
    private static final String HEADLINE = "#headline";

    private Browser browser;

    @BeforeAll
    static void needBrowser() {
        Chromium.assumeInstalled();
    }

    @BeforeEach
    void openBrowser() throws IOException {
        browser = Browser.start(Files.createDirectory(folder.resolve("browser")));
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

    private void open(int width, boolean isDark) {
        browser.look(width, isDark);
        browser.open(nodeA.resolve("/"));
    }

    private void awaitText(String selector, String text) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(browser.text(selector)).contains(text));
    }

    /** A node that reads, so that everything is well. */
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

    private String laneCell(String title) {
        return browser.text("#lanes tr[data-key=message] [data-title='" + title + "']");
    }

    @Test
    void shouldTellTheNumbersOfStatusAndMetrics() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        open(1280, false);
        DataInputStream in = read();
        post(frames(1, 1_234));
        for (int i = 0; i < 1_234; i++) {
            next(in);
        }

        awaitText("#lanes tr[data-key=message]", "1,234");

        JsonObject lane = json(get(nodeA.resolve("/v1/status")))
                .getAsJsonArray("peers")
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("lanes")
                .getAsJsonObject("message");
        assertThat(lane.get("sent").getAsLong()).isEqualTo(1_234);
        assertThat(metric("rafthttp_sent_messages_total{lane=\"message\",local=\"a\",peer=\"b\",type=\"MsgAppResp\"}"))
                .isEqualTo(1_234);
        assertThat(laneCell("Sent")).isEqualTo("1,234");
        assertThat(laneCell("In doubt")).isEqualTo(lane.get("inDoubt").getAsString());
        assertThat(laneCell("Waiting")).isEqualTo(lane.get("queuedMessages").getAsString());
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(laneCell("Confirmed")).isEqualTo("1,234"));
        awaitText("#charts figure", "MsgAppResp");
    }

    @Test
    void shouldTellInWordsWhenAPeerStopsAndWhenItIsBack() throws Exception {
        a();
        attachNodeOfA();
        Sidecar b = b(Optional.empty());
        open(1280, false);
        awaitText(HEADLINE, "The peer is connected");
        assertThat(browser.text("#links tbody")).contains("bert", "connected");
        assertThat(browser.value("document.querySelector('#drawing').getAttribute('aria-label')")
                        .getAsString())
                .isEqualTo("anna and bert: msgapp attached, message attached");

        b.close();
        long stopped = System.nanoTime();

        awaitText(HEADLINE, "bert is unreachable");
        System.out.printf(
                "the page of a sidecar tells of a stop after %d ms%n", (System.nanoTime() - stopped) / 1_000_000);
        assertThat(browser.text("#links tbody")).contains("unreachable");
        awaitText("#drawing", "msgapp detached");
        awaitText("#events", "bert is no longer active");
        browser.screenshot("sidecar-1280-peer-stopped");

        b(Optional.empty());

        awaitText(HEADLINE, "The peer is connected");
        // Not always the newest event: the end of an outage may come before the last report of what it has cost.
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(browser.text("#events").split("bert is active", -1))
                        .as("twice active")
                        .hasSize(3));
    }

    @Test
    void shouldFitEveryWindow() throws Exception {
        a();
        attachNodeOfA();
        b(Optional.empty());
        for (int width : new int[] {1280, 400}) {
            for (boolean isDark : new boolean[] {false, true}) {
                open(width, isDark);
                awaitText(HEADLINE, "The peer is connected");
                browser.value("document.querySelector('#tap-button').click()");
                // The tap shows what passes once its request has arrived.
                await().atMost(PATIENCE).untilAsserted(() -> {
                    post(frames(1, 20));
                    assertThat(browser.text("#tap ol")).contains("anna → bert MsgAppResp");
                });

                browser.screenshot("sidecar-" + width + (isDark ? "-dark" : "-light"));
                assertThat(browser.value("document.documentElement.scrollWidth").getAsInt())
                        .isLessThanOrEqualTo(width);
            }
        }
    }

    @Test
    void shouldAskForTheTokenAndKeepItOnlyInTheTab() throws Exception {
        startWithToken("s3cret");
        open(400, false);
        awaitText("#ask", "--node-token-file");
        browser.screenshot("token-400-light");

        browser.type("wrong");
        browser.press("Enter");
        awaitText("#ask", "This is not the token.");
        browser.type("s3cret");
        browser.press("Enter");

        awaitText(HEADLINE, "bert is unreachable");
        assertThat(browser.value("localStorage.length + document.cookie").getAsString())
                .isEqualTo("0");
        // Only the wrong token: the page knows that it needs one before it asks.
        assertThat(http.send(
                                HttpRequest.newBuilder(nodeA.resolve("/metrics"))
                                        .header("Authorization", "Bearer s3cret")
                                        .build(),
                                BodyHandlers.ofString())
                        .body())
                .contains("rafthttp_refused_requests_total{status=\"401\"} 1.0");
    }

    @Test
    void shouldNameEverythingForAScreenReader() throws Exception {
        a();
        attachNodeOfA();
        b(Optional.empty());
        open(400, false);
        awaitText(HEADLINE, "The peer is connected");

        assertThat(browser.accessibilityTree())
                .contains(
                        "StaticText The peer is connected",
                        "image anna and bert: msgapp attached, message attached",
                        "table Links",
                        "columnheader Peer",
                        "rowheader bert",
                        "link bert",
                        "table Lanes",
                        "button Watch",
                        "combobox Type")
                .doesNotContain("link ", "button ", "table ", "image ", "combobox ", "textbox ");
    }
}
