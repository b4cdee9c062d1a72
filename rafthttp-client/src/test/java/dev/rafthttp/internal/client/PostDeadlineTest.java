package dev.rafthttp.internal.client;

import static dev.rafthttp.internal.client.ScriptedPeer.POST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.fixture.PeerFixture;
import dev.rafthttp.fixture.VirtualScheduler;
import dev.rafthttp.testkit.Timeouts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PostDeadlineTest {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(6);

    private final PeerFixture fixture = new PeerFixture();
    private final VirtualScheduler scheduler = fixture.scheduler;
    private final List<Result> results = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> lostWrite = new CompletableFuture<>();
    private final ScriptedPeer peer;
    private volatile boolean losesWrites;

    private final HttpClient http = new HttpClient(new HttpClientTransportOverHTTP(new ClientConnector() {
        @Override
        protected SelectorManager newSelectorManager() {
            return new ClientSelectorManager(getExecutor(), getScheduler(), 1) {
                @Override
                protected EndPoint newEndPoint(SelectableChannel channel, ManagedSelector selector, SelectionKey key) {
                    return new LosingEndPoint((SocketChannel) channel, selector, key);
                }
            };
        }
    }));

    private volatile long maxIdleNanos = Long.MAX_VALUE;

    /** Can close without notifying its request, which has the effect of Jetty's race after a TLS handshake. */
    private final class LosingEndPoint extends SocketChannelEndPoint {
        LosingEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
            super(channel, selector, key, http.getScheduler());
        }

        @Override
        public void write(Callback callback, ByteBuffer... buffers) {
            if (losesWrites) {
                close();
                lostWrite.complete(null);
            } else {
                super.write(callback, buffers);
            }
        }

        /** Hides the close from Jetty's reader, which would otherwise fail the request in a race with the deadline. */
        @Override
        public int fill(ByteBuffer buffer) throws IOException {
            return losesWrites ? 0 : super.fill(buffer);
        }

        @Override
        protected void needsFillInterest() {
            if (!losesWrites) {
                super.needsFillInterest();
            }
        }

        @Override
        public void onClose(Throwable cause) {
            if (!losesWrites) {
                super.onClose(cause);
            }
        }
    }

    PostDeadlineTest() throws IOException {
        peer = ScriptedPeer.listening();
    }

    @AfterEach
    void stop() throws Exception {
        http.stop();
        peer.close();
    }

    @Test
    void shouldFailWhenConnectNeverEnds() throws Exception {
        http.setSocketAddressResolver((host, port, context, promise) -> {});
        post(Timeouts.LONG);

        scheduler.advance(CONNECT_TIMEOUT.minusMillis(1));
        assertThat(results).isEmpty();
        scheduler.advance(Duration.ofMillis(1));

        assertFailedOnce("no connection for 6000 ms");
    }

    @Test
    void shouldFailWhenWriteNeverCompletes() throws Exception {
        losesWrites = true;
        post(Duration.ofMillis(50));
        await().until(lostWrite::isDone);

        await().until(() -> {
            scheduler.advance(Duration.ofMillis(50));
            return !results.isEmpty();
        });

        assertFailedOnce("no progress for 50 ms");
    }

    @Test
    void shouldNotCountWaitForRateLimitAsSilence() throws Exception {
        losesWrites = true;
        maxIdleNanos = -1;
        post(Duration.ofMillis(1));
        await().until(lostWrite::isDone);

        await().during(Duration.ofMillis(200)).until(() -> {
            scheduler.advance(Duration.ofMillis(50));
            return results.isEmpty();
        });
        maxIdleNanos = Long.MAX_VALUE;
        scheduler.advance(Duration.ofMillis(50));

        assertFailedOnce("no progress for 1 ms");
    }

    /** The socket's clock is real, so it has been active recently whenever the virtual timer fires. */
    @Test
    void shouldOutlastTimeoutsWhileConnectionIsActive() throws Exception {
        Semaphore mayRespond = new Semaphore(0);
        peer.on(POST, (headers, in, out) -> {
            mayRespond.acquireUninterruptibly();
            out.write(ReceivedHeaders.ascii("HTTP/1.1 204 No Content\r\n\r\n"));
        });
        post(Duration.ofHours(1));
        await().until(mayRespond::hasQueuedThreads);

        scheduler.advance(Duration.ofHours(10));
        mayRespond.release();

        await().untilAsserted(() -> assertThat(results).singleElement().matches(Result::isSucceeded));
        assertThat(scheduler.pending()).isZero();
    }

    private void post(Duration silence) throws Exception {
        http.start();
        AbortableRequest post = new AbortableRequest(http.POST(peer.url().resolve("/raft")));
        PostDeadline.start(
                fixture.environment(config -> config.dialTimeout(Duration.ofSeconds(1))),
                post,
                silence.toNanos(),
                () -> false,
                () -> maxIdleNanos);
        post.send(results::add);
    }

    private void assertFailedOnce(String message) throws Exception {
        http.stop();
        assertThat(results)
                .extracting(result -> result.getFailure().getMessage())
                .containsExactly(message);
        assertThat(scheduler.pending()).isZero();
    }
}
