package dev.rafthttp.sidecar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.SidecarFixture;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.spi.FileSnapshotStore.Key;
import dev.rafthttp.testkit.Command;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests {@code /v1/snapshots} from node a to node b over loopback HTTP. */
class SnapshotsIT extends SidecarFixture {
    private final byte[] snapshotData = new byte[3 << 20];

    SnapshotsIT() {
        new Random(20261125).nextBytes(snapshotData);
    }

    private static Message snapshot(long index) {
        Message.Builder message =
                Sidecars.message(0).toBuilder().setType(MessageType.MsgSnap).clearIndex();
        message.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(index);
        return message.build();
    }

    private HttpResponse<String> send(Message message, byte[] with) throws Exception {
        InputStream body = new SequenceInputStream(
                new ByteArrayInputStream(Sidecars.frame(message)), new ByteArrayInputStream(with));
        return http.send(
                HttpRequest.newBuilder(nodeA.resolve("/v1/snapshots"))
                        .timeout(TIMEOUT)
                        .POST(BodyPublishers.ofInputStream(() -> body))
                        .build(),
                BodyHandlers.ofString());
    }

    private HttpResponse<byte[]> fetch(String method, String name, String... headers) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(nodeB.resolve("/v1/snapshots/" + name))
                .timeout(TIMEOUT)
                .method(method, BodyPublishers.noBody());
        if (headers.length > 0) {
            request.headers(headers);
        }
        return http.send(request.build(), BodyHandlers.ofByteArray());
    }

    @Test
    void shouldStoreSnapshotDataBeforeDeliveringMessage() throws Exception {
        a();
        b(Optional.empty());
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        DataInputStream in = read();

        HttpResponse<String> response = send(snapshot(1200), snapshotData);

        assertThat(response.statusCode()).isEqualTo(202);
        assertThat(json(response).get("id").getAsString()).isEqualTo("b-1-1200");
        assertThat(nextWithData(in)).isEqualTo(snapshot(1200));
        assertThat(fetch("GET", "1-1200").body()).isEqualTo(snapshotData);
        String line = events.readLine();
        while (!line.contains("finish")) {
            line = events.readLine();
        }
        assertThat(line).contains("\"peer\":\"b\"");
    }

    @Test
    void shouldSendSnapshotWithContentLength() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();
        URI url = nodeA.resolve("/v1/snapshots");

        HttpResponse<String> response =
                request("POST", url, "application/octet-stream", body(snapshot(20), snapshotData));

        assertThat(response.statusCode()).isEqualTo(202);
        assertThat(nextWithData(in)).isEqualTo(snapshot(20));
        assertThat(fetch("GET", "1-20").body()).isEqualTo(snapshotData);
    }

    @Test
    void shouldAcceptSnapshotWithExpect100ContinueHeader() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();

        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(nodeA.resolve("/v1/snapshots"))
                        .timeout(TIMEOUT)
                        .expectContinue(true)
                        .POST(BodyPublishers.ofByteArray(body(snapshot(21), snapshotData)))
                        .build(),
                BodyHandlers.ofString());

        assertThat(response.statusCode()).isEqualTo(202);
        assertThat(nextWithData(in)).isEqualTo(snapshot(21));
        assertThat(fetch("GET", "1-21").body()).isEqualTo(snapshotData);
    }

    @Test
    void shouldSendSnapshotOverHttp10() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();
        byte[] body = body(snapshot(22), snapshotData);

        String response = raw("POST /v1/snapshots HTTP/1.0\r\nContent-Length: " + body.length + "\r\n\r\n", body);

        assertThat(response).startsWith("HTTP/1.1 202").contains("b-1-22");
        assertThat(nextWithData(in)).isEqualTo(snapshot(22));
        assertThat(fetch("GET", "1-22").body()).isEqualTo(snapshotData);
    }

    @Test
    void shouldRejectBodyWhenMessageIsTruncated() throws Exception {
        a();
        byte[] body = body(snapshot(23), snapshotData);

        String response = raw(
                "POST /v1/snapshots HTTP/1.1\r\nHost: localhost\r\nContent-Length: 11\r\n\r\n",
                Arrays.copyOf(body, 11));

        assertThat(response).startsWith("HTTP/1.1 400").contains("offset 11").contains("big-endian u64 length");
    }

    @Test
    void shouldFailSnapshotWhenDataIsTruncated() throws Exception {
        a();
        b(Optional.empty());
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        byte[] body = body(snapshot(24), snapshotData);

        raw(
                "POST /v1/snapshots HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + (body.length + 1) + "\r\n\r\n",
                body);

        String line = events.readLine();
        while (!line.contains("\"state\":\"failed\"")) {
            line = events.readLine();
        }
        assertThat(line).contains("\"id\":\"b-1-24\"");
        assertThat(fetch("GET", "1-24").statusCode()).isEqualTo(404);
    }

    private static byte[] body(Message message, byte[] with) {
        byte[] frame = Sidecars.frame(message);
        return ByteBuffer.allocate(frame.length + with.length)
                .put(frame)
                .put(with)
                .array();
    }

    /** Sends a raw request to sidecar a, shuts down the output, and returns the whole response. */
    private String raw(String headers, byte[] body) throws IOException {
        try (Socket socket = new Socket(nodeA.getHost(), nodeA.getPort())) {
            socket.setSoTimeout(Math.toIntExact(TIMEOUT.toMillis()));
            socket.getOutputStream().write(headers.getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().write(body);
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void shouldServeRangeUntilSnapshotIsDeleted() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();
        send(snapshot(5), snapshotData);
        // Wait for the message, because the 202 means only that the body was read, not that the peer has stored the
        // snapshot.
        nextWithData(in);

        HttpResponse<byte[]> range = fetch("GET", "1-5", "Range", "bytes=1000000-1000099");

        assertThat(range.statusCode()).isEqualTo(206);
        assertThat(range.body()).isEqualTo(Arrays.copyOfRange(snapshotData, 1_000_000, 1_000_100));
        assertThat(range.headers().firstValue("Content-Range"))
                .contains("bytes 1000000-1000099/" + snapshotData.length);
        assertThat(fetch("GET", "1-5", "Range", "bytes=9999999-").statusCode()).isEqualTo(416);
        assertThat(fetch("DELETE", "1-5").statusCode()).isEqualTo(204);
        assertThat(fetch("GET", "1-5").statusCode()).isEqualTo(404);
    }

    @Test
    void shouldReplaceSnapshotDataWithoutAffectingOpenDownloads() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();
        byte[] former = new byte[24 << 20];
        new Random(1).nextBytes(former);
        byte[] later = new byte[former.length];
        new Random(2).nextBytes(later);
        send(snapshot(40), former);
        nextWithData(in);
        HttpResponse<byte[]> first = fetch("GET", "1-40", "Range", "bytes=0-9");
        String tag = first.headers().firstValue("ETag").orElseThrow();
        // The data is larger than the socket buffers, so most of it is read after the file has been replaced.
        InputStream slow = http.send(
                        HttpRequest.newBuilder(nodeB.resolve("/v1/snapshots/1-40"))
                                .build(),
                        BodyHandlers.ofInputStream())
                .body();
        byte[] begin = slow.readNBytes(10);

        send(snapshot(40), later);
        nextWithData(in);

        assertThat(fetch("GET", "1-40").body()).isEqualTo(later);
        HttpResponse<byte[]> range = fetch("GET", "1-40", "Range", "bytes=10-19", "If-Range", tag);
        assertThat(range.statusCode()).isEqualTo(200);
        assertThat(range.body()).isEqualTo(later);
        String newTag = range.headers().firstValue("ETag").orElseThrow();
        assertThat(newTag).startsWith("\"").isNotEqualTo(tag);
        assertThat(fetch("GET", "1-40", "Range", "bytes=10-19", "If-Range", newTag)
                        .body())
                .isEqualTo(Arrays.copyOfRange(later, 10, 20));
        byte[] rest = slow.readAllBytes();
        assertThat(begin).isEqualTo(Arrays.copyOf(former, 10));
        assertThat(rest).isEqualTo(Arrays.copyOfRange(former, 10, former.length));
    }

    @Test
    void shouldServeWholeFileWhenMultipleRangesAreRequested() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();
        send(snapshot(41), snapshotData);
        nextWithData(in);

        HttpResponse<byte[]> response = fetch("GET", "1-41", "Range", "bytes=0-9,20-29");

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.body()).isEqualTo(snapshotData);
        HttpResponse<byte[]> head = fetch("HEAD", "1-41");
        assertThat(head.statusCode()).isEqualTo(200);
        assertThat(head.headers().firstValueAsLong("Content-Length")).hasValue(snapshotData.length);
        assertThat(head.headers().firstValue("Content-Type")).contains("application/octet-stream");
    }

    @Test
    void shouldKeepSnapshotDataUntilLastReferenceIsDeleted() throws Exception {
        a();
        b(Optional.empty());
        DataInputStream in = read();
        send(snapshot(42), snapshotData);
        send(snapshot(42), snapshotData);
        nextWithData(in);
        nextWithData(in);

        assertThat(fetch("DELETE", "1-42").statusCode()).isEqualTo(204);
        assertThat(fetch("GET", "1-42").body()).isEqualTo(snapshotData);
        assertThat(fetch("DELETE", "1-42").statusCode()).isEqualTo(204);
        assertThat(fetch("GET", "1-42").statusCode()).isEqualTo(404);
        assertThat(fetch("DELETE", "1-42").statusCode()).isEqualTo(404);
    }

    @Test
    void shouldShowSnapshotInSenderAndReceiverTaps() throws Exception {
        a();
        b(Optional.empty());
        BufferedReader sent = lines(nodeA.resolve("/v1/tap"));
        BufferedReader received = lines(nodeB.resolve("/v1/tap"));

        send(snapshot(43), snapshotData);

        assertThat(sent.readLine()).contains("MsgSnap").contains("a → b");
        assertThat(received.readLine()).contains("MsgSnap").contains("a → b");
    }

    @Test
    void shouldWaitForInFlightSnapshotOnClose() throws Exception {
        Sidecar a = start(Sidecars.withGrace(
                Sidecars.options(
                        Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.empty(), Optional.empty()),
                TIMEOUT));
        b(Optional.empty());
        awaitStreams();
        try (Socket socket = startSnapshot(44)) {
            CompletableFuture<Void> closing = CompletableFuture.runAsync(a::close);
            await().atMost(AWAIT_TIMEOUT).until(() -> get(nodeA.resolve("/v1/messages"), "POST") == 503);

            assertThat(closing).isNotDone();
            socket.getOutputStream().write(snapshotData);
            socket.shutdownOutput();

            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .startsWith("HTTP/1.1 202");
            closing.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(fetch("GET", "1-44").body()).isEqualTo(snapshotData);
    }

    @Test
    void shouldFailSnapshotWhenGracePeriodExpires() throws Exception {
        Sidecar a = a();
        b(Optional.empty());
        awaitStreams();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        try (Socket socket = startSnapshot(45)) {
            a.close();

            List<String> reported = events.lines().toList();
            assertThat(reported).anySatisfy(line -> assertThat(line).contains("\"status\":\"failure\""));
            assertThat(reported)
                    .anySatisfy(line -> assertThat(line)
                            .contains("\"id\":\"b-1-45\"")
                            .contains("\"state\":\"failed\"")
                            .contains("--shutdown-grace"));
            assertThat(socket.isConnected()).isTrue();
        }
    }

    private int get(URI url, String method) throws Exception {
        return request(method, url, "application/octet-stream", new byte[0]).statusCode();
    }

    /** Posts a snapshot's message without its data, and waits until the transfer has started. */
    private Socket startSnapshot(long index) throws Exception {
        BufferedReader tap = lines(nodeA.resolve("/v1/tap?type=MsgSnap"));
        Socket socket = new Socket(nodeA.getHost(), nodeA.getPort());
        socket.setSoTimeout(Math.toIntExact(TIMEOUT.toMillis()));
        byte[] frame = Sidecars.frame(snapshot(index));
        String headers = "POST /v1/snapshots HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
                + (frame.length + snapshotData.length) + "\r\n\r\n";
        socket.getOutputStream().write(headers.getBytes(StandardCharsets.US_ASCII));
        socket.getOutputStream().write(frame);
        assertThat(tap.readLine()).contains("MsgSnap");
        return socket;
    }

    @Test
    void shouldReportSnapshotErrorWhenPeerIsDown() throws Exception {
        a();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));

        HttpResponse<String> response = send(snapshot(3), snapshotData);

        // The status code depends on timing: the sidecar may finish reading the body before or after it detects that
        // the peer is unreachable.
        assertThat(response.statusCode()).isIn(202, 502);
        String line = events.readLine();
        while (!line.contains("\"state\":\"failed\"")) {
            line = events.readLine();
        }
        assertThat(line).contains("\"id\":\"b-1-3\"").contains("\"error\":");
    }

    private static JsonObject nextEvent(BufferedReader events, String containing) {
        String line = events.lines()
                .filter(each -> each.startsWith("data: ") && each.contains(containing))
                .findFirst()
                .orElseThrow();
        return JsonParser.parseString(line.substring("data: ".length())).getAsJsonObject();
    }

    private void setRate(long bytesPerSecond) throws Exception {
        byte[] body = ("{\"bytesPerSecond\":" + bytesPerSecond + "}").getBytes(StandardCharsets.UTF_8);
        assertThat(request("PUT", nodeA.resolve("/v1/snapshot-rate"), "application/json", body)
                        .statusCode())
                .isEqualTo(200);
    }

    private List<Path> filesOf(String member) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("snapshots-" + member))) {
            return files.filter(file -> !file.endsWith("rafthttp.lock")).toList();
        }
    }

    @Test
    void shouldRestartFromSpoolWhenPeerLosesPartialUpload() throws Exception {
        a();
        Sidecar first = b(Optional.empty());
        BufferedReader sent = lines(nodeA.resolve("/v1/events"));
        BufferedReader received = lines(nodeB.resolve("/v1/events"));
        // Use a snapshot that is larger than the transport's buffers and would take minutes to send at the limited
        // rate.
        byte[] large = Arrays.copyOf(snapshotData, 16 << 20);
        setRate(32 << 10);

        assertThat(send(snapshot(50), large).statusCode()).isEqualTo(202);
        assertThat(nextEvent(received, "transferring").get("id").getAsString()).isEqualTo("a-1-50");
        assertThat(nextEvent(sent, "remainingSeconds").get("phase").getAsString())
                .isIn("transferring", "resuming");
        first.close();
        running.remove(first);
        for (Path partial : filesOf("b")) {
            Files.deleteIfExists(partial);
        }
        b(Optional.empty());
        setRate(0);

        JsonObject end = nextEvent(sent, "\"state\":\"f");
        assertThat(end.get("state").getAsString()).as("%s", end).isEqualTo("finished");
        assertThat(end.getAsJsonObject("retries").keySet()).isNotEmpty();
        assertThat(fetch("GET", "1-50").body()).isEqualTo(large);
        assertThat(filesOf("a")).isEmpty();
        assertThat(filesOf("b")).hasSize(1);
    }

    private void startWithQuotas(long ofA, long ofB) {
        start(Sidecars.withQuota(
                Sidecars.options(
                        Sidecars.A, peerA, Sidecars.B, peerB, nodeA, directory, Optional.empty(), Optional.empty()),
                ofA));
        start(Sidecars.withQuota(
                Sidecars.options(
                        Sidecars.B, peerB, Sidecars.A, peerA, nodeB, directory, Optional.empty(), Optional.empty()),
                ofB));
    }

    @Test
    void shouldEnforceSnapshotQuotasAtSenderAndReceiver() throws Exception {
        FileSnapshotStore earlier = new FileSnapshotStore(directory.resolve("snapshots-b"));
        for (int index = 1; index <= 3; index++) {
            Files.setLastModifiedTime(
                    Files.write(earlier.path(new Key(0, 1, index)), new byte[1 << 20]),
                    FileTime.from(Instant.now().minus(Duration.ofHours(index == 1 ? 25 : 1))));
        }
        startWithQuotas(1 << 20, 5 << 20);
        assertThat(filesOf("b")).containsExactlyInAnyOrder(fileOfB(earlier, 2), fileOfB(earlier, 3));
        DataInputStream in = read();
        BufferedReader events = lines(nodeA.resolve("/v1/events"));
        URI url = nodeA.resolve("/v1/snapshots");

        assertThat(request("POST", url, "application/octet-stream", body(snapshot(4), snapshotData))
                        .statusCode())
                .isEqualTo(202);
        assertThat(nextWithData(in)).isEqualTo(snapshot(4));
        assertThat(fetch("GET", "1-4").body()).isEqualTo(snapshotData);
        HttpResponse<String> rejected =
                request("POST", url, "application/octet-stream", body(snapshot(5), new byte[10]));

        assertThat(rejected.statusCode()).isEqualTo(502);
        assertThat(nextEvent(events, "\"failed\"").get("error").getAsString())
                .contains("already storing 3145728 bytes from member a");
        assertThat(filesOf("b")).containsExactly(fileOfB(earlier, 4));
    }

    private Path fileOfB(FileSnapshotStore store, long index) {
        return directory
                .resolve("snapshots-b")
                .resolve(store.path(new Key(0, 1, index)).getFileName());
    }

    @Test
    void shouldSendOnlyRegularFilesInSourceDirectory() throws Exception {
        a();
        b(Optional.empty());
        Path sources = Files.createDirectory(directory.resolve("sources"));
        Path secret = Files.writeString(directory.resolve("secret"), "secret");
        Files.write(sources.resolve("good.db"), snapshotData);
        Files.createSymbolicLink(sources.resolve("link"), secret);
        Files.createSymbolicLink(sources.resolve("up"), directory);
        Files.createDirectory(sources.resolve("subdirectory"));
        Command.of("mkfifo", sources.resolve("pipe")).check();
        byte[] frame = Sidecars.frame(snapshot(60));
        DataInputStream in = read();

        for (String name : List.of(
                "../secret",
                "..%2Fsecret",
                secret.toString(),
                "link",
                "up/secret",
                "subdirectory",
                "pipe",
                "..",
                "",
                "none",
                "%ff",
                "a%00",
                "good.db&file=good.db",
                "good.db&fiel=x")) {
            assertThat(named(name, frame)).as(name).isEqualTo(400);
        }
        assertThat(named("good.db", body(snapshot(60), new byte[1]))).isEqualTo(400);
        assertThat(named("good.db", frame)).isEqualTo(202);

        assertThat(nextWithData(in)).isEqualTo(snapshot(60));
        assertThat(fetch("GET", "1-60").body()).isEqualTo(snapshotData);
    }

    private int named(String name, byte[] body) throws Exception {
        return request("POST", nodeA.resolve("/v1/snapshots?file=" + name), "application/octet-stream", body)
                .statusCode();
    }

    @Test
    void shouldReportCauseWhenPostIsInvalid() throws Exception {
        a();
        Message other = snapshot(1).toBuilder().setTo(0x77).build();
        URI url = nodeA.resolve("/v1/snapshots");

        assertThat(send(Sidecars.message(1), snapshotData).body())
                .contains("MsgAppResp")
                .contains("not MsgSnap");
        assertThat(send(other, snapshotData).body()).contains("to 77");
        JsonObject cut = json(request("POST", url, "application/octet-stream", new byte[] {0, 0, 0}));
        assertThat(cut.get("error").getAsString()).contains("offset 3");
        JsonObject huge = json(request("POST", url, "application/octet-stream", new byte[] {1, 0, 0, 0, 0, 0, 0, 0}));
        assertThat(huge.get("error").getAsString())
                .contains("72057594037927936")
                .contains("exceeds the limit of " + MemoryBudget.ofProcess().maxMessageBytes());
        assertThat(request("PUT", url, "application/octet-stream", new byte[0]).statusCode())
                .isEqualTo(405);
        assertThat(get(url.resolve("/v1/snapshots/../../secret")).statusCode()).isEqualTo(404);
        assertThat(get(url.resolve("/v1/snapshots/x-y")).statusCode()).isEqualTo(400);
        assertThat(get(url.resolve("/v1/snapshots/1-99999999999999999999")).statusCode())
                .isEqualTo(400);
    }
}
