package dev.rafthttp.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.fixture.Relays;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Test;

class RelayMetricsIT extends RelayFixture {
    private String metrics() throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(options.api().listen().resolve("/metrics"))
                                .build(),
                        BodyHandlers.ofString())
                .body();
    }

    @Test
    void shouldExportTrafficOnlyForCurrentMembers() throws Exception {
        relay.membership().put(Relays.member(Relays.B, Relays.freeUrl(), Relays.freeUrl()));
        counts().in(MessageType.MsgApp);
        counts().in(MessageType.MsgApp);
        counts().out(MessageType.MsgApp, 1);
        counts().dropped(MessageType.MsgApp, "no_proxy");
        relay.traffic().others().out(MessageType.MsgVote, 1);

        String metrics = metrics();
        assertThat(metrics)
                .contains(
                        "rafthttp_relay_sent_messages_total{from=\"b\",to=\"a\",type=\"MsgApp\"} 1.0",
                        "rafthttp_relay_sent_messages_total{from=\"other\",to=\"other\",type=\"MsgVote\"} 1.0",
                        "etcd_network_active_peers{Local=\"a\",Remote=\"b\"} 0.0",
                        "etcd_network_active_peers{Local=\"b\",Remote=\"a\"} 0.0");

        relay.membership().remove(Relays.B);
        await().untilAsserted(() -> assertThat(metrics()).doesNotContain("\"b\""));
    }
}
