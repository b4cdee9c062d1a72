package dev.rafthttp.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.TransportConfig;
import dev.rafthttp.admin.dashboard.ClusterDashboard;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.member.ClusterId;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page of three transports in this process, in a real browser. */
class ClusterDashboardIT {
    private static final ClusterId CLUSTER = ClusterId.parse("cafe");
    private static final MemberId KILLED = new MemberId(3);
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final Map<MemberId, URI> urls = new TreeMap<>(
            Map.of(new MemberId(1), FreeUrls.next(), new MemberId(2), FreeUrls.next(), KILLED, FreeUrls.next()));
    private final Map<MemberId, JettyRaftTransport> members = new HashMap<>();
    private final ClusterDashboard page = new ClusterDashboard(FreeUrls.next(), CLUSTER);

    @TempDir
    private Path folder;

    @BeforeAll
    static void needBrowser() {
        Chromium.assumeInstalled();
    }

    @AfterEach
    void close() {
        members.values().forEach(JettyRaftTransport::close);
        page.close();
    }

    private void start(MemberId id) {
        URI own = urls.get(id);
        JettyRaftTransport transport = JettyRaftTransport.builder(
                        TransportConfig.builder(id, CLUSTER)
                                .peerUrls(List.of(own))
                                .build(),
                        new RecordingCallback())
                .metrics(page.metrics(id))
                .listen(own.getHost(), own.getPort())
                .build();
        urls.forEach((other, url) -> {
            if (!other.equals(id)) {
                transport.addPeer(other, List.of(url));
            }
        });
        transport.start();
        page.show(id, transport);
        members.put(id, transport);
    }

    private static void awaitHeadline(Browser browser, String text) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(browser.text("#headline")).isEqualTo(text));
    }

    @Test
    void shouldTellWhenAMemberIsKilledAndWhenItIsBack() throws Exception {
        page.start();
        urls.keySet().forEach(this::start);
        try (Browser browser = Browser.start(folder)) {
            browser.look(1280, false);
            browser.open(page.url().resolve("/"));
            awaitHeadline(browser, "All 3 members are connected");

            members.get(KILLED).close();
            long stopped = System.nanoTime();

            awaitHeadline(browser, "member 3 is unreachable");
            System.out.printf(
                    "the page of the demo tells of a stop after %d ms%n", (System.nanoTime() - stopped) / 1_000_000);
            browser.screenshot("process-1280-member-killed");

            start(KILLED);

            awaitHeadline(browser, "All 3 members are connected");
            assertThat(browser.problems()).isEmpty();
        }
    }
}
