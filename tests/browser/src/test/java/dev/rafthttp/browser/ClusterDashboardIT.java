package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.dashboard.ClusterDashboard;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.server.ListeningTransport;
import dev.rafthttp.testkit.FreeUrls;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dashboard of three transports in this process, in a real browser. */
@Tag("browser")
class ClusterDashboardIT {
    private static final ClusterId CLUSTER = ClusterId.parse("cafe");
    private static final MemberId KILLED = new MemberId(3);

    private final Map<MemberId, URI> urls = new TreeMap<>(
            Map.of(new MemberId(1), FreeUrls.next(), new MemberId(2), FreeUrls.next(), KILLED, FreeUrls.next()));
    private final Map<MemberId, ListeningTransport> members = new HashMap<>();
    private final ClusterDashboard dashboard = new ClusterDashboard(FreeUrls.next(), CLUSTER);

    @AfterEach
    void close() {
        members.values().forEach(ListeningTransport::close);
        dashboard.close();
    }

    private void start(MemberId id) {
        URI own = urls.get(id);
        ListeningTransport transport = ListeningTransport.builder(
                        TransportConfig.builder(id, CLUSTER)
                                .peerUrls(List.of(own))
                                .build(),
                        new RecordingCallback())
                .listeners(dashboard.listeners(id))
                .listen(own.getHost(), own.getPort())
                .build();
        urls.forEach((other, url) -> {
            if (!other.equals(id)) {
                transport.addPeer(other, List.of(url));
            }
        });
        transport.start();
        dashboard.show(id, transport);
        members.put(id, transport);
    }

    @Test
    void shouldTellWhenAMemberIsKilledAndWhenItIsBack() throws Exception {
        dashboard.start();
        urls.keySet().forEach(this::start);
        try (Chromium browser = new Chromium()) {
            browser.open(dashboard.url().resolve("/"), 1280, ColorScheme.LIGHT);
            Locator headline = browser.page().locator("#headline:visible");
            assertThat(headline).hasText("All 3 members are connected");

            members.get(KILLED).close();

            assertThat(headline).hasText("member 3 is unreachable");
            browser.screenshot("process-1280-member-killed");

            start(KILLED);

            assertThat(headline).hasText("All 3 members are connected");
            assertThat(browser.problems()).isEmpty();
        }
    }
}
