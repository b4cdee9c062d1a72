package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.JsonSchema;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.SpecVersion;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.testkit.Checkout;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Verifies that the server's responses conform to docs/sidecar-api.yaml. */
class ApiDocumentTest extends SidecarFixture {
    private static final Path DOCUMENT = Checkout.resolve("docs/sidecar-api.yaml");
    private static final Set<String> METHODS = Set.of("get", "put", "post", "delete");

    /** Statuses covered by an operation's default response. */
    private static final Set<Integer> COMMON_STATUSES = Set.of(401, 403, 405);

    /** JSON messages, one per line. Includes a message with the wrong sender and a message with unknown fields. */
    private static final String MESSAGES = """
            {"type":"MsgHeartbeat","from":"10","to":"11"}
            {"type":"MsgHeartbeat","from":"12","to":"11"}
            {"group":"7","member":"11","type":"MsgHeartbeat","from":"1","to":"2","term":"1"}
            {"type":99,"from":"10","to":"11","entries":[{"Type":7,"Term":"1"}],"unknownFields":"eAU="}
            """;

    private static final String FAULTS = """
            {"seed":5,"rules":[
                {"action":"drop","from":"a","to":"b","types":["MsgSnap"],"lane":"pipeline","probability":0.5,"limit":9},
                {"action":"delay","group":"7","delay":"200ms","jitter":"1s","types":["MsgSnap"]},
                {"action":"throttle","bytesPerSecond":1000,"types":["MsgSnap"]}]}
            """;

    private final ObjectMapper mapper = new ObjectMapper();
    private final JsonNode document = read(DOCUMENT);
    private final Set<String> exercised = new TreeSet<>();

    private JsonNode read(Path path) {
        try {
            return mapper.valueToTree(new Yaml().load(Files.readString(path)));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private Set<String> operations() {
        Set<String> all = new TreeSet<>();
        document.get("paths")
                .properties()
                .forEach(path -> path.getValue().properties().forEach(operation -> {
                    if (METHODS.contains(operation.getKey())) {
                        all.add(operation.getKey() + " " + path.getKey());
                    }
                }));
        return all;
    }

    /** Resolves a {@code $ref}, or returns the node unchanged. */
    private JsonNode resolved(JsonNode node) {
        return node.has("$ref") ? document.at(node.get("$ref").asText().substring(1)) : node;
    }

    private JsonSchema schema(JsonNode of) {
        // Embed the schema in a copy of the document, because references are resolved against the document root.
        ObjectNode root = document.deepCopy();
        root.put("$schema", "https://json-schema.org/draft/2020-12/schema");
        root.set("allOf", mapper.createArrayNode().add(of));
        return JsonSchemaFactory.getInstance(SpecVersion.VersionFlag.V202012).getSchema(root);
    }

    /** Calls a documented operation and validates the response against the document. */
    private int exercise(String operation, String path, String type, byte[] body, String... headers) throws Exception {
        exercised.add(operation.replaceFirst("^head", "get"));
        String method = operation.substring(0, operation.indexOf(' '));
        HttpRequest.Builder request = HttpRequest.newBuilder(nodeA.resolve(path))
                .timeout(TIMEOUT)
                .header("Content-Type", type)
                .method(method.toUpperCase(Locale.ROOT), BodyPublishers.ofByteArray(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        HttpResponse<InputStream> httpResponse = http.send(request.build(), BodyHandlers.ofInputStream());
        running.add(0, httpResponse.body());
        String at = operation + " → " + httpResponse.statusCode();
        JsonNode responses = document.at(
                "/paths/" + operation.substring(operation.indexOf(' ') + 1).replace("/", "~1") + "/"
                        + method.replace("head", "get") + "/responses");
        int status = httpResponse.statusCode();
        if (COMMON_STATUSES.contains(status) && !responses.has(String.valueOf(status))) {
            responses = mapper.createObjectNode().set(String.valueOf(status), responses.get("default"));
        }
        assertThat(responses.hasNonNull(String.valueOf(status))).as(at).isTrue();
        JsonNode response = resolved(responses.get(String.valueOf(status)));
        response.path("headers")
                .properties()
                .forEach(header -> assertThat(httpResponse.headers().firstValue(header.getKey()))
                        .as(at + " " + header.getKey())
                        .isPresent());
        if (method.equals("head")) {
            assertThat(httpResponse.body().read()).as(at).isEqualTo(-1);
            return httpResponse.statusCode();
        }
        String contentType =
                httpResponse.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
        if (!response.has("content")) {
            assertThat(contentType).as(at).isEmpty();
            return httpResponse.statusCode();
        }
        assertThat(response.get("content").has(contentType))
                .as(at + " " + contentType)
                .isTrue();
        if (contentType.equals("application/json")) {
            JsonNode json = mapper.readTree(whole(httpResponse.body()));
            assertThat(schema(response.get("content").get(contentType).get("schema"))
                            .validate(json))
                    .as(at + " " + json)
                    .isEmpty();
        }
        return httpResponse.statusCode();
    }

    /** Reads only the first JSON object, because a streaming response never ends. */
    private static byte[] whole(InputStream body) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        int depth = 0;
        do {
            int next = body.read();
            if (next < 0) {
                break;
            }
            depth += next == '{' ? 1 : next == '}' ? -1 : 0;
            all.write(next);
        } while (depth > 0);
        return all.toByteArray();
    }

    private int exercise(String operation, String path) throws Exception {
        return exercise(operation, path, "application/octet-stream", new byte[0]);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void shouldConformToOpenApiResponses() throws Exception {
        aWithExperiments();
        b(Optional.empty());
        awaitStreams();
        String frames = "application/octet-stream";
        String json = "application/json";

        assertThat(exercise("post /v1/messages", "/v1/messages", frames, frames(1, 3)))
                .isEqualTo(200);
        assertThat(exercise("post /v1/messages", "/v1/messages", frames, new byte[] {1}))
                .isEqualTo(400);
        assertThat(exercise("post /v1/messages", "/v1/messages", frames, new byte[] {1, 0, 0, 0, 0, 0, 0, 0}))
                .isEqualTo(413);
        assertThat(exercise("post /v1/messages", "/v1/messages", "text/plain", new byte[0]))
                .isEqualTo(415);
        assertThat(exercise("post /v1/messages", "/v1/messages", json, utf8(MESSAGES)))
                .isEqualTo(200);
        assertThat(exercise("post /v1/messages", "/v1/messages", json, utf8("[]")))
                .isEqualTo(400);
        assertThat(exercise("get /readyz", "/readyz")).isEqualTo(503);
        assertThat(exercise("head /readyz", "/readyz")).isEqualTo(503);
        assertThat(exercise("head /v1/messages", "/v1/messages")).isEqualTo(200);
        assertThat(exercise("get /v1/messages", "/v1/messages", frames, new byte[0], "Accept", "text/plain"))
                .isEqualTo(406);
        assertThat(exercise("get /v1/messages", "/v1/messages?snapshot-data=x")).isEqualTo(400);
        assertThat(exercise("get /v1/messages/snapshots", "/v1/messages/snapshots"))
                .isEqualTo(409);
        assertThat(exercise("get /v1/messages", "/v1/messages")).isEqualTo(200);
        assertThat(exercise("get /v1/messages/snapshots", "/v1/messages/snapshots"))
                .isEqualTo(200);
        assertThat(exercise("get /readyz", "/readyz")).isEqualTo(200);
        assertThat(exercise("get /healthz", "/healthz")).isEqualTo(200);
        assertThat(exercise("get /v1/status", "/v1/status")).isEqualTo(200);
        assertThat(exercise("get /version", "/version")).isEqualTo(200);
        assertThat(exercise("get /metrics", "/metrics")).isEqualTo(200);
        assertThat(exercise("get /", "/")).isEqualTo(200);
        assertThat(exercise("get /v1/events", "/v1/events")).isEqualTo(200);
        assertThat(exercise("get /v1/events", "/v1/events", frames, new byte[0], "Last-Event-ID", "x"))
                .isEqualTo(400);
        assertThat(exercise("put /v1/faults", "/v1/faults", json, utf8(FAULTS))).isEqualTo(200);
        assertThat(exercise("put /v1/faults", "/v1/faults", json, utf8("{}"))).isEqualTo(400);
        assertThat(exercise("put /v1/faults", "/v1/faults", "text/plain", utf8("{}")))
                .isEqualTo(415);
        assertThat(exercise("get /v1/faults", "/v1/faults")).isEqualTo(200);
        assertThat(exercise("delete /v1/faults", "/v1/faults")).isEqualTo(204);
        String rate = "/v1/snapshot-rate";
        for (String valid : List.of("50000000", "50000000.0", "5e7")) {
            assertThat(exercise("put " + rate, rate, json, utf8("{\"bytesPerSecond\":" + valid + "}")))
                    .isEqualTo(200);
        }
        for (String invalid : List.of("1", "-1", "\"65536\"", "65536.5", "null", "0,\"x\":1", "1" + "0".repeat(20))) {
            assertThat(exercise("put " + rate, rate, json, utf8("{\"bytesPerSecond\":" + invalid + "}")))
                    .isEqualTo(400);
        }
        assertThat(exercise("get " + rate, rate)).isEqualTo(200);
        assertThat(exercise("get /v1/safety", "/v1/safety")).isEqualTo(200);
        assertThat(exercise("delete /v1/safety", "/v1/safety")).isEqualTo(204);
        assertThat(exercise("get /v1/tap", "/v1/tap")).isEqualTo(200);
        assertThat(exercise("get /v1/tap", "/v1/tap?from=x")).isEqualTo(400);
        assertThat(exercise("get /v1/peers", "/v1/peers")).isEqualTo(200);
        assertThat(exercise("get /v1/peers/{id}", "/v1/peers/b")).isEqualTo(200);
        assertThat(exercise("get /v1/peers/{id}", "/v1/peers/c")).isEqualTo(404);
        assertThat(exercise("get /v1/peers/{id}", "/v1/peers/xyz")).isEqualTo(400);
        assertThat(exercise("put /v1/peers/{id}", "/v1/peers/c", json, utf8("{\"urls\":[\"http://127.0.0.1:9\"]}")))
                .isEqualTo(200);
        assertThat(exercise("put /v1/peers/{id}", "/v1/peers/c", json, utf8("{}")))
                .isEqualTo(400);
        assertThat(exercise("delete /v1/peers/{id}", "/v1/peers/c")).isEqualTo(204);
        assertThat(exercise("put /v1/peers/{id}", "/v1/peers/c", json, utf8("{\"urls\":[\"http://127.0.0.1:9\"]}")))
                .isEqualTo(409);
        assertThat(exercise("put /v1/peers/{id}", "/v1/peers/a", json, utf8("{\"urls\":[\"http://127.0.0.1:9\"]}")))
                .isEqualTo(409);

        assertThat(exercise(
                        "put /v1/peers",
                        "/v1/peers",
                        json,
                        utf8("{\"peers\":{\"c\":{\"urls\":[\"http://127.0.0.1:9\"]}},\"removed\":[\"c\"]}")))
                .isEqualTo(409);
        assertThat(exercise("put /v1/peers", "/v1/peers", json, utf8("{\"peers\":{}}")))
                .isEqualTo(400);
        assertThat(exercise(
                        "put /v1/peers",
                        "/v1/peers",
                        json,
                        utf8("{\"peers\":{\"b\":{\"urls\":[\"" + peerB + "\"]}},\"removed\":[\"c\"]}")))
                .isEqualTo(200);
        assertThat(exercise("get /v1/peers", "/v1/peers")).isEqualTo(200);
        assertThat(exercise("put /v1/peers/{id}", "/v1/peers/c", "text/plain", utf8("{}")))
                .isEqualTo(415);
        assertThat(exercise("put /v1/peers", "/v1/peers", "text/plain", utf8("{}")))
                .isEqualTo(415);
        for (String path : List.of(
                "/",
                "/healthz",
                "/version",
                "/metrics",
                "/v1/status",
                "/v1/events",
                "/v1/tap",
                "/v1/faults",
                "/v1/snapshot-rate",
                "/v1/safety",
                "/v1/peers")) {
            assertThat(exercise("head " + path, path)).as(path).isEqualTo(200);
        }
        assertThat(exercise("head /v1/peers/{id}", "/v1/peers/b")).isEqualTo(200);
        assertThat(exercise("get /v1/tap", "/v1/tap", frames, new byte[0], "Accept", "image/png"))
                .isEqualTo(406);
        snapshots(frames);

        assertThat(exercised).isEqualTo(operations());
    }

    @Test
    void shouldConformToOpenApiEventSchema() throws Exception {
        Sidecar first = a();
        String earlier = lines(nodeA.resolve("/v1/events")).readLine().substring("id: ".length());
        first.close();
        aWithExperiments();
        b(Optional.empty());
        awaitStreams();
        Message.Builder message =
                Sidecars.message(0).toBuilder().setType(MessageType.MsgSnap).clearIndex();
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(9);
        request("POST", nodeA.resolve("/v1/snapshots"), "application/octet-stream", Sidecars.frame(message.build()));
        request("DELETE", nodeB.resolve("/v1/peers/a"), "application/json", new byte[0]);
        post(frames(1, 1));
        post(new byte[Long.BYTES]);
        // Member a votes both for itself and for b in the same term.
        request("POST", nodeA.resolve("/v1/messages"), "application/json", utf8("""
                {"type":"MsgVote","from":"10","to":"11","term":"5"}
                {"type":"MsgVoteResp","from":"10","to":"11","term":"5"}
                """));
        Set<String> expected = new TreeSet<>(Set.of(
                "run",
                "peer-active",
                "peer-inactive",
                "snapshot-status",
                "snapshot-progress",
                "member-removed",
                "message-dropped",
                "safety-violation"));
        JsonSchema schema = schema(document.at("/components/schemas/Event"));
        BufferedReader events = lines(nodeA.resolve("/v1/events"), "Last-Event-ID", earlier);

        String name = "";
        while (!expected.isEmpty()) {
            String line = events.readLine();
            if (line.startsWith("event: ")) {
                name = line.substring("event: ".length());
            } else if (line.startsWith("data: ")) {
                JsonNode data = mapper.readTree(line.substring("data: ".length()));
                assertThat(schema.validate(data)).as(name + " " + data).isEmpty();
                expected.remove(name);
            }
        }
    }

    private void snapshots(String frames) throws Exception {
        Message.Builder message =
                Sidecars.message(0).toBuilder().setType(MessageType.MsgSnap).clearIndex();
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(9);
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        body.writeBytes(Sidecars.frame(message.build()));
        body.writeBytes(new byte[100_000]);
        assertThat(exercise("post /v1/snapshots", "/v1/snapshots", frames, body.toByteArray()))
                .isEqualTo(202);
        assertThat(exercise("post /v1/snapshots", "/v1/snapshots", "text/plain", new byte[1]))
                .isEqualTo(415);
        assertThat(exercise("post /v1/snapshots", "/v1/snapshots", frames, new byte[1]))
                .isEqualTo(400);
        byte[] toUnknownPeer = Sidecars.frame(message.setTo(0x77).build());
        assertThat(exercise("post /v1/snapshots", "/v1/snapshots", frames, toUnknownPeer))
                .isEqualTo(404);
        // Simulate a snapshot received from a peer.
        Files.write(
                directory.resolve("snapshots-a").resolve("0000000000000001-0000000000000009.snap.db"),
                new byte[100_000]);
        assertThat(exercise("get /v1/snapshots", "/v1/snapshots")).isEqualTo(200);
        assertThat(exercise("head /v1/snapshots", "/v1/snapshots")).isEqualTo(200);
        for (String method : List.of("get", "head", "delete")) {
            assertThat(exercise(method + " /v1/snapshots/{group}-{term}-{index}", "/v1/snapshots/7-1-9"))
                    .isEqualTo(404);
        }
        String snapshotData = "/v1/snapshots/{term}-{index}";
        assertThat(exercise("get " + snapshotData, "/v1/snapshots/1-9")).isEqualTo(200);
        assertThat(exercise("get " + snapshotData, "/v1/snapshots/1-9", frames, new byte[0], "Range", "bytes=0-9"))
                .isEqualTo(206);
        assertThat(exercise("head " + snapshotData, "/v1/snapshots/1-9")).isEqualTo(200);
        assertThat(exercise(
                        "get " + snapshotData, "/v1/snapshots/1-9", frames, new byte[0], "Range", "bytes=0-9,20-29"))
                .isEqualTo(200);
        assertThat(exercise("get " + snapshotData, "/v1/snapshots/1-9", frames, new byte[0], "Range", "bytes=200000-"))
                .isEqualTo(416);
        assertThat(exercise("get " + snapshotData, "/v1/snapshots/1-8")).isEqualTo(404);
        assertThat(exercise("get " + snapshotData, "/v1/snapshots/1")).isEqualTo(400);
        assertThat(exercise("delete " + snapshotData, "/v1/snapshots/1-9")).isEqualTo(204);
        assertThat(exercise("delete " + snapshotData, "/v1/snapshots/1-9")).isEqualTo(404);
    }

    @Test
    void shouldRequireTokenForDocumentedOperations() throws Exception {
        startWithToken("secret");
        Map<String, String> values = Map.of("{id}", "b", "{group}", "7", "{term}-{index}", "1-9");

        List<String> open = new ArrayList<>();
        for (String operation : operations()) {
            String path = operation.substring(operation.indexOf(' ') + 1);
            String filled = path;
            for (Map.Entry<String, String> value : values.entrySet()) {
                filled = filled.replace(value.getKey(), value.getValue());
            }
            if (exercise(operation, filled) != 401) {
                open.add(operation);
            }
        }

        assertThat(open).containsExactly("get /", "get /healthz", "get /readyz");
        for (String operation : open) {
            String[] parts = operation.split(" ");
            assertThat(document.at("/paths/" + parts[1].replace("/", "~1") + "/" + parts[0] + "/security"))
                    .as(operation)
                    .isEmpty();
        }
    }

    @Test
    void shouldRejectAndCountCrossOriginRequests() throws Exception {
        a();
        String json = "application/json";
        Set<String> all = operations();

        for (String operation : all) {
            String path = operation
                    .substring(operation.indexOf(' ') + 1)
                    .replace("{id}", "b")
                    .replace("{group}", "7")
                    .replace("{term}-{index}", "1-9");
            assertThat(exercise(operation, path, json, new byte[0], "Origin", "http://evil.example"))
                    .as(operation)
                    .isEqualTo(403);
        }

        assertThat(exercise("get /v1/status", "/v1/status")).isEqualTo(200);
        JsonNode status = mapper.readTree(get(nodeA.resolve("/v1/status")).body());
        assertThat(status.at("/refused/403").asInt()).isEqualTo(all.size());
    }

    @Test
    void shouldDocumentAllMessageAndEntryTypes() {
        assertThat(names("MessageType"))
                .containsExactlyElementsOf(
                        Stream.of(MessageType.values()).map(Enum::name).toList());
        assertThat(names("EntryType"))
                .containsExactlyElementsOf(
                        Stream.of(EntryType.values()).map(Enum::name).toList());
    }

    private List<String> names(String schema) {
        List<String> names = new ArrayList<>();
        document.at("/components/schemas/" + schema + "/enum").forEach(each -> names.add(each.asText()));
        return names;
    }

    @Test
    void shouldResolveAllReferences() {
        List<String> references = document.findValuesAsText("$ref");

        assertThat(references)
                .isNotEmpty()
                .allSatisfy(reference -> assertThat(
                                document.at(URI.create(reference).getFragment()).isMissingNode())
                        .as(reference)
                        .isFalse());
    }
}
