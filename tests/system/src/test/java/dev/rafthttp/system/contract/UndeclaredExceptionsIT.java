package dev.rafthttp.system.contract;

import static dev.rafthttp.raftpb.MessageType.MsgApp;
import static dev.rafthttp.raftpb.MessageType.MsgHeartbeat;
import static dev.rafthttp.raftpb.MessageType.MsgSnap;
import static dev.rafthttp.sidecar.fixture.Sidecars.A;
import static dev.rafthttp.sidecar.fixture.Sidecars.B;
import static dev.rafthttp.sidecar.fixture.Sidecars.CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.fixture.CountedDeflate;
import dev.rafthttp.fixture.TestCa;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.Sidecar;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.spi.FileSnapshotStore;
import dev.rafthttp.system.contract.FaultyCode.Kind;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.tls.MemberBinding;
import dev.rafthttp.transport.JettyRaftTransport;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Throws an undeclared exception once from every method that member A implements, in both forms of the transport. */
@ExpectedErrors({FaultyCode.MESSAGE, "was removed from the cluster"})
class UndeclaredExceptionsIT {
    private static final MemberId UNKNOWN = new MemberId(0xc);
    private static final ByteString DATA = ByteString.copyFromUtf8("state ".repeat(1000));

    private final FaultyCode faults = new FaultyCode();
    private final CountedDeflate deflate = new CountedDeflate();
    private final TestCa ca = new TestCa("ca");
    private final ExecutorService raftThread = Executors.newSingleThreadExecutor();
    private final ExecutorService pool = Executors.newCachedThreadPool();
    private final Set<Long> received = ConcurrentHashMap.newKeySet();
    private final AtomicLong indexes = new AtomicLong();
    private final List<AutoCloseable> running = new ArrayList<>();
    private final URI api = FreeUrls.next();

    /** The methods that must throw in this test, and that every {@link #runCluster} calls. */
    private final List<String> methods = new ArrayList<>(List.of(
            "process",
            "processSnapshot",
            "isIdRemoved",
            "reportUnreachable",
            "reportDropped",
            "reportSnapshot",
            "size",
            "read",
            "cancelWith",
            "close",
            "receive"));

    @TempDir
    private Path directory;

    private URI urlA = FreeUrls.next();
    private URI urlB = FreeUrls.next();
    private RaftTransport a;
    private Sidecar sidecar;
    private volatile boolean isRemovedAtB;

    static Stream<Arguments> cases() {
        return Stream.of(false, true)
                .flatMap(hasExecutor -> Stream.of(Kind.IO, Kind.INTERRUPTED, Kind.THROWABLE)
                        .map(kind -> Arguments.of(kind, hasExecutor)));
    }

    @AfterEach
    void close() throws Exception {
        faults.repair();
        for (AutoCloseable each : running) {
            each.close();
        }
        raftThread.shutdown();
        pool.shutdown();
        await().until(() -> deflate.nativeBytes() == 0);
    }

    @ParameterizedTest(name = "{0}, with executor: {1}")
    @MethodSource("cases")
    void shouldContinueInLibrary(Kind kind, boolean hasExecutor) {
        urlA = withTls(urlA);
        urlB = withTls(urlB);
        methods.addAll(List.of("directory", "freeBytes", "whenComplete", "names", "pool"));
        methods.addAll(List.of("onEvent", "sent", "received", "forUnknown"));
        methods.addAll(List.of("newCompressor", "compress", "Compressor.close"));
        methods.addAll(List.of("newDecompressor", "decompress", "Decompressor.close"));
        // Only the first of the two listeners throws in these methods.
        faults.failOnceIn(List.of("onStart", "forPeer", "onClose"), kind);
        JettyRaftTransport.Builder builder = library(A, urlA)
                .listener(faults.transportListener())
                .listener(faults.transportListener())
                .executor(task -> faults.enter("pool", pool).execute(task))
                .remotePolicy((id, urls) -> faults.enter("allows", true))
                .compression(faults.around(deflate))
                .snapshotReceiver(faults.around(new FileSnapshotStore(directory.resolve("a"))));
        if (hasExecutor) {
            builder.callbackExecutor(faultyExecutor());
        }
        start(builder.build(faults.around(this::record)));

        assertContinues(kind, () -> {}, "onClose");

        faults.failOnceIn(List.of("allows"), kind);
        try (RaftTransport remote = peer(UNKNOWN, withTls(FreeUrls.next()))) {
            awaitDelivery(remote, () -> message(UNKNOWN, A, MsgHeartbeat));
        }
        assertClosesAfterRemoval(kind);
    }

    @ParameterizedTest(name = "{0}, with executor: {1}")
    @MethodSource("cases")
    void shouldContinueBehindSidecar(Kind kind, boolean hasExecutor) {
        methods.addAll(List.of("token", "onConnect", "onDisconnect", "onLoss", "onDraining"));
        SidecarClient.Builder builder = SidecarClient.builder(api, A, CLUSTER)
                .token(() -> faults.enter("token", "secret"))
                .listener(faults.sidecarListener());
        if (hasExecutor) {
            methods.addAll(List.of("directory", "freeBytes", "whenComplete"));
            builder.callbackExecutor(faultyExecutor())
                    .snapshotReceiver(faults.around(new FileSnapshotStore(directory.resolve("a"))));
        } else {
            builder.snapshotHandler((snapshot, data, size) -> faults.enter("receive", snapshot));
        }
        startSidecar();
        SidecarClient client = builder.build(faults.around(this::record));
        start(client);
        await().until(client::isConnected);

        assertContinues(kind, () -> {
            sidecar.drain();
            sidecar.close();
            startSidecar();
        });

        assertClosesAfterRemoval(kind);
    }

    @ParameterizedTest
    @EnumSource(Form.class)
    void shouldRestoreFlagWhenSourceIsInterruptedOnCallersThread(Form form) {
        Form.Host host = form.host(A, urlA, directory.resolve("sidecar"));
        running.add(host.sidecar());
        start(host.transports().build(this::record, raftThread, new FileSnapshotStore(directory.resolve("a"))));
        running.add(peer(B, urlB));
        awaitDelivery(a, () -> message(A, B, MsgHeartbeat));

        assertRestoresFlag("size", () -> sendSnapshot(a, A, B, faults.around(SnapshotSource.of(DATA))));
    }

    @Test
    void shouldRestoreFlagWhenListenerOrCallbackIsInterruptedOnCallersThread() {
        a = library(A, urlA).listener(faults.transportListener()).build(faults.around(this::record));
        running.add(a);

        assertRestoresFlag("onStart", a::start);
        assertRestoresFlag("forPeer", () -> a.setPeers(Map.of(B, List.of(urlB))));
        assertRestoresFlag("forUnknown", () -> a.send(message(A, UNKNOWN, MsgApp)));
    }

    private void assertRestoresFlag(String method, Runnable call) {
        faults.failOnceIn(List.of(method), Kind.INTERRUPTED);

        call.run();

        assertThat(Thread.interrupted()).as("the flag after %s", method).isTrue();
        assertThat(faults.pending()).isEmpty();
    }

    /** One fault can hide another, so it may take several rounds until all have been thrown. */
    private void assertContinues(Kind kind, Runnable endOfRound, String... thrownLater) {
        faults.failOnceIn(methods, kind);
        for (int round = 0; round < 5 && faults.pending().stream().anyMatch(methods::contains); round++) {
            runCluster();
            endOfRound.run();
        }
        assertThat(faults.pending()).containsExactly(thrownLater);

        faults.returned.clear();
        runCluster();
        endOfRound.run();
        await().untilAsserted(() -> assertThat(faults.returned).containsAll(methods));
    }

    /** Starts B, exchanges messages and snapshots, and stops B. Like Raft, it repeats whatever is lost. */
    private void runCluster() {
        try (RaftTransport b = peer(B, urlB)) {
            for (MessageType type : List.of(MsgApp, MsgHeartbeat)) {
                awaitDelivery(a, () -> message(A, B, type));
                awaitDelivery(b, () -> message(B, A, type));
            }
            await().until(() -> arrives(sendSnapshot(a, A, B, faults.around(SnapshotSource.of(DATA)))));
            await().until(() -> arrives(sendSnapshot(b, B, A, SnapshotSource.of(DATA))));
            awaitReport("reportDropped", () -> a.send(new Envelope(UNKNOWN, 7, message(A, UNKNOWN, MsgApp))));
        }
        awaitReport("reportUnreachable", () -> a.send(message(A, B, MsgHeartbeat)));
    }

    private void assertClosesAfterRemoval(Kind kind) {
        faults.failOnceIn(List.of("reportRemoved"), kind);
        isRemovedAtB = true;
        running.add(peer(B, urlB));
        await().until(() -> {
            a.send(message(A, B, MsgHeartbeat));
            return !faults.pending().contains("reportRemoved");
        });

        a.close();

        // Clear the flag that an InterruptedException from the listener has set, as elsewhere in this class.
        Thread.interrupted();
        assertThat(faults.pending()).isEmpty();
    }

    private void awaitDelivery(RaftTransport sender, Supplier<Message> messages) {
        long first = indexes.get() + 1;
        await().until(() -> {
            sender.send(messages.get());
            Thread.interrupted();
            return received.stream().anyMatch(index -> index >= first);
        });
    }

    private void awaitReport(String method, Runnable cause) {
        faults.returned.remove(method);
        await().until(() -> {
            cause.run();
            Thread.interrupted();
            return faults.returned.contains(method);
        });
    }

    /** Fails the test if the transfer never ends. */
    private static boolean arrives(CompletionStage<Void> transfer) throws Exception {
        Thread.interrupted();
        return transfer.handle((done, failure) -> failure == null)
                .toCompletableFuture()
                .get(Timeouts.LONG.toSeconds(), TimeUnit.SECONDS);
    }

    private CompletionStage<Void> sendSnapshot(RaftTransport sender, MemberId from, MemberId to, SnapshotSource data) {
        Message.Builder snapshot = message(from, to, MsgSnap).toBuilder();
        snapshot.getSnapshotBuilder().getMetadataBuilder().setTerm(1).setIndex(snapshot.getIndex());
        return sender.sendSnapshot(Envelope.of(snapshot.build()), data);
    }

    private Message message(MemberId from, MemberId to, MessageType type) {
        long index = indexes.incrementAndGet();
        Message.Builder message = Message.newBuilder()
                .setType(type)
                .setFrom(from.value())
                .setTo(to.value())
                .setTerm(1)
                .setIndex(index);
        if (type == MsgApp) {
            message.addEntries(Entry.newBuilder().setTerm(1).setIndex(index + 1).setData(DATA));
        }
        return message.build();
    }

    private CompletionStage<Void> record(Envelope envelope) {
        received.add(envelope.message().getIndex());
        return RaftCallback.ACCEPTED;
    }

    private Executor faultyExecutor() {
        methods.add("execute");
        return task -> faults.enter("execute", raftThread).execute(task);
    }

    private void start(RaftTransport transport) {
        a = transport;
        running.add(0, a);
        a.setPeers(Map.of(B, List.of(urlB)));
        Thread.interrupted();
        a.start();
        Thread.interrupted();
    }

    private void startSidecar() {
        sidecar = Form.startSidecar(A, urlA, api, directory.resolve("sidecar"));
        running.add(sidecar);
    }

    private RaftTransport peer(MemberId id, URI url) {
        RaftTransport peer = library(id, url)
                .peer(A, urlA.toString())
                .compression(deflate)
                .snapshotReceiver(new FileSnapshotStore(directory.resolve(id.toString())))
                .build(new RaftCallback() {
                    @Override
                    public CompletionStage<Void> process(Envelope envelope) {
                        return record(envelope);
                    }

                    @Override
                    public boolean isIdRemoved(MemberId member) {
                        return isRemovedAtB;
                    }
                });
        peer.start();
        return peer;
    }

    private JettyRaftTransport.Builder library(MemberId id, URI url) {
        JettyRaftTransport.Builder builder = JettyRaftTransport.builder(id, CLUSTER)
                .listen(url.getHost(), url.getPort())
                .advertisedUrls(List.of(url))
                .groups(true);
        if (url.getScheme().equals("https")) {
            MemberBinding binding = MemberBinding.byName(
                    List.of("CN={name}"),
                    member -> id.equals(A) ? faults.enter("names", member.toString()) : member.toString());
            builder.tls(ca.mutual(directory, id.toString(), url.getHost()).toBuilder()
                    .binding(binding)
                    .build());
        }
        return builder;
    }

    private static URI withTls(URI url) {
        return URI.create(url.toString().replace("http:", "https:"));
    }
}
