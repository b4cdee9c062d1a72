package dev.rafthttp.system.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Dialect;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.fixture.TestMessages;
import dev.rafthttp.fixture.TestReceiver;
import dev.rafthttp.fixture.TestSnapshots;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecar.fixture.Sidecars;
import dev.rafthttp.sidecarclient.SidecarClient;
import dev.rafthttp.spi.SnapshotReceiver;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.Timeouts;
import dev.rafthttp.transport.JettyRaftTransport;
import java.io.ByteArrayInputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.server.Server;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Builds two transports with one context class loader, and starts and uses them with another. */
class ContextLoaderTest implements RaftCallback {
    private static final MemberId ONE = new MemberId(1);
    private static final MemberId TWO = new MemberId(2);
    private static final int LARGE_BYTES = 1 << 20;

    private final ClassLoader application =
            new ClassLoader("application", getClass().getClassLoader()) {};
    private final ClassLoader other = new ClassLoader("other", getClass().getClassLoader()) {};
    private final Map<MemberId, List<URI>> members =
            Map.of(ONE, List.of(FreeUrls.next()), TWO, List.of(FreeUrls.next()));
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Set<String> calls = ConcurrentHashMap.newKeySet();
    private final Set<String> callsWithWrongLoader = ConcurrentHashMap.newKeySet();
    private final AtomicInteger largeEntries = new AtomicInteger();
    private Thread testThread;

    @TempDir
    private Path directory;

    enum Setup {
        LISTENING,
        EXECUTOR,
        MOUNTED,
        SIDECAR
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "LISTENING, PUSH", "LISTENING, ETCD",
        "EXECUTOR,  PUSH", "EXECUTOR,  ETCD",
        "MOUNTED,   PUSH", "MOUNTED,   ETCD",
        "SIDECAR,   PUSH"
    })
    void shouldCallApplicationWithLoaderOfThreadThatCalledBuild(Setup setup, Dialect dialect) throws Exception {
        testThread = Thread.currentThread();
        with(other, () -> {
            RaftTransport sender = start(ONE, setup, dialect);
            start(TWO, setup, dialect);
            await().pollInSameThread().until(() -> {
                sender.send(addressed(TestMessages.heartbeat(0)));
                sender.send(addressed(TestMessages.app(1)));
                sender.send(addressed(TestMessages.app(2, LARGE_BYTES)));
                return calls.contains("MsgHeartbeat") && largeEntries.get() > 3;
            });
            assertThat(sender.sendSnapshot(Envelope.of(addressed(TestMessages.snapshot(9))), source()))
                    .succeedsWithin(Timeouts.LONG);
            await().until(() -> calls.containsAll(Set.of("read", "receive", "reportSnapshot")));
            return sender;
        });

        assertThat(callsWithWrongLoader).isEmpty();
    }

    private RaftTransport start(MemberId id, Setup setup, Dialect dialect) throws Exception {
        URI url = members.get(id).get(0);
        SnapshotReceiver receiver =
                new TestReceiver(Files.createDirectory(directory.resolve("node-" + id)), (snapshot, data) -> {
                    record("receive");
                    return ACCEPTED;
                });
        RaftTransport transport;
        if (setup == Setup.SIDECAR) {
            URI api = FreeUrls.next();
            resources.push(Form.startSidecar(id, url, api, directory.resolve("sidecar-" + id)));
            SidecarClient.Builder builder =
                    SidecarClient.builder(api, id, Sidecars.CLUSTER).snapshotReceiver(receiver);
            transport = with(application, () -> builder.build(this));
        } else {
            transport = library(
                    JettyRaftTransport.builder(id, Sidecars.CLUSTER)
                            .peerDialect(dialect)
                            .snapshotReceiver(receiver),
                    setup,
                    url);
        }
        resources.push(transport);
        transport.setPeers(members);
        transport.start();
        return transport;
    }

    private RaftTransport library(JettyRaftTransport.Builder builder, Setup setup, URI url) throws Exception {
        if (setup == Setup.EXECUTOR) {
            ExecutorService executor = Executors.newCachedThreadPool();
            resources.push(executor::shutdownNow);
            builder.executor(executor);
        }
        if (setup != Setup.MOUNTED) {
            return with(
                    application,
                    () -> builder.listen(url.getHost(), url.getPort()).build(this));
        }
        JettyRaftTransport transport = with(application, () -> builder.build(this));
        Server server = new Server(new InetSocketAddress(url.getHost(), url.getPort()));
        ServletContextHandler context = new ServletContextHandler("/");
        server.setHandler(context);
        transport.mountOn(context);
        resources.push(server::stop);
        server.start();
        return transport;
    }

    private SnapshotSource source() {
        ByteArrayInputStream data = new ByteArrayInputStream(new byte[LARGE_BYTES]) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                record("read");
                return super.read(target, offset, length);
            }
        };
        return TestSnapshots.readOnce(data, LARGE_BYTES);
    }

    private static Message addressed(Message message) {
        return message.toBuilder().setFrom(ONE.value()).setTo(TWO.value()).build();
    }

    private static <T> T with(ClassLoader loader, Callable<T> action) throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return action.call();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private void record(String call) {
        Thread thread = Thread.currentThread();
        boolean isApplicationThread =
                thread.equals(testThread) || thread.getName().startsWith("qtp");
        if (!isApplicationThread && !application.equals(thread.getContextClassLoader())) {
            callsWithWrongLoader.add(call + " on " + thread.getName());
        }
        calls.add(call);
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        record(envelope.message().getType().toString());
        if (envelope.message().getSerializedSize() > LARGE_BYTES) {
            largeEntries.incrementAndGet();
        }
        return ACCEPTED;
    }

    @Override
    public boolean isIdRemoved(MemberId member) {
        record("isIdRemoved");
        return false;
    }

    @Override
    public void reportUnreachable(MemberId peer) {
        record("reportUnreachable");
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        record("reportSnapshot");
    }
}
