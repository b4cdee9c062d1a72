package dev.rafthttp.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.nemesis.safety.SafetyWatch;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.relay.Relay;
import dev.rafthttp.relay.RelayOptions;
import dev.rafthttp.relay.fixture.Relays;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests {@code --check-safety} with traffic that violates a Raft safety property. */
class RelaySafetyIT {
    private final HttpClient http = HttpClient.newHttpClient();

    private static RelayOptions options() {
        return Relays.options(
                Relays.SETTINGS, Relays.member(Relays.A, Relays.freeUrl(), URI.create("http://127.0.0.1:9")));
    }

    private HttpResponse<String> request(String method, RelayOptions options, String path)
            throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(options.api().listen().resolve(path))
                        .header("Last-Event-ID", "0000000000000000-0-0")
                        .method(method, BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
    }

    private static Message heartbeat(long from, long to) {
        return Message.newBuilder()
                .setType(MessageType.MsgHeartbeat)
                .setFrom(from)
                .setTo(to)
                .setTerm(7)
                .build();
    }

    private JsonObject safety(RelayOptions options) throws IOException, InterruptedException {
        return JsonParser.parseString(request("GET", options, "/v1/safety").body())
                .getAsJsonObject();
    }

    @Test
    @ExpectedErrors("election-safety violated")
    void shouldReportViolationWhenTermHasTwoLeaders() throws Exception {
        RelayOptions options = options();
        Instruments instruments = Instruments.of(Optional.empty());
        FaultTesting testing = new FaultTesting(instruments, true, true, any -> {});
        try (Relay relay = new Relay(options, instruments.with(testing.extension()));
                LogLines log = LogLines.of(SafetyWatch.class)) {
            relay.start();
            testing.intercept(new TestChain(RoutedMessage.of(heartbeat(0xa, 0xc)), any -> {}, any -> {}));
            assertThat(safety(options).get("count").getAsLong()).isZero();

            testing.intercept(new TestChain(RoutedMessage.of(heartbeat(0xb, 0xc)), any -> {}, any -> {}));

            JsonObject safety = safety(options);
            assertThat(safety.get("messages").getAsLong()).isEqualTo(2);
            assertThat(safety.get("count").getAsLong()).isEqualTo(1);
            JsonObject violation = safety.getAsJsonArray("violations").get(0).getAsJsonObject();
            assertThat(violation.get("property").getAsString()).isEqualTo("election-safety");
            assertThat(violation.getAsJsonObject("first").get("from").getAsString())
                    .isEqualTo("a");
            assertThat(violation.getAsJsonObject("second").get("from").getAsString())
                    .isEqualTo("b");
            assertThat(log.texts())
                    .singleElement()
                    .asString()
                    .contains("election-safety violated: term 7 has two leaders, a and b; first: MsgHeartbeat");
            String metrics = request("GET", options, "/metrics").body();
            assertThat(metrics).contains("rafthttp_safety_violations_total{property=\"election-safety\"} 1.0");

            assertThat(request("DELETE", options, "/v1/safety").statusCode()).isEqualTo(204);
            assertThat(safety(options).get("count").getAsLong()).isZero();
        }
    }
}
