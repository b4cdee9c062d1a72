package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.trace.Diagram;
import dev.rafthttp.nemesis.trace.TraceRecord.Header;
import dev.rafthttp.nemesis.trace.TraceRecord.Sent;
import dev.rafthttp.nemesis.trace.TraceRecord.StepChange;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.safety.SafetyChecker;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the space-time diagram in a real browser. A screenshot is saved in target/screenshots. */
@Tag("browser")
class DiagramIT {
    private static final String HOSTILE = "<img src=x>";
    private static final int WIDTH = 1400;

    /** Returns the labels that overlap another or exceed their chart. */
    private static final String UNREADABLE_LABELS = """
            labels => labels.filter(label => {
              const a = label.getBoundingClientRect(), chart = label.ownerSVGElement.getBoundingClientRect();
              return a.left < chart.left || a.right > chart.right || labels.some(other => {
                const b = other.getBoundingClientRect();
                return other !== label && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
              });
            }).map(label => label.textContent)""";

    private final Diagram diagram = new Diagram();
    private final SafetyChecker checker = new SafetyChecker(100, diagram::highlight);

    private void send(long time, MessageType type, long from, long to, Optional<String> fault) {
        Message message = Message.newBuilder()
                .setType(type)
                .setFrom(from)
                .setTo(to)
                .setTerm(4)
                .build();
        diagram.add(new Sent(time, RoutedMessage.of(message), fault));
        checker.saw(message, time);
    }

    @Test
    void shouldShowReadableProofWithoutLoadingAnything(@TempDir Path directory) throws IOException {
        diagram.add(new Header(Map.of(new MemberId(5), HOSTILE), HOSTILE));
        diagram.add(new StepChange(1_000, Optional.of("1. isolate " + HOSTILE)));
        for (int time = 0; time < 3_000; time++) {
            send(
                    time,
                    MessageType.MsgHeartbeat,
                    1,
                    2 + time % 4,
                    time < 1_000 ? Optional.empty() : Optional.of("drop"));
        }
        send(3_000, MessageType.MsgHeartbeat, 2, 3, Optional.empty());
        send(3_001, MessageType.MsgHeartbeatResp, 3, 2, Optional.of("delay"));
        URI file = Files.writeString(directory.resolve("diagram.html"), diagram.toHtml())
                .toUri();

        try (Chromium browser = new Chromium()) {
            browser.open(file, WIDTH, ColorScheme.LIGHT);
            browser.screenshot("diagram");
            Page page = browser.page();

            assertThat(page.locator("#report").textContent()).contains("term 4 has two leaders", HOSTILE);
            assertThat(page.locator("#members text").allTextContents()).containsExactly("1", "2", "3", "4", HOSTILE);
            assertThat(page.locator("#messages .step-name")).hasText("1. isolate " + HOSTILE);
            assertThat(page.locator("#messages .leader")).hasCount(2);
            assertThat(page.locator("#messages .proof")).hasCount(2);
            assertThat(page.locator(".dropped .cross")).hasCount(12);
            assertThat(page.locator(".delayed")).hasCount(1);
            assertThat(page.locator("svg text").evaluateAll(UNREADABLE_LABELS)).isEqualTo(List.of());
            assertThat(browser.contentWidth()).isEqualTo(WIDTH);

            page.getByText("Go to proof 2").click();

            assertThat(page.locator("#proof-2")).isInViewport();
            assertThat(page.locator("#members")).isInViewport();
            assertThat(browser.requests()).containsExactly(file);
            assertThat(browser.problems()).isEmpty();
        }
    }
}
