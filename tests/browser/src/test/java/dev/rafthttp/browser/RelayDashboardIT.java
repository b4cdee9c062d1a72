package dev.rafthttp.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.TransportConfig;
import dev.rafthttp.admin.config.LogNames;
import dev.rafthttp.fixture.RecordingCallback;
import dev.rafthttp.member.Dialect;
import dev.rafthttp.member.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.relay.proxy.RelayMember;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page of a relay between three members, in a real browser. Pictures of it stay in target/screenshots. */
class RelayDashboardIT {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final Map<MemberId, URI> frontends =
            new TreeMap<>(Map.of(Relays.A, Relays.freeUrl(), Relays.B, Relays.freeUrl(), Relays.C, Relays.freeUrl()));
    private final Map<MemberId, JettyRaftTransport> members = new TreeMap<>();
    private RelayOptions options;
    private Relay relay;
    private Browser browser;

    @TempDir
    private Path folder;

    @BeforeAll
    static void needBrowser() {
        Chromium.assumeInstalled();
    }

    @BeforeEach
    void start() throws IOException {
        browser = Browser.start(folder);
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

    private JettyRaftTransport member(MemberId id) {
        JettyRaftTransport transport = JettyRaftTransport.builder(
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
            members.values().forEach(JettyRaftTransport::close);
        }
    }

    private void open(int width, boolean isDark) {
        browser.look(width, isDark);
        browser.open(options.listenNode().resolve("/"));
    }

    private void awaitText(String selector, String text) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(browser.text(selector)).contains(text));
    }

    private static Message heartbeatToC() {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(Relays.A.value())
                .setTo(Relays.C.value())
                .setTerm(1)
                .build();
    }

    @Test
    void shouldShowEveryPairOfMembersAndWhichOneStops() throws Exception {
        open(1280, false);
        awaitText("#headline", "All 3 members are connected");
        assertThat(browser.text("#links tbody"))
                .contains(
                        "member-a → member-b",
                        "member-a → member-c",
                        "member-b → member-a",
                        "member-b → member-c",
                        "member-c → member-a",
                        "member-c → member-b");
        for (int width : new int[] {1280, 400}) {
            for (boolean isDark : new boolean[] {false, true}) {
                open(width, isDark);
                awaitText("#headline", "All 3 members are connected");
                browser.screenshot("relay-" + width + (isDark ? "-dark" : "-light"));
                assertThat(browser.value("document.documentElement.scrollWidth").getAsInt())
                        .isLessThanOrEqualTo(width);
            }
        }

        members.get(Relays.C).close();
        long stopped = System.nanoTime();

        // A leader sends heartbeats all the time, and its streams break first.
        await().atMost(PATIENCE).untilAsserted(() -> {
            members.get(Relays.A).send(heartbeatToC());
            assertThat(browser.text("#headline")).doesNotContain("All 3 members are connected");
        });
        System.out.printf(
                "the page of a relay tells of a stop after %d ms%n", (System.nanoTime() - stopped) / 1_000_000);
        awaitText("#headline", "member-c is unreachable");
        awaitText("#links tr[data-key='a-b']", "connected");
        awaitText("#links tr[data-key='a-c']", "unreachable");
        browser.screenshot("relay-400-member-stopped");
    }

    @Test
    void shouldShowAnotherPairWhenItIsChosenByKeyboard() {
        open(1280, false);
        awaitText("#headline", "All 3 members are connected");
        assertThat(browser.text("#link-title")).isEqualTo("member-a → member-b");

        browser.press("Tab");
        browser.press("Tab");
        browser.press("Enter");

        awaitText("#link-title", "member-a → member-c");
        await().atMost(PATIENCE).untilAsserted(() -> {
            members.get(Relays.A).send(heartbeatToC());
            assertThat(browser.text("#charts figure")).contains("MsgHeartbeat");
        });
    }
}
