package dev.rafthttp.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.chaos.FakeNodes.Reply;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ContractTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @AutoClose
    private final FakeNodes nodes = new FakeNodes();

    private Runnable checkContainers = () -> {};

    private void check(Duration timeout) throws InterruptedException {
        new Contract(nodes.members, new Waits(line -> {}, checkContainers), LONG, timeout).check();
    }

    @Test
    void shouldAcceptNodesThatStartSlowlyAndRedirect() throws InterruptedException {
        AtomicInteger requests = new AtomicInteger();
        nodes.override = (member, request) -> {
            if (requests.incrementAndGet() % 7 == 1) {
                return new Reply(503, "no leader");
            }
            return request.startsWith("PUT") && !member.equals("a")
                    ? new Reply(307, nodes.urls.get("a") + request.substring(4))
                    : null;
        };

        check(LONG);

        assertThat(nodes.keys).containsKeys("contract-a", "contract-b", "contract-c");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        GET /status           | 200 | {"id": "b", "leaderId": "a"} | member b responded to GET /status with 200 '{"id": "b", "leaderId": "a"}'; expected a JSON
        GET /status           | 200 | leader is a                  | with 200 'leader is a'; expected a JSON object with the fields
        GET /status           | 404 | not found                    | with 404 'not found'; expected status 2xx
        GET /status           | 200 | {"id": "a", "leader": "a"}   | expected a different "id" from each
        PUT /kv/contract-b    | 501 | unsupported                  | member b responded to PUT /kv/contract-b with 501
        PUT /kv/contract-b    | 307 | http://node-a:8080/kv/x      | which the tests can reach, and not to 'http://node-a:8080/kv/x'
        GET /kv/contract-a    | 200 | hello                        | member b returned 'hello' for GET /kv/contract-a; expected 'hello world'
        GET /kv/contract-b    | 200 | null                         | expected status 404 or an empty body
        GET /kv/              | 200 | {"entries": {}}              | expected a JSON object of all keys
        """)
    void shouldFailAtOnceWhenResponseIsWrong(String wrongRequest, int status, String body, String expected) {
        nodes.override = (member, request) ->
                member.equals("b") && request.equals(wrongRequest) ? new Reply(status, body) : null;

        assertThatThrownBy(() -> check(LONG))
                .hasMessageContaining(expected)
                .hasMessageEndingWith(Contract.GUIDE)
                .hasMessageNotContaining("gave up");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/kv/", "/status"})
    void shouldFailWhenMemberRedirectsRequestAboutItself(String path) {
        nodes.override = (member, request) ->
                member.equals("b") && request.equals("GET " + path) ? new Reply(307, nodes.urls.get("a") + path) : null;

        assertThatThrownBy(() -> check(LONG)).hasMessageContaining("member b redirected GET " + path + " to member a");
    }

    @Test
    void shouldFailWhenNodesHaveDataOfEarlierRun() throws InterruptedException {
        check(LONG);

        assertThatThrownBy(() -> check(LONG)).hasMessageContaining("which this run has not written");
    }

    @Test
    void shouldGiveUpOnResponseThatNeverEnds() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Http http = new Http(
                    Map.of("a", URI.create("http://127.0.0.1:" + server.getLocalPort())), Duration.ofSeconds(2));
            FutureTask<Store.Status> status = new FutureTask<>(new KvStore(http, "a")::status);
            new Thread(status).start();
            try (Socket connection = server.accept()) {
                connection.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n{}".getBytes(UTF_8));

                assertThatThrownBy(status::get).hasMessageContaining("member a did not respond to GET /status within");
            }
        }
    }

    @Test
    void shouldShowLastResponseWhenFollowerNeverAcceptsWrite() {
        nodes.override = (member, request) ->
                member.equals("a") && request.startsWith("PUT") ? new Reply(503, "not the leader") : null;

        assertThatThrownBy(() -> check(Duration.ZERO))
                .hasMessageContaining("waiting for member a to accept, forward or redirect a write")
                .hasMessageContaining("503 'not the leader'");
    }

    @Test
    void shouldShowStatusesWhenLeaderIsNamedInAnotherForm() {
        nodes.override = (member, request) ->
                request.equals("GET /status") ? new Reply(200, "{\"id\": \"" + member + "\", \"leader\": 10}") : null;

        assertThatThrownBy(() -> check(Duration.ZERO)).hasMessageContaining("id=a, leader=10");
    }

    @Test
    void shouldStopWaitingWhenContainerExits() {
        nodes.close();
        checkContainers = () -> {
            throw new TestFailure("node-a exited");
        };

        assertThatThrownBy(() -> check(LONG)).hasMessage("node-a exited");
    }
}
