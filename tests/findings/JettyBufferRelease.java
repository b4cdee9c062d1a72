import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * Shows that Jetty releases a request buffer that is still in use. Needs only the jars of jetty-server: java -cp JARS
 * JettyBufferRelease.java. Exits with status 1 if it does, and times out once the bug is fixed.
 *
 * <p>After a parse error, {@code HttpConnection} submits the error response to the pool from within {@code onFillable}.
 * When the response completes, {@code onFillable} runs again, even if the first call has not returned. The second call
 * releases the request buffer that the first is still using, so another connection can acquire it.
 */
class JettyBufferRelease {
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

    public static void main(String[] args) throws Exception {
        System.exit(new JettyBufferRelease().isReleasedByAnotherThread() ? 1 : 0);
    }

    private boolean isReleasedByAnotherThread() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        HttpConfiguration http = new HttpConfiguration();
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        Server server = new Server(new PreemptingPool());
        ServerConnector connector = new ServerConnector(
                server, new QueuedThreadPool(), null, new RecordingBuffers(), 1, 1, new HttpConnectionFactory(http));
        connector.setHost(loopback.getHostAddress());
        server.addConnector(connector);
        server.start();
        try (Socket client = new Socket(loopback, connector.getLocalPort())) {
            String request = "GET / HTTP/1.1\r\nContent-Length: none\r\n\r\n";
            client.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));

            Thread parsing = parser.get(30, TimeUnit.SECONDS);
            Thread releasing = releaser.get(30, TimeUnit.SECONDS);
            System.out.printf(
                    "Jetty %s: %s released the request buffer while %s was still parsing%n",
                    Server.getVersion(), releasing.getName(), parsing.getName());
            return releasing != parsing;
        } finally {
            releaser.complete(Thread.currentThread());
            server.stop();
        }
    }
}
