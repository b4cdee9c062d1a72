package dev.rafthttp.sidecar.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.sun.management.UnixOperatingSystemMXBean;
import dev.rafthttp.Checksums;
import dev.rafthttp.ClusterId;
import dev.rafthttp.Dialect;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.events.EventLog;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.sidecar.fixture.Parts;
import dev.rafthttp.sidecar.messages.MemberNames;
import dev.rafthttp.sidecar.messages.NodeEvents;
import dev.rafthttp.sidecar.messages.Outgoing;
import dev.rafthttp.sidecar.peers.NodePeer;
import dev.rafthttp.sidecar.peers.Peers;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.testkit.FreeUrls;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code /v1/snapshots} over HTTP with a stub transport. */
class SnapshotsApiIT {
    private static final int MAX_PENDING = 2;
    private static final MemberId A = MemberId.parse("a");
    private static final MemberId B = MemberId.parse("b");
    private static final MemberId C = MemberId.parse("c");

    private final URI url = FreeUrls.next();
    private final HttpClient http = HttpClient.newHttpClient();

    @TempDir
    private Path directory;

    private volatile Supplier<Object> sending = () -> {
        throw new AssertionError("unexpected call to sendSnapshot");
    };

    private OutgoingSnapshots snapshots;
    private ApiServer server;

    @BeforeEach
    void start() throws Exception {
        RaftTransport transport = stub(RaftTransport.class);
        MemberNames names = new MemberNames(Map.of());
        NodeEvents events = new NodeEvents(new EventLog(), A, names);
        Peers peers = new Peers(
                transport,
                A,
                ClusterId.parse("cafe"),
                Dialect.PUSH,
                Checksums.AUTO,
                ConcurrentHashMap.newKeySet(),
                List.of(
                        new NodePeer(B, List.of(FreeUrls.next()), Dialect.PUSH),
                        new NodePeer(C, List.of(FreeUrls.next()), Dialect.PUSH)),
                directory);
        Outgoing outgoing = Parts.outgoing(A, peers, stub(RaftTransport.class), events);
        FileSnapshotStore files = new FileSnapshotStore(directory.resolve("snapshot-data"));
        snapshots = new OutgoingSnapshots(
                transport,
                outgoing,
                new SnapshotEvents(events),
                files,
                new SourceDirectory(Optional.empty()),
                MAX_PENDING,
                1 << 20,
                ForkJoinPool.commonPool());
        SnapshotsApi api = new SnapshotsApi(snapshots, new ReceivedSnapshots(files), Duration.ofDays(1));
        server = new ApiServer(url, Optional.empty(), Optional.empty(), api);
        server.start();
    }

    @AfterEach
    void close() {
        server.close();
    }

    /** Returns a stub that implements only {@code sendSnapshot}. */
    private <T> T stub(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, args) -> method.getName().equals("sendSnapshot") ? sending.get() : null));
    }

    private Path dataFile(long term, long index) {
        return new FileSnapshotStore(directory.resolve("snapshot-data"))
                .path(new FileSnapshotStore.Key(0, term, index));
    }

    @Test
    void shouldListStoredSnapshots() throws Exception {
        Files.write(dataFile(-1, 5), new byte[3]);
        Files.write(dataFile(7, 1200), new byte[100]);

        String list = http.send(
                        HttpRequest.newBuilder(url.resolve(SnapshotsApi.PATH)).build(), BodyHandlers.ofString())
                .body();

        assertThat(JsonParser.parseString(list).getAsJsonObject().getAsJsonArray("snapshots"))
                .map(JsonElement::getAsJsonObject)
                .map(each -> each.get("id").getAsString() + " " + each.get("bytes"))
                .containsExactly("7-1200 100", "18446744073709551615-5 3");
    }

    /** The range starts at 1 TiB in a sparse file, so the test times out if the server reads the preceding bytes. */
    @Test
    void shouldSeekToRangeStart() throws Exception {
        long offset = 1L << 40;
        try (SeekableByteChannel file = Files.newByteChannel(
                dataFile(7, 9), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.SPARSE)) {
            file.position(offset).write(StandardCharsets.US_ASCII.encode("0123456789"));
        }
        HttpRequest range = HttpRequest.newBuilder(url.resolve(SnapshotsApi.PATH + "/7-9"))
                .header("Range", "bytes=" + (offset + 1) + "-" + (offset + 8))
                .build();

        assertThat(http.send(range, BodyHandlers.ofString()).body()).isEqualTo("12345678");
    }

    private int post() throws Exception {
        return post("");
    }

    private int post(String query) throws Exception {
        return post(B, query).get();
    }

    private CompletableFuture<Integer> post(MemberId to, String query) {
        byte[] message = Message.newBuilder()
                .setType(MessageType.MsgSnap)
                .setFrom(A.value())
                .setTo(to.value())
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder().setTerm(7).setIndex(9)))
                .build()
                .toByteArray();
        byte[] body = ByteBuffer.allocate(Long.BYTES + message.length)
                .putLong(message.length)
                .put(message)
                .array();
        return http.sendAsync(
                        HttpRequest.newBuilder(url.resolve(SnapshotsApi.PATH + query))
                                .header("Content-Type", "application/octet-stream")
                                .POST(BodyPublishers.ofByteArray(body))
                                .build(),
                        BodyHandlers.ofString())
                .thenApply(HttpResponse::statusCode);
    }

    @Test
    void shouldAdmitFirstSnapshotPerPeerWhenLimitIsReached() throws Exception {
        sending = CompletableFuture::new;
        for (int i = 0; i < MAX_PENDING; i++) {
            assertThat(post(B, "")).isNotDone();
        }
        await().until(() -> snapshots.inFlight() == MAX_PENDING);
        assertThat(post()).isEqualTo(503);

        CompletableFuture<Integer> first = post(C, "");

        await().until(() -> snapshots.inFlight() == MAX_PENDING + 1);
        snapshots.abortAll();
        assertThat(first.get()).isEqualTo(502);
    }

    private void assertNoSlotLeaks() throws Exception {
        for (int i = 0; i <= MAX_PENDING; i++) {
            assertThat(post()).as("status of post %d", i).isNotEqualTo(503);
        }
        // The response may arrive before the slot is released.
        await().untilAsserted(() -> assertThat(snapshots.inFlight()).isZero());
    }

    @Test
    void shouldReleaseSlotWhenTransportThrowsException() throws Exception {
        sending = () -> {
            throw new IllegalStateException("transport failure");
        };

        assertNoSlotLeaks();
    }

    @Test
    void shouldReleaseSlotWhenTransportThrowsError() throws Exception {
        sending = () -> {
            throw new AssertionError("transport failure");
        };

        assertNoSlotLeaks();
    }

    @Test
    void shouldRejectSnapshotFileWhenSourceDirectoryIsUnset() throws Exception {
        for (int i = 0; i <= MAX_PENDING; i++) {
            assertThat(post("?file=a.db")).isEqualTo(403);
        }
    }

    @Test
    void shouldReleaseSlotWhenSendFails() throws Exception {
        sending = () -> CompletableFuture.failedFuture(new IllegalStateException("peer failure"));

        assertNoSlotLeaks();
    }

    @Test
    void shouldCloseFileWhenRangeIsNotSatisfiable() throws Exception {
        Path file = directory.resolve("snapshot-data").resolve("%016x-%016x.snap.db".formatted(7, 9));
        Files.write(file, new byte[10]);
        int requests = 200;
        long before = openFiles();

        for (int i = 0; i < requests; i++) {
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(url.resolve(SnapshotsApi.PATH + "/7-9"))
                            .header("Range", "bytes=10-")
                            .build(),
                    BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(416);
        }

        assertThat(openFiles() - before).isLessThan(requests / 2);
    }

    private static long openFiles() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }
}
