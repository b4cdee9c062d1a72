package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.eventloop.EventLoopConnector;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.Parts;
import dev.rafthttp.sidecarclient.internal.NodeFrames;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.ByteArrayEndPoint;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests readers that connect and disconnect concurrently, using in-memory connections. */
class ReadersTest {
    private static final int RACES = 2_000;

    /** Maximum spin delay of the disconnecting reader. Varying the delay covers different interleavings. */
    private static final int SPINS = 500;

    private final NodeAttachment attachment = Parts.attachment();
    private final Readers readers = new Readers(attachment);
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final Queue<Integer> writes = new ConcurrentLinkedQueue<>();
    private final AtomicInteger handoffs = new AtomicInteger();

    @BeforeEach
    void start() {
        readers.start();
    }

    @AfterEach
    void stop() {
        executor.shutdownNow();
    }

    /**
     * Creates a stub of a Jetty interface that implements only the methods used by a reader. Interfaces returned by
     * those methods are stubbed too.
     */
    private <T> T part(Class<T> type, ByteArrayEndPoint connection) {
        HttpFields.Mutable headers = HttpFields.build();
        Object part = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (method.getName().equals("write")) {
                writes.add(((ByteBuffer) args[1]).remaining());
                ((Callback) args[2]).succeeded();
                return null;
            }
            if (method.getName().equals("execute")) {
                handoffs.incrementAndGet();
                ((Runnable) args[0]).run();
                return null;
            }
            if (method.getReturnType() == boolean.class) {
                return false;
            }
            if (method.getReturnType().isInstance(connection)) {
                return connection;
            }
            if (method.getReturnType().isInstance(headers)) {
                return headers;
            }
            return method.getReturnType().isInterface() ? part(method.getReturnType(), connection) : null;
        });
        return type.cast(part);
    }

    private void read(ByteArrayEndPoint connection) {
        read(connection, Callback.NOOP);
    }

    private void read(ByteArrayEndPoint connection, Callback exchange) {
        readers.read(part(Request.class, connection), part(Response.class, connection), exchange);
    }

    private void assertLastReaderReceivesMessages() throws InterruptedException {
        assertThat(attachment.isAttached()).isTrue();
        attachment.put(new Envelope(new MemberId(1), 0, message(1)));
        assertThat(attachment.status().messages()).as("undelivered messages").isZero();
    }

    private static Message message(long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setIndex(index)
                .build();
    }

    private static void rendezvous(AtomicInteger waiting) {
        waiting.decrementAndGet();
        while (waiting.get() > 0) {
            Thread.yield();
        }
    }

    /** Runs a task on an event loop and waits for the deferred writes. */
    private static void onEventLoop(Runnable task) throws Exception {
        Server server = new Server();
        EventLoop loop = new EventLoop(server.getThreadPool());
        EventLoopConnector connector =
                new EventLoopConnector(server, loop, server.getThreadPool(), new HttpConnectionFactory());
        connector.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        server.addConnector(connector);
        server.start();
        try {
            CompletableFuture.runAsync(task, loop).get(30, TimeUnit.SECONDS);
            CompletableFuture.runAsync(() -> {}, loop).get(30, TimeUnit.SECONDS);
        } finally {
            server.stop();
        }
    }

    @Test
    void shouldWriteMessagesInOneBatchOnEventLoop() throws Exception {
        Envelope envelope = new Envelope(new MemberId(1), 0, message(1));
        read(new ByteArrayEndPoint());
        writes.clear();
        handoffs.set(0);

        onEventLoop(() -> IntStream.range(0, 100).forEach(i -> attachment.put(envelope)));

        assertThat(writes).containsExactly(100 * NodeFrames.size(envelope));
        assertThat(handoffs).hasValue(0);
        assertThat(attachment.status().taken()).isEqualTo(100);
    }

    @Test
    void shouldQueueMessagesWhenEventLoopWriteLimitIsExceeded() throws Exception {
        Envelope envelope = new Envelope(
                new MemberId(1),
                0,
                message(1).toBuilder()
                        .setContext(ByteString.copyFrom(new byte[10_000]))
                        .build());
        read(new ByteArrayEndPoint());

        onEventLoop(() -> {
            IntStream.range(0, 100).forEach(i -> attachment.put(envelope));
            assertThat(attachment.status().messages()).isGreaterThan(90);
        });

        assertThat(writes.stream().mapToInt(bytes -> bytes).sum()).isEqualTo(100 * NodeFrames.size(envelope));
        assertThat(attachment.status().taken()).isEqualTo(100);
    }

    /** The second reader replaces the first. The third reader connects from the first reader's completion callback. */
    @Test
    void shouldDeliverMessagesWhenReaderConnectsDuringReplacement() throws Exception {
        ByteArrayEndPoint last = new ByteArrayEndPoint();
        read(new ByteArrayEndPoint(), Callback.from(() -> read(last)));

        read(new ByteArrayEndPoint());

        assertLastReaderReceivesMessages();
    }

    /** The new reader connects after the old connection reports EOF, but before the EOF is handled. */
    @Test
    void shouldKeepNewReaderWhenOldReaderHitsEof() throws Exception {
        ByteArrayEndPoint newer = new ByteArrayEndPoint();
        AtomicBoolean noticed = new AtomicBoolean();
        ByteArrayEndPoint older = new ByteArrayEndPoint() {
            @Override
            public int fill(ByteBuffer buffer) throws IOException {
                int filled = super.fill(buffer);
                if (filled < 0 && noticed.compareAndSet(false, true)) {
                    read(newer);
                }
                return filled;
            }
        };
        read(older);

        older.addInputEOF();

        assertThat(noticed).isTrue();
        assertLastReaderReceivesMessages();
    }

    /**
     * The old reader has disconnected and is already detached. The new reader connects from the old reader's completion
     * callback.
     */
    @Test
    void shouldDeliverMessagesWhenReaderConnectsWhileOldReaderCloses() throws Exception {
        ByteArrayEndPoint older = new ByteArrayEndPoint();
        read(older, Callback.from(() -> read(new ByteArrayEndPoint())));

        older.addInputEOF();

        assertLastReaderReceivesMessages();
    }

    @Test
    void shouldSignalNewReaderWhenConnectRacesWithDisconnect() throws Exception {
        LoggerContext logs = (LoggerContext) LoggerFactory.getILoggerFactory();
        logs.getLogger(Readers.class.getPackageName()).setLevel(Level.WARN);
        ByteArrayEndPoint older = new ByteArrayEndPoint();
        read(older);
        for (int race = 1; race <= RACES; race++) {
            ByteArrayEndPoint leaving = older;
            ByteArrayEndPoint newer = new ByteArrayEndPoint();
            int spins = race % SPINS;
            AtomicInteger waiting = new AtomicInteger(2);
            Future<?> disconnect = executor.submit(() -> {
                rendezvous(waiting);
                for (int spin = 0; spin < spins; spin++) {
                    Thread.onSpinWait();
                }
                leaving.addInputEOF();
            });
            rendezvous(waiting);
            read(newer);
            disconnect.get(20, TimeUnit.SECONDS);
            assertThat(attachment.isAttached()).as("race %d", race).isTrue();

            attachment.put(new Envelope(new MemberId(1), 0, message(race)));

            assertThat(attachment.status().messages())
                    .as("undelivered messages after race %d", race)
                    .isZero();
            older = newer;
        }
    }
}
