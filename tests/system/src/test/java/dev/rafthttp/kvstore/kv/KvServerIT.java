package dev.rafthttp.kvstore.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.rafthttp.MemberId;
import dev.rafthttp.spi.TransportListener;
import dev.rafthttp.testkit.RawConnection;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KvServerIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final KvCluster cluster = new KvCluster(3, 1, true, false, member -> TransportListener.NONE);
    private final HttpClient client = HttpClient.newHttpClient();

    @BeforeEach
    void start() {
        cluster.start();
        leaderNode();
    }

    /** Waits for a leader, because a loaded machine can trigger an election at any time. */
    private KvNode leaderNode() {
        return await().until(cluster::leader, Optional::isPresent).orElseThrow();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void shouldReplicateValueToAllMembers() throws Exception {
        awaitPut("a/b c", "value");

        for (URI member : cluster.kvUrls().values()) {
            await().untilAsserted(() -> {
                HttpResponse<String> response = get(member, "a/b c");
                assertThat(response.statusCode()).isEqualTo(200);
                assertThat(response.body()).isEqualTo("value");
            });
        }
    }

    @Test
    void shouldRedirectWritesFromFollowerToLeader() throws Exception {
        await().untilAsserted(() -> {
            HttpResponse<String> response = put(follower(), "key", "value");
            assertThat(response.statusCode()).isEqualTo(307);
            assertThat(response.headers().firstValue("Location")).contains(leader() + "/kv/key");
        });
    }

    @Test
    void shouldReturn404WhenKeyIsMissing() throws Exception {
        await().untilAsserted(() -> {
            HttpResponse<String> response = get(leader(), "nothing");
            assertThat(response.statusCode()).isEqualTo(404);
            assertThat(response.body()).isEqualTo("no such key: nothing\n");
        });
    }

    @Test
    void shouldServeStatusAndKeyListOnAllMembers() throws Exception {
        awaitPut("a/b c", "value");

        for (URI member : cluster.kvUrls().values()) {
            await().untilAsserted(() -> {
                JsonObject status = json(member, "/status");
                assertThat(status.keySet())
                        .containsExactly("id", "name", "leader", "term", "appliedIndex", "keys", "digest");
                assertThat(status.get("leader"))
                        .isEqualTo(new JsonPrimitive(leaderNode().id().toString()));
                assertThat(status.get("keys").getAsInt()).isEqualTo(1);
                assertThat(status.get("digest").getAsString())
                        .isEqualTo(json(leader(), "/status").get("digest").getAsString());
                JsonObject all = json(member, KvServer.KEYS_PATH);
                assertThat(all).hasToString("{\"a/b c\":\"value\"}");
                assertThat(json(member, "/healthz").get("ok").getAsBoolean()).isTrue();
                assertThat(json(member, "/readyz").get("ok").getAsBoolean()).isTrue();
            });
        }
        assertThat(send(HttpRequest.newBuilder(leader().resolve("/status"))
                                .DELETE()
                                .build())
                        .statusCode())
                .isEqualTo(405);
        assertThat(send(HttpRequest.newBuilder(leader().resolve("/nothing")).build())
                        .statusCode())
                .isEqualTo(404);
    }

    @Test
    void shouldBeHealthyButNotReadyWithoutLeader() throws Exception {
        awaitPut("key", "value");
        URI follower = follower();
        await().until(() -> get(follower, "key").statusCode() == 200);
        List<MemberId> others = cluster.kvUrls().keySet().stream()
                .filter(id -> !follower.equals(cluster.kvUrls().get(id)))
                .toList();

        others.forEach(cluster::kill);

        await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            HttpResponse<String> response =
                    send(HttpRequest.newBuilder(follower.resolve("/readyz")).build());
            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.body()).contains("no leader is known");
        });
        assertThat(json(follower, "/healthz").get("ok").getAsBoolean()).isTrue();
        assertThat(json(follower, "/status").get("leader").isJsonNull()).isTrue();
        for (String key : List.of("key", "missing")) {
            HttpResponse<String> response = get(follower, key);
            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.body()).isEqualTo("no leader is known\n");
        }
        assertThat(json(follower, KvServer.KEYS_PATH)).hasToString("{\"key\":\"value\"}");
    }

    @Test
    void shouldServeStatusAndKeysWhenRaftThreadIsBlocked() throws Exception {
        await().until(() -> leaderNode().notReadyReason().isEmpty());
        KvNode leader = leaderNode();
        URI url = leader();
        CountDownLatch blocked = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        // Block the Raft thread in the callback of a put. Retry if the put completes before the callback is registered,
        // because the callback then runs on the test thread.
        Thread test = Thread.currentThread();
        while (blocked.getCount() > 0) {
            CompletableFuture<Void> pending = leader.put("key", ByteString.copyFromUtf8("value"))
                    .thenRun(() -> {
                        if (Thread.currentThread() != test) {
                            blocked.countDown();
                            awaitLatch(release);
                        }
                    });
            if (!pending.isDone()) {
                awaitLatch(blocked);
            }
        }

        try {
            assertThat(json(url, "/status").get("keys").getAsInt()).isEqualTo(1);
            assertThat(json(url, KvServer.KEYS_PATH)).hasToString("{\"key\":\"value\"}");
            assertThat(get(url, "key").body()).isEqualTo("value");
        } finally {
            release.countDown();
        }
    }

    private static void awaitLatch(CountDownLatch latch) {
        try {
            assertThat(latch.await(30, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void shouldRejectValueWhenSizeExceedsLimit() throws Exception {
        assertThat(put(leader(), "key", "x".repeat(KvServer.MAX_VALUE_BYTES + 1))
                        .statusCode())
                .isEqualTo(413);
        awaitPut("key", "x".repeat(KvServer.MAX_VALUE_BYTES));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReturn413WhenClientSendsOversizedBodyBeforeReading(boolean isChunked) throws Exception {
        URI leader = leader();
        byte[] mebibyte = new byte[1 << 20];
        int mebibytes = 32;
        try (RawConnection client = RawConnection.to(leader)) {

            client.send("PUT /kv/key HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
                    + (isChunked ? "Transfer-Encoding: chunked" : "Content-Length: " + ((long) mebibytes << 20))
                    + "\r\n\r\n");
            for (int sent = 0; sent < mebibytes; sent++) {
                if (isChunked) {
                    client.sendChunk(mebibyte);
                } else {
                    client.send(mebibyte);
                }
            }
            if (isChunked) {
                client.send("0\r\n\r\n");
            }

            assertThat(client.readToEof())
                    .startsWith("HTTP/1.1 413 ")
                    .endsWith("value exceeds the limit of 1048576 bytes\n");
        }
    }

    @Test
    void shouldListAllowedMethodsWhenMethodIsUnsupported() throws Exception {
        HttpResponse<String> response =
                send(HttpRequest.newBuilder(uri(leader(), "key")).DELETE().build());

        assertThat(response.statusCode()).isEqualTo(405);
        assertThat(response.headers().firstValue("Allow")).contains("GET, PUT");
    }

    @Test
    void shouldServeOnSameAddressAfterRestart() throws Exception {
        awaitPut("key", "value");
        URI address = leader();
        MemberId killed = leaderNode().id();

        cluster.kill(killed);
        cluster.restart(killed);

        await().untilAsserted(() -> assertThat(get(address, "key").body()).isEqualTo("value"));
    }

    private URI leader() {
        return url(true);
    }

    private URI follower() {
        return url(false);
    }

    private URI url(boolean leading) {
        MemberId leader = leaderNode().id();
        return cluster.kvUrls().entrySet().stream()
                .filter(member -> member.getKey().equals(leader) == leading)
                .findFirst()
                .orElseThrow()
                .getValue();
    }

    private void awaitPut(String key, String value) {
        await().untilAsserted(
                        () -> assertThat(put(leader(), key, value).statusCode()).isEqualTo(204));
    }

    private HttpResponse<String> put(URI member, String key, String value) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(uri(member, key))
                .PUT(BodyPublishers.ofString(value))
                .build());
    }

    private HttpResponse<String> get(URI member, String key) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(uri(member, key)).build());
    }

    private JsonObject json(URI member, String path) throws IOException, InterruptedException {
        return JsonParser.parseString(
                        send(HttpRequest.newBuilder(member.resolve(path)).build())
                                .body())
                .getAsJsonObject();
    }

    private HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(request, (name, value) -> true)
                        .timeout(TIMEOUT)
                        .build(),
                BodyHandlers.ofString());
    }

    private static URI uri(URI member, String key) {
        return URI.create(member + KvServer.KEYS_PATH + key.replace(" ", "%20"));
    }
}
