package dev.rafthttp.sidecar.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.admin.http.ApiServer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.fixture.Parts;
import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.LogLines;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests posting to a node that misbehaves. */
class CallbackPosterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final long POST_TIMEOUT_MILLIS = 300;

    private final NodeAttachment attachment = Parts.attachment();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger posts = new AtomicInteger();
    private volatile boolean closed;

    @AfterEach
    void stop() {
        closed = true;
        threads.shutdownNow();
    }

    /** Responds to every post with the headers, then writes single bytes often enough to avoid the idle timeout. */
    private URI tricklingServer(String headers) throws IOException {
        ServerSocket node = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        threads.execute(() -> {
            while (!closed) {
                try {
                    Socket connection = node.accept();
                    threads.execute(() -> trickle(connection, headers));
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            }
        });
        return URI.create("http://127.0.0.1:" + node.getLocalPort() + "/take");
    }

    private void trickle(Socket connection, String headers) {
        try (connection) {
            InputStream in = connection.getInputStream();
            if (in.read() < 0) {
                return;
            }
            posts.incrementAndGet();
            connection.getOutputStream().write(headers.getBytes(StandardCharsets.US_ASCII));
            await().forever().pollInterval(Duration.ofMillis(10)).until(() -> {
                connection.getOutputStream().write('x');
                return closed;
            });
        } catch (IOException aborted) {
            // Expected: the poster aborts the exchange.
        } catch (RuntimeException aborted) {
            assertThat(aborted).hasRootCauseInstanceOf(IOException.class);
        }
    }

    private static Message message(long index) {
        return Message.newBuilder()
                .setType(MessageType.MsgAppResp)
                .setIndex(index)
                .build();
    }

    @Test
    void shouldProbeAgainWhenResponseNeverCompletes() throws Exception {
        URI url = tricklingServer("HTTP/1.1 500 Never\r\nContent-Length: 1000000\r\n\r\n");
        try (CallbackPoster poster =
                new CallbackPoster(url, Optional.empty(), Optional.empty(), attachment, POST_TIMEOUT_MILLIS)) {
            poster.start();

            await().atMost(TIMEOUT).until(() -> posts.get() >= 2);
            assertThat(attachment.isAttached()).isFalse();
        }
    }

    @Test
    void shouldOmitUrlQueryFromLogWhenNodeIsDown() {
        URI node = FreeUrls.next().resolve("/take");
        try (LogLines log = LogLines.of(CallbackPoster.class);
                CallbackPoster poster = new CallbackPoster(
                        URI.create(node + "?token=secret"), Optional.empty(), Optional.empty(), attachment)) {
            poster.start();

            await().atMost(TIMEOUT).until(() -> !log.warnings().isEmpty());
            assertThat(log.warnings().get(0))
                    .startsWith("failed to send POST request to the node at " + node
                            + ": ConnectException: Connection refused;");
            assertThat(poster.attachCondition()).doesNotContain("secret");
        }
    }

    @Test
    void shouldCountMessageAsDeliveredWhenSuccessResponseNeverEnds() throws Exception {
        URI url = tricklingServer("HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n");
        try (CallbackPoster poster =
                new CallbackPoster(url, Optional.empty(), Optional.empty(), attachment, 3 * POST_TIMEOUT_MILLIS)) {
            poster.start();

            await().atMost(TIMEOUT).until(attachment::isAttached);
            attachment.put(new Envelope(new MemberId(1), 0, message(1)));

            await().atMost(TIMEOUT).until(() -> posts.get() >= 3);
            assertThat(attachment.status()).isEqualTo(new NodeAttachment.Status(0, 0, 1, 0, 0, 0));
            assertThat(attachment.isAttached()).isTrue();
        }
    }

    @Test
    void shouldNotStoreCookies() throws Exception {
        URI url = FreeUrls.next();
        Queue<Boolean> hasCookie = new ConcurrentLinkedQueue<>();
        Handler handler = new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                hasCookie.add(request.getHeaders().contains("Cookie"));
                response.getHeaders().add("Set-Cookie", "name=value");
                Content.Source.consumeAll(request, callback);
                return true;
            }
        };
        try (ApiServer node = new ApiServer(url, handler, Duration.ofMillis(100));
                CallbackPoster poster =
                        new CallbackPoster(url.resolve("/take"), Optional.empty(), Optional.empty(), attachment)) {
            node.start();
            poster.start();

            await().atMost(TIMEOUT).until(attachment::isAttached);
            attachment.put(new Envelope(new MemberId(1), 0, message(1)));

            await().atMost(TIMEOUT).until(() -> hasCookie.size() >= 2);
            assertThat(hasCookie).containsOnly(false);
        }
    }
}
