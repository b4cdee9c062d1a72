package dev.rafthttp.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.internal.config.TransportConfig;
import dev.rafthttp.internal.server.ListeningTransport;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dashboard of a relay between three members, in a real browser. Screenshots are saved in target/screenshots. */
@Tag("browser")
class RelayDashboardIT {

    private final Map<MemberId, URI> frontends =
            new TreeMap<>(Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl(), Relays.C, Relays.freeUrl()));
    private final Map<MemberId, ListeningTransport> members = new TreeMap<>();
    private RelayOptions options;
    private Relay relay;
    private Chromium browser;
    private Page page;

    @BeforeEach
    void start() throws IOException {
        browser = new Chromium();
        page = browser.page();
        frontends.keySet().forEach(id -> members.put(id, member(id)));
        options = Relays.options(frontends.entrySet().stream()
                .map(frontend -> Relays.member(
                        frontend.getKey(),
                        frontend.getValue(),
                        members.get(frontend.getKey()).urls().get(0)))
                .toArray(size -> new RelayMember[size]));
        relay = new Relay(new LogNames(), options);
        relay.start();
    }

    private ListeningTransport member(MemberId id) {
        ListeningTransport transport = ListeningTransport.builder(
                        TransportConfig.builder(id, Relays.CLUSTER)
                                .peerUrls(List.of(frontends.get(id)))
                                .peerDialect(Dialect.ETCD)
                                .build(),
                        new RecordingCallback())
                .listen("127.0.0.1", 0)
                .build();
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
                            .isEqualTo(options.listenNode().getAuthority()));
        } finally {
            browser.close();
            relay.close();
            members.values().forEach(ListeningTransport::close);
        }
    }

    private void open(int width, ColorScheme scheme) {
        browser.open(options.listenNode().resolve("/"), width, scheme);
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
    void shouldShowEveryPairOfMembersAndWhichOneStops() throws Exception {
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

        // A leader sends heartbeats all the time, and its streams break first.
        await().pollInSameThread().atMost(Chromium.TIMEOUT).untilAsserted(() -> {
            members.get(Relays.A).send(heartbeatToC());
            assertThat(visible("#headline").innerText()).doesNotContain("All 3 members are connected");
        });
        assertThat(visible("#headline")).containsText("member-c is unreachable");
        assertThat(visible("#links tr[data-key='a-b']")).containsText("connected");
        assertThat(visible("#links tr[data-key='a-c']")).containsText("unreachable");
        browser.screenshot("relay-400-member-stopped");
    }

    @Test
    void shouldShowAnotherPairWhenItIsChosenByKeyboard() {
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
}
