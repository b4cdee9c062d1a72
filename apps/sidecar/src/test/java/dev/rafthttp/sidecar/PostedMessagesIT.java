package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import dev.rafthttp.testkit.GeneratedData;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the responses and message delivery of {@code POST /v1/messages} over loopback HTTP. */
class PostedMessagesIT extends SidecarFixture {
    private static final String JSON = "application/json";

    private HttpResponse<String> postJson(String body) throws Exception {
        return request("POST", nodeA.resolve("/v1/messages"), JSON, body.getBytes(StandardCharsets.UTF_8));
    }

    private static String heartbeat(int commit) {
        return "{\"type\":\"MsgHeartbeat\",\"from\":\"10\",\"to\":\"11\",\"commit\":\"" + commit + "\"}";
    }

    private JsonObject dropped() throws Exception {
        return json(get(nodeA.resolve("/v1/status"))).getAsJsonObject("node").getAsJsonObject("dropped");
    }

    @Test
    void shouldAcceptMultipleJsonObjectsInOneBody() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        DataInputStream in = read();

        JsonObject response = json(postJson(heartbeat(1) + "\n" + heartbeat(2) + "\n\n" + heartbeat(3) + heartbeat(4)));

        assertThat(response.get("accepted").getAsLong()).isEqualTo(4);
        for (int commit = 1; commit <= 4; commit++) {
            assertThat(next(in).getCommit()).isEqualTo(commit);
        }
    }

    @Test
    void shouldAcceptReceivedJsonMessagesWhenPostedUnchanged() throws Exception {
        a();
        bWithoutNode();
        BufferedReader lines = lines(nodeB.resolve("/v1/messages"), "Accept", JSON);
        awaitStreams();
        post(frames(1, 3));
        String read = lines.readLine() + "\n" + lines.readLine() + "\n" + lines.readLine() + "\n";

        JsonObject response = json(postJson(read));

        assertThat(response.get("accepted").getAsLong()).isEqualTo(3);
        assertThat(lines.readLine()).isEqualTo(read.substring(0, read.indexOf('\n')));
    }

    @Test
    void shouldRejectJsonWhenUnknownFieldsWouldExceedMemoryLimit() throws Exception {
        a();
        // Each repetition decodes to one three-byte varint in field 20.
        String fields = "oAEB".repeat(200_000);

        HttpResponse<String> response = postJson(heartbeat(1).replace("}", ",\"unknownFields\":\"" + fields + "\"}"));

        assertThat(response.statusCode()).isEqualTo(413);
        assertThat(response.body()).contains("contains too many values");
    }

    @Test
    void shouldTruncateErrorThatQuotesInput() throws Exception {
        a();

        HttpResponse<String> response = postJson("{\"" + "x".repeat(100_000) + "\":1}");

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(json(response).get("error").getAsString()).hasSizeLessThan(1_000);
    }

    @Test
    void shouldReportOffsetAndMessageCountsWhenJsonIsInvalid() throws Exception {
        a();

        HttpResponse<String> response = postJson(heartbeat(1) + "\n" + heartbeat(2) + "\nnonsense");
        JsonObject counts = json(response);

        int offset = 2 * (heartbeat(1).length() + 1);
        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(counts.get("error").getAsString()).contains("offset " + offset);
        assertThat(counts.get("accepted").getAsLong() + counts.get("dropped").getAsLong())
                .isEqualTo(2);
        assertThat(json(postJson(heartbeat(1) + "{\"typ\":1}"))
                        .getAsJsonObject("reasons")
                        .get("malformed")
                        .getAsString())
                .contains("offset " + heartbeat(1).length())
                .contains("typ");
        assertThat(json(postJson(heartbeat(1) + "{")).get("error").getAsString())
                .contains("truncated JSON object at offset " + heartbeat(1).length());
        assertThat(postJson("").statusCode()).isEqualTo(400);
        assertThat(postJson("{]").body()).contains("malformed JSON").doesNotContain("gson");
    }

    @Test
    void shouldRejectJsonObjectWithoutMessageType() throws Exception {
        a();

        for (String each : List.of("{}", "{\"term\":\"7\"}", "{\"responses\":[]}")) {
            HttpResponse<String> response = postJson(each);

            assertThat(response.statusCode()).as(each).isEqualTo(400);
            assertThat(response.body()).contains("the object at offset 0").contains("type");
        }
        String unknownType = "{\"type\":99,\"from\":\"10\",\"to\":\"11\"}";
        assertThat(postJson(unknownType).statusCode()).isEqualTo(200);
    }

    @Test
    void shouldSuggestDecimalFormWhenMemberIdIsHexadecimal() throws Exception {
        a();
        request(
                "PUT",
                nodeA.resolve("/v1/peers/21"),
                JSON,
                "{\"urls\":[\"http://127.0.0.1:9\"]}".getBytes(StandardCharsets.UTF_8));
        String message = "{\"type\":\"MsgHeartbeat\",\"from\":\"10\",\"to\":\"%s\"}";

        assertThat(postJson(message.formatted("b")).body())
                .contains("JSON messages use decimal IDs: for member b, write 11");
        assertThat(postJson(message.formatted("21")).body()).contains("unknown_peer", "for member 21, write 33");
        assertThat(postJson(message.formatted("22")).body())
                .contains("unknown_peer")
                .doesNotContain("write");
    }

    @Test
    void shouldReportInvalidMessagesAndContinue() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        DataInputStream in = read();
        Message good = Sidecars.message(1);
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (int i = 0; i < 50; i++) {
            body.writeBytes(Sidecars.frame(good.toBuilder().setFrom(5).build()));
        }
        body.writeBytes(Sidecars.frame(good.toBuilder().setTo(0x77).build()));
        body.writeBytes(
                Sidecars.frame(good.toBuilder().setType(MessageType.MsgHup).build()));
        body.writeBytes(Sidecars.frame(
                Message.newBuilder().setType(MessageType.MsgHeartbeat).build()));
        body.writeBytes(Sidecars.frame(good));

        JsonObject response = json(post(body.toByteArray()));

        assertThat(response.get("accepted").getAsLong()).isEqualTo(1);
        assertThat(response.get("dropped").getAsLong()).isEqualTo(53);
        assertThat(response.getAsJsonObject("reasons").asMap())
                .containsOnlyKeys("from_mismatch", "unknown_peer", "local_type")
                .containsValue(
                        new JsonPrimitive("sender 5 (hexadecimal 5) is not the local member 10 (hexadecimal a)"));
        assertThat(next(in)).isEqualTo(good);
        JsonObject dropped = dropped();
        assertThat(dropped.get("from_mismatch").getAsLong()).isEqualTo(51);
        assertThat(dropped.get("unknown_peer").getAsLong()).isEqualTo(1);
        assertThat(dropped.get("local_type").getAsLong()).isEqualTo(1);
        long reported = 0;
        int count = 0;
        while (reported < 51) {
            JsonObject event = nextDropped(events);
            if (event.get("reason").getAsString().equals("from_mismatch")) {
                reported += event.get("messages").getAsLong();
                count++;
            }
        }
        assertThat(reported).isEqualTo(51);
        assertThat(count).isBetween(1, 10);
    }

    private static Stream<Arguments> badFrames() {
        Message append =
                Sidecars.message(1).toBuilder().setType(MessageType.MsgApp).build();
        byte[] start = append.toByteArray();
        byte[] corrupt = Arrays.copyOf(start, start.length + 1);
        int oversized = MemoryBudget.ofProcess().maxMessageBytes() + 1;
        return Stream.of(
                Arguments.of("malformed", corrupt, corrupt.length),
                Arguments.of("too_large", start, oversized),
                Arguments.of(
                        "local_type",
                        append.toBuilder().setType(MessageType.MsgBeat).build().toByteArray(),
                        start.length));
    }

    @ParameterizedTest
    @MethodSource("badFrames")
    void shouldDropOnlyInvalidMessageAndNotifyGroup(String reason, byte[] start, int length) throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        BufferedReader explanations = lines(nodeA.resolve("/v1/events"));
        BufferedReader reports = lines(nodeA.resolve("/v1/events"));
        InputStream body = new SequenceInputStream(Collections.enumeration(List.of(
                new ByteArrayInputStream(
                        NodeFrames.header(7, Sidecars.B, length).array()),
                new ByteArrayInputStream(start),
                new GeneratedData(1, length - start.length),
                new ByteArrayInputStream(frames(2, 2)))));

        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(nodeA.resolve("/v1/messages"))
                        .POST(BodyPublishers.ofInputStream(() -> body))
                        .build(),
                BodyHandlers.ofString());

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(next(read())).isEqualTo(Sidecars.message(2));
        assertThat(awaitEvent(reports, "groups-dropped").toString())
                .contains("\"peer\":\"b\",\"reason\":\"" + reason + "\",\"groups\":[\"7\"]");
        assertThat(awaitEvent(explanations, "message-dropped").get("error").getAsString())
                .isNotBlank();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"from\":\"12\",\"to\":\"11\"",
                "\"from\":\"10\",\"to\":\"119\"",
                "\"snapshot\":{\"data\":7.5,\"x\":1},\"from\":10,\"to\":11"
            })
    void shouldReportFailureWhenSidecarDropsSnapshot(String fields) throws Exception {
        a();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));

        postJson("{" + fields + ",\"type\":\"MsgSnap\"}");

        assertThat(awaitEvent(events, "snapshot-status").toString()).contains("\"status\":\"failure\"", "\"error\":");
    }

    private static JsonObject nextDropped(BufferedReader events) throws IOException {
        for (String line = events.readLine(); line != null; line = events.readLine()) {
            if (line.equals("event: message-dropped")) {
                return JsonParser.parseString(events.readLine().substring("data: ".length()))
                        .getAsJsonObject();
            }
        }
        throw new AssertionError("event stream ended without a message-dropped event");
    }

    @Test
    void shouldReportNumericTypeWhenDroppingUnknownMessageType() throws Exception {
        a();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));

        postJson("{\"type\":99,\"from\":\"12\",\"to\":\"11\"}");

        JsonObject event = nextDropped(events);
        assertThat(event.get("type").getAsString()).isEqualTo("type 99");
        assertThat(event.get("from").getAsString()).isEqualTo("c");
        assertThat(event.get("total").getAsLong()).isEqualTo(1);
    }

    /** A follower in go.etcd.io/raft forwards a MsgTransferLeader with the transferee in {@code from}. */
    @Test
    void shouldSendLeaderTransferOnBehalfOfTransferee() throws Exception {
        a();
        b(Optional.empty());
        awaitStreams();
        DataInputStream in = read();
        Message transfer = Message.newBuilder()
                .setType(MessageType.MsgTransferLeader)
                .setFrom(0xcL)
                .setTo(Sidecars.B.value())
                .build();

        JsonObject response = json(post(Sidecars.frame(transfer)));

        assertThat(response.get("accepted").getAsLong()).isEqualTo(1);
        assertThat(dropped().entrySet()).isEmpty();
        assertThat(next(in)).isEqualTo(transfer);
    }

    @Test
    void shouldExplainFrameFormatWhenLengthPrefixIsWrong() throws Exception {
        a();
        byte[] message = Sidecars.message(1).toByteArray();
        byte[] u32 = ByteBuffer.allocate(Integer.BYTES + message.length)
                .putInt(message.length)
                .put(message)
                .array();
        HttpResponse<String> response = post(u32);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains("offset 0", "big-endian u64 length");
        assertThat(request("POST", nodeA.resolve("/v1/snapshots"), "application/octet-stream", u32)
                        .body())
                .contains("first frame", "big-endian u64 length");
    }

    /** The client must receive the response even if it writes the entire body before reading. */
    @Test
    void shouldRespondWhenClientWritesEntireBodyBeforeReading() throws Exception {
        a();
        try (Socket client = new Socket("127.0.0.1", nodeA.getPort())) {
            client.setSoTimeout((int) TIMEOUT.toMillis());
            OutputStream out = client.getOutputStream();
            int chunk = 1 << 16;
            int chunks = 4_000;
            out.write(("POST /v1/messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + (long) chunk * chunks
                            + "\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            byte[] ones = new byte[chunk];
            Arrays.fill(ones, (byte) 1);
            for (int i = 0; i < chunks; i++) {
                out.write(ones);
            }
            byte[] response = client.getInputStream().readAllBytes();

            assertThat(new String(response, StandardCharsets.US_ASCII))
                    .startsWith("HTTP/1.1 413")
                    .contains("\"accepted\": 0");
        }
    }

    @Test
    void shouldReportMessageCountsWhenHttpChunkIsMalformed() throws Exception {
        a();
        try (Socket client = new Socket("127.0.0.1", nodeA.getPort())) {
            client.setSoTimeout((int) TIMEOUT.toMillis());
            byte[] frame = Sidecars.frame(Sidecars.message(1));
            OutputStream out = client.getOutputStream();
            out.write("POST /v1/messages HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
                    .getBytes(StandardCharsets.US_ASCII));
            out.write((Integer.toHexString(frame.length) + "\r\n").getBytes(StandardCharsets.US_ASCII));
            out.write(frame);
            out.write("\r\nxyz\r\n".getBytes(StandardCharsets.US_ASCII));
            out.flush();
            InputStream in = client.getInputStream();

            String response = new String(in.readAllBytes(), StandardCharsets.US_ASCII);

            assertThat(response).startsWith("HTTP/1.1 400").contains("offset " + frame.length);
            JsonObject counts = JsonParser.parseString(response.substring(response.indexOf("\r\n\r\n")))
                    .getAsJsonObject();
            assertThat(counts.get("accepted").getAsLong()
                            + counts.get("dropped").getAsLong())
                    .isEqualTo(1);
        }
    }
}
