package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarPair;
import dev.rafthttp.sidecar.fixture.Sidecars;
import java.io.BufferedReader;
import java.net.URI;
import org.junit.jupiter.api.Test;

/** Tests {@code GET /v1/tap} over loopback HTTP. */
class TapTest extends SidecarPair {
    @Test
    void shouldShowMessageAtSenderAndReceiver() throws Exception {
        a();
        b();
        awaitStreams();
        BufferedReader sent = lines(nodeA.resolve("/v1/tap"));
        BufferedReader received =
                lines(nodeB.resolve("/v1/tap?type=MsgAppResp&from=a&to=b"), "Accept", "application/json");

        send(7, 7);

        assertThat(sent.readLine())
                .containsPattern("^20.*\\.\\d{6}Z +a → b +MsgAppResp +term 1 +index 7 +entries 0 +bytes \\d+ ");
        JsonObject shown = JsonParser.parseString(received.readLine()).getAsJsonObject();
        assertThat(shown.getAsJsonObject("message").get("index").getAsString()).isEqualTo("7");
        assertThat(shown.get("time").getAsString()).startsWith("20");
    }

    @Test
    void shouldFilterByMessageType() throws Exception {
        a();
        b();
        awaitStreams();
        BufferedReader others = lines(nodeA.resolve("/v1/tap?type=MsgVote"));
        BufferedReader all = lines(nodeA.resolve("/v1/tap"));

        send(1, 3);
        send(Sidecars.message(4).toBuilder().setType(MessageType.MsgVote).build());

        assertThat(others.readLine()).contains("MsgVote").contains("index 4");
        for (int index = 1; index <= 4; index++) {
            assertThat(all.readLine()).contains("index " + index);
        }
    }

    @Test
    void shouldReportMissedCountToSlowReader() throws Exception {
        a();
        b();
        awaitStreams();
        BufferedReader shown = lines(nodeB.resolve("/v1/tap"), "Accept", "application/json");

        long count = 0;
        for (; count < 30_000; count += 1_000) {
            sendLarge(1_000);
            for (int i = 0; i < 1_000; i++) {
                receiver().nextMessage();
            }
        }

        long messages = 0;
        long missed = 0;
        while (messages + missed < count) {
            JsonObject line = JsonParser.parseString(shown.readLine()).getAsJsonObject();
            if (line.has("missed")) {
                missed += line.get("missed").getAsLong();
            } else {
                messages++;
            }
        }
        assertThat(messages + missed).isEqualTo(count);
        assertThat(missed).isPositive();
    }

    @Test
    void shouldReportCauseWhenFilterIsInvalid() throws Exception {
        a();

        assertThat(get(tap("?from=xyz")).body()).contains("xyz");
        assertThat(get(tap("?type=MsgNone")).body()).contains("type MsgNone");
        assertThat(get(tap("?form=a")).body())
                .contains("unknown query parameter form; supported: from, to, group, type");
        assertThat(get(tap("?type=MsgNone")).statusCode()).isEqualTo(400);
    }

    private URI tap(String query) {
        return nodeA.resolve("/v1/tap" + query);
    }
}
