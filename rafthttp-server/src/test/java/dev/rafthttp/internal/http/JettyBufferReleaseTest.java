package dev.rafthttp.internal.http;

import static org.junit.jupiter.api.Assertions.assertNotSame;

import dev.rafthttp.testkit.RawConnection;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.junit.jupiter.api.Test;

/**
 * Reproduces the Jetty bug that {@link MalformedRequestGuard} works around, and times out once it is fixed. The
 * standalone copy in {@code tests/findings} is for sending upstream.
 *
 * <p>After a parse error, {@code HttpConnection} submits the error response to the pool from within {@code onFillable}.
 * When the response completes, {@code onFillable} runs again, even if the first call has not returned. The second call
 * releases the request buffer that the first is still using, so another connection can acquire it.
 */
class JettyBufferReleaseTest {
    private static final int INPUT_BUFFER_BYTES = 12_345;

    private final CompletableFuture<Thread> parser = new CompletableFuture<>();
    private final CompletableFuture<Thread> releaser = new CompletableFuture<>();

    /** Suspends the parsing thread after it has submitted the error response, as the operating system might. */
    private final class PreemptingPool extends QueuedThreadPool {
        @Override
        public boolean tryExecute(Runnable task) {
            execute(task);
            parser.complete(Thread.currentThread());
            releaser.join();
            return true;
        }
    }

    /** Records the thread that releases the request buffer. */
    private final class RecordingBuffers extends ByteBufferPool.NonPooling {
        @Override
        public RetainableByteBuffer.Mutable acquire(int size, boolean direct) {
            return new RetainableByteBuffer.Wrapper(super.acquire(size, direct)) {
                @Override
                public boolean release() {
                    if (size == INPUT_BUFFER_BYTES) {
                        releaser.complete(Thread.currentThread());
                    }
                    return super.release();
                }
            };
        }
    }

    @Test
    void shouldReleaseRequestBufferWhileParserStillUsesIt() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        HttpConfiguration http = new HttpConfiguration();
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        Server server = new Server(new PreemptingPool());
        ServerConnector connector = new ServerConnector(
                server, new QueuedThreadPool(), null, new RecordingBuffers(), 1, 1, new HttpConnectionFactory(http));
        connector.setHost(loopback.getHostAddress());
        server.addConnector(connector);
        server.start();
        try (RawConnection client = RawConnection.to(server.getURI())) {
            client.send("GET / HTTP/1.1\r\nContent-Length: none\r\n\r\n");

            assertNotSame(parser.get(30, TimeUnit.SECONDS), releaser.get(30, TimeUnit.SECONDS));
        } finally {
            releaser.complete(Thread.currentThread());
            server.stop();
        }
    }
}
