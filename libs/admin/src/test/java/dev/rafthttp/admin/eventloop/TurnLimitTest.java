package dev.rafthttp.admin.eventloop;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.util.EventLoopThread;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the turn limit with endless reads and writes. The serving thread also acts as the client of a Unix socket, so
 * the socket is never empty or full and only the turn limit can end the loop.
 */
class TurnLimitTest {
    private static final int BLOCK_BYTES = 1 << 10;

    private final QueuedThreadPool pool = new QueuedThreadPool();
    private final EventLoop loop = new EventLoop(pool);
    private final ExecutorService worker = Executors.newSingleThreadExecutor();
    private final Server server = new Server(pool);
    private SocketChannel client;

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        client.close();
        server.stop();
        worker.shutdown();
    }

    @ParameterizedTest
    @EnumSource(names = {"NON_BLOCKING", "BLOCKING"})
    void shouldMoveEndlessReadOffEventLoop(InvocationType type) throws Exception {
        EndPoint socket = connectRaw();
        client.write(ByteBuffer.allocate(BLOCK_BYTES));

        boolean startedOnLoop = whenReadable(socket, type, () -> {
            while (socket.fill(BufferUtil.allocate(BLOCK_BYTES)) > 0) {
                client.write(ByteBuffer.allocate(BLOCK_BYTES));
            }
            return EventLoopThread.isCurrent();
        });

        assertThat(startedOnLoop).isEqualTo(type == InvocationType.NON_BLOCKING);
        assertThat(whenReadable(socket, type, () -> {
                    assertThat(socket.fill(BufferUtil.allocate(BLOCK_BYTES))).isEqualTo(BLOCK_BYTES);
                    return EventLoopThread.isCurrent();
                }))
                .as("second turn runs on the loop")
                .isFalse();

        client.write(ByteBuffer.allocate(1));
        assertThat(whenReadable(socket, type, EventLoopThread::isCurrent)).isEqualTo(startedOnLoop);
    }

    @Test
    void shouldSuspendAndResumeEndlessWrite() throws Exception {
        EndPoint socket = connectRaw();
        Callback.Completable resumed = new Callback.Completable();

        FutureTask<Void> flood = new FutureTask<>(() -> {
            while (socket.flush(ByteBuffer.allocate(1))) {
                client.read(ByteBuffer.allocate(1));
            }
            socket.write(resumed, ByteBuffer.allocate(1));
            return null;
        });
        loop.execute(flood);

        flood.get(30, SECONDS);
        resumed.get(30, SECONDS);
        assertThat(client.read(ByteBuffer.allocate(2))).isOne();
    }

    private void connect(ConnectionFactory factory) throws Exception {
        UnixDomainSocketAddress address = UnixDomainSocketAddress.of(directory.resolve("s"));
        EventLoopConnector connector = new EventLoopConnector(server, loop, worker, factory);
        connector.setIdleTimeout(0);
        connector.bind(address);
        server.addConnector(connector);
        server.start();
        client = SocketChannel.open(address);
    }

    /** Returns the server side of a raw connection, which has no protocol handler reading from it. */
    private EndPoint connectRaw() throws Exception {
        CompletableFuture<EndPoint> accepted = new CompletableFuture<>();
        connect(new AbstractConnectionFactory("raw") {
            @Override
            public Connection newConnection(Connector connector, EndPoint socket) {
                return new AbstractConnection(socket, worker) {
                    @Override
                    public void onOpen() {
                        accepted.complete(socket);
                    }

                    @Override
                    public void onFillable() {}
                };
            }
        });
        return accepted.get(30, SECONDS);
    }

    private static boolean whenReadable(EndPoint socket, InvocationType type, Callable<Boolean> reader)
            throws Exception {
        FutureTask<Boolean> task = new FutureTask<>(reader);
        socket.fillInterested(Callback.from(type, task, failure -> task.cancel(false)));
        return task.get(30, SECONDS);
    }
}
