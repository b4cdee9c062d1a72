package dev.rafthttp.internal.jetty;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.concurrent.IoThread;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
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
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the turn limit with endless reads and writes. The serving thread also acts as the client of a Unix socket, so
 * the socket is never empty or full and only the turn limit can end the loop.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Wine has no Unix sockets")
class TurnLimitedEndPointTest {
    private static final int BLOCK_BYTES = 1 << 10;

    private final QueuedThreadPool pool = new QueuedThreadPool();
    private final ExecutorService worker = Executors.newSingleThreadExecutor();
    private SelectorManager manager;
    private SocketChannel client;

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        client.close();
        manager.stop();
        pool.stop();
        worker.shutdown();
    }

    @ParameterizedTest
    @EnumSource(names = {"NON_BLOCKING", "BLOCKING"})
    void shouldMoveEndlessReadOffSelector(InvocationType type) throws Exception {
        EndPoint socket = connectRaw();
        client.write(ByteBuffer.allocate(BLOCK_BYTES));

        boolean startedOnSelector = whenReadable(socket, type, () -> {
            while (socket.fill(BufferUtil.allocate(BLOCK_BYTES)) > 0) {
                client.write(ByteBuffer.allocate(BLOCK_BYTES));
            }
            return IoThread.isCurrent();
        });

        assertThat(startedOnSelector).isEqualTo(type == InvocationType.NON_BLOCKING);
        assertThat(whenReadable(socket, type, () -> {
                    assertThat(socket.fill(BufferUtil.allocate(BLOCK_BYTES))).isEqualTo(BLOCK_BYTES);
                    return IoThread.isCurrent();
                }))
                .as("second turn runs on the selector")
                .isFalse();

        client.write(ByteBuffer.allocate(1));
        assertThat(whenReadable(socket, type, IoThread::isCurrent)).isEqualTo(startedOnSelector);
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
        IoThread.runTurn(flood);

        flood.get(30, SECONDS);
        resumed.get(30, SECONDS);
        assertThat(client.read(ByteBuffer.allocate(2))).isOne();
    }

    /** Returns the server side of a raw connection, which has no protocol handler reading from it. */
    private EndPoint connectRaw() throws Exception {
        CompletableFuture<EndPoint> accepted = new CompletableFuture<>();
        manager = new SelectorManager(pool, new ScheduledExecutorScheduler(), 1) {
            @Override
            protected EndPoint newEndPoint(SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
                return new TurnLimitedEndPoint((SocketChannel) channel, selector, key, getScheduler(), worker);
            }

            @Override
            public Connection newConnection(SelectableChannel channel, EndPoint socket, Object attachment) {
                return new AbstractConnection(socket, worker) {
                    @Override
                    public void onOpen() {
                        accepted.complete(socket);
                    }

                    @Override
                    public void onFillable() {}
                };
            }
        };
        pool.start();
        manager.start();
        try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(directory.resolve("s")));
            client = SocketChannel.open(listener.getLocalAddress());
            manager.accept(listener.accept().configureBlocking(false));
        }
        return accepted.get(30, SECONDS);
    }

    private static boolean whenReadable(EndPoint socket, InvocationType type, Callable<Boolean> reader)
            throws Exception {
        FutureTask<Boolean> task = new FutureTask<>(reader);
        socket.fillInterested(Callback.from(type, task, failure -> task.cancel(false)));
        return task.get(30, SECONDS);
    }
}
