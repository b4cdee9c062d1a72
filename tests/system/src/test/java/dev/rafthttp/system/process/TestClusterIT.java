package dev.rafthttp.system.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.session.Member;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.TestNode;
import dev.rafthttp.testkit.ChildProcess;
import dev.rafthttp.testkit.Command;
import dev.rafthttp.testkit.Jvm;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs {@code rafthttp test-cluster} with scripted nodes. The stores' tests run its nemesis against real Raft. */
class TestClusterIT extends SidecarFixture {
    private final List<JsonObject> members = new ArrayList<>();
    private Path temporary;
    private ChildProcess process;
    private URI url;

    private void start(String... wrapper) throws IOException {
        temporary = Files.createDirectory(directory.resolve("tmp"));
        Command command =
                Jvm.rafthttp(List.of("-Djava.io.tmpdir=" + temporary), List.of("test-cluster", "node1", "b", "c"));
        process = Command.of(Stream.concat(Stream.of(wrapper), command.words().stream())
                        .toList())
                .startPiped(directory.resolve("log"));
        running.add(process);
        JsonObject started = JsonParser.parseString(
                        process.process().inputReader().readLine())
                .getAsJsonObject();
        url = URI.create(started.get("url").getAsString());
        started.getAsJsonArray("members").forEach(member -> members.add(member.getAsJsonObject()));
    }

    private MemberId id(int member) {
        return MemberId.parse(members.get(member).get("id").getAsString());
    }

    private TestNode attach(int member) throws IOException {
        URI session = URI.create(members.get(member).get("sessionUrl").getAsString());
        TestNode node = TestNode.attach(session, id(member), new ClusterId(1));
        running.add(0, node);
        return node;
    }

    private Message message(MessageType type, int from, int to) {
        return Message.newBuilder()
                .setType(type)
                .setFrom(id(from).value())
                .setTo(id(to).value())
                .setTerm(1)
                .build();
    }

    private HttpResponse<String> call(String method, String path, String body) throws Exception {
        return request(method, url.resolve(path), "application/json", body.getBytes(UTF_8));
    }

    private JsonObject awaitChecked(int messages) {
        return await().atMost(AWAIT_TIMEOUT)
                .until(
                        () -> json(get(url.resolve("/v1/safety"))),
                        report -> report.get("checked").getAsInt() >= messages);
    }

    @Test
    void shouldExplainViolationAndLeaveOnlyItsTraceAndDiagram() throws Exception {
        start();
        assertThat(call("PUT", "/v1/faults", "{\"rules\": [{\"action\": \"drop\"}]}")
                        .statusCode())
                .isEqualTo(200);
        attach(0).send(message(MessageType.MsgVoteResp, 0, 1), message(MessageType.MsgVoteResp, 0, 2));
        awaitChecked(2);

        JsonObject verdict = json(call("POST", "/v1/nemesis", "{\"seed\": 7}"));

        Path trace = Path.of(verdict.get("trace").getAsString());
        Path page = Path.of(trace.toString().replace(".jsonl", ".html"));
        assertThat(verdict.get("outcome").getAsString()).isEqualTo("violation");
        assertThat(verdict.get("report").getAsString())
                .contains("single-vote violated: member node1 voted twice", "from node1 to b", "from node1 to c")
                .contains("seed 7", "trace: " + trace, "diagram: " + page);
        assertThat(json(call("DELETE", "/v1/cluster", "")).get("outcome").getAsString())
                .isEqualTo("passed");
        assertThat(process.awaitExit(AWAIT_TIMEOUT)).isZero();
        assertThat(temporary.toFile().list())
                .containsExactlyInAnyOrder(
                        trace.getFileName().toString(), page.getFileName().toString());
        Path redrawn = directory.resolve("redrawn.html");
        Command.Result check = Jvm.rafthttp(List.of("check", "--diagram", redrawn.toString(), trace.toString()))
                .run();
        assertThat(check.status()).isEqualTo(3);
        assertThat(check.output()).contains("voted twice");
        assertThat(Files.readString(page)).contains(">node1<", "proof dropped").isEqualTo(Files.readString(redrawn));
    }

    @Test
    void shouldRepeatFindingFromTraceUnlessItIsIncomplete() throws Exception {
        start();
        TestNode candidate = attach(0);
        TestNode voter = attach(1);
        awaitStreams(URI.create(members.get(0).get("sessionUrl").getAsString()));
        assertThat(candidate.setMembers(TestNode.member(
                        id(1),
                        Member.Status.STATUS_VOTER,
                        URI.create(members.get(1).get("peerUrl").getAsString()))))
                .isEmpty();
        String applied = "{\"applied\": [{\"member\": \"b\", \"index\": 1, \"digest\": \"x\"}]}";
        assertThat(call("POST", "/v1/nemesis/applied", applied).statusCode()).isEqualTo(200);
        candidate.send(message(MessageType.MsgVote, 0, 1));
        voter.nextMessage();
        // Only a member that has campaigned or voted counts toward a quorum.
        voter.send(message(MessageType.MsgPreVote, 1, 0));
        candidate.nextMessage();
        candidate.send(message(MessageType.MsgHeartbeat, 0, 1));
        assertThat(awaitChecked(2).get("violations").toString()).contains("election-quorum");

        Path trace =
                Path.of(json(call("DELETE", "/v1/cluster", "")).get("trace").getAsString());

        assertThat(trace).content().contains("\"start\"", "\"voters\"", "\"digest\"", "\"delivered\"");
        Command.Result complete =
                Jvm.rafthttp(List.of("check", trace.toString())).run();
        assertThat(complete.output()).contains("leads term 1 with 1 of the 2 votes");
        assertThat(complete.status()).isEqualTo(3);
        Files.write(
                trace,
                Files.readAllLines(trace).stream()
                        .filter(line -> !line.contains("\"delivered\""))
                        .toList());
        Command.Result incomplete =
                Jvm.rafthttp(List.of("check", trace.toString())).run();
        assertThat(incomplete.output()).contains("the trace is incomplete").doesNotContain("leads term");
        assertThat(incomplete.status()).isEqualTo(4);
    }

    @Test
    void shouldPassNoRunThatLacksMessagesOrRecovery() throws Exception {
        start();
        String options = "{\"timeout\": \"50ms\"}";
        assertThat(call("POST", "/v1/nemesis", "{\"steps\": 0}").body()).contains("an integer from 1 to");
        assertThat(json(call("POST", "/v1/nemesis", options)).get("outcome").getAsString())
                .isEqualTo("inconclusive");

        attach(0).send(message(MessageType.MsgHeartbeat, 0, 1));
        awaitChecked(1);

        assertThat(json(call("POST", "/v1/nemesis", options)).get("report").getAsString())
                .startsWith("no recovery within 50 ms, before any fault: no member responds to leader node1 (term 1)");
        assertThat(json(get(url.resolve("/v1/status"))).getAsJsonArray("members"))
                .extracting(member -> member.getAsJsonObject().get("name"))
                .extracting(JsonElement::getAsString)
                .containsExactly("node1", "b", "c");
    }

    @Test
    void shouldExitAndLeaveNoFilesWhenParentIsKilled() throws Exception {
        start("sh", "-c", "\"$@\"; exit", "parent");

        process.process().toHandle().destroyForcibly();

        await().atMost(AWAIT_TIMEOUT).untilAsserted(() -> assertThat(temporary).isEmptyDirectory());
        assertThatExceptionOfType(ConnectException.class).isThrownBy(() -> get(url));
    }
}
