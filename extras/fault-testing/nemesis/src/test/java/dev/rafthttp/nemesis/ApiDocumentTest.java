package dev.rafthttp.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.JsonSchema;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.SpecVersion;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.Checkout;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.NodeSocket;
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
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Verifies that the server's responses conform to docs/sidecar-api.yaml. */
class ApiDocumentTest extends FaultTestingPair {
    private static final Path DOCUMENT = Checkout.resolve("docs/sidecar-api.yaml");
    private static final Set<String> METHODS = Set.of("get", "put", "post", "delete");

    /** Statuses covered by an operation's default response. */
    private static final Set<Integer> COMMON_STATUSES = Set.of(401, 403, 405);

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
        aWithFaultTesting();
        b();
        awaitStreams();
        String frames = "application/octet-stream";
        String json = "application/json";

        assertThat(exercise("get /v1/session", "/v1/session")).isEqualTo(426);
        sender().close();
        await().atMost(AWAIT_TIMEOUT).until(() -> exercise("get /readyz", "/readyz") == 503);
        assertThat(exercise("head /readyz", "/readyz")).isEqualTo(503);
        attach(optionsOfA())
                .setMembers(
                        TestNode.member(Sidecars.B, Member.Status.STATUS_LEARNER, peerB),
                        TestNode.member(new MemberId(0xc), Member.Status.STATUS_REMOVED));
        assertThat(exercise("get /readyz", "/readyz")).isEqualTo(200);
        assertThat(exercise("get /healthz", "/healthz")).isEqualTo(200);
        assertThat(exercise("get /v1/status", "/v1/status")).isEqualTo(200);
        assertThat(exercise("get /v1/groups", "/v1/groups")).isEqualTo(200);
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
                "/v1/safety")) {
            assertThat(exercise("head " + path, path)).as(path).isEqualTo(200);
        }
        assertThat(exercise("get /v1/tap", "/v1/tap", frames, new byte[0], "Accept", "image/png"))
                .isEqualTo(406);

        assertThat(exercised).isEqualTo(operations());
    }

    @Test
    @ExpectedErrors({"single-vote violated", "was removed from the cluster"})
    void shouldConformToOpenApiEventSchema() throws Exception {
        Sidecar first = a();
        String earlier = lines(nodeA.resolve("/v1/events")).readLine().substring("id: ".length());
        first.close();
        aWithFaultTesting();
        b();
        awaitStreams();
        NodeSocket transfer = sender().sendSnapshot(Envelope.of(Sidecars.snapshot(10)));
        receiver().nextSnapshot();
        TestNode.result(transfer);
        // Member a votes both for itself and for b in the same term.
        Message.Builder vote = Sidecars.message(0).toBuilder().setTerm(5);
        send(
                vote.setType(MessageType.MsgVote).build(),
                vote.setType(MessageType.MsgVoteResp).build(),
                Sidecars.message(1).toBuilder().setTo(0x77).build());
        sync(sender());
        receiver().setMembers(TestNode.member(Sidecars.A, Member.Status.STATUS_REMOVED));
        Set<String> expected = new TreeSet<>(Set.of(
                "run",
                "node-attached",
                "peer-active",
                "peer-inactive",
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

    @Test
    void shouldRequireTokenForDocumentedOperations() throws Exception {
        startWithToken("secret");

        List<String> open = new ArrayList<>();
        for (String operation : operations()) {
            String path = operation.substring(operation.indexOf(' ') + 1);
            if (exercise(operation, path) != 401) {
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
            String path = operation.substring(operation.indexOf(' ') + 1);
            assertThat(exercise(operation, path, json, new byte[0], "Origin", "http://evil.example"))
                    .as(operation)
                    .isEqualTo(403);
        }

        assertThat(exercise("get /v1/status", "/v1/status")).isEqualTo(200);
        JsonNode status = mapper.readTree(get(nodeA.resolve("/v1/status")).body());
        assertThat(status.at("/rejectedApiRequests/403").asInt()).isEqualTo(all.size());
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

    @Test
    void shouldDescribeContentOnlyWithKeywordsOfDeclaredVersion() {
        assertThat(document.get("openapi").asText()).startsWith("3.1.");
        assertThat(document.findValues("content"))
                .isNotEmpty()
                .allSatisfy(content -> content.forEach(mediaType -> assertThat(mediaType.fieldNames())
                        .toIterable()
                        .isSubsetOf("schema", "example", "examples", "encoding")));
    }
}
