package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.RawConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;

class PagedResponseTest {
    private static final int TIMEOUT_SECONDS = 20;

    private final URI url = FreeUrls.next();
    private final BlockingQueue<Runnable> turns = new LinkedBlockingQueue<>();
    private final CompletableFuture<PagedResponse> opened = new CompletableFuture<>();
    private final AtomicBoolean isTurn = new AtomicBoolean(true);
    private final AtomicInteger outOfTurn = new AtomicInteger();

    private final class Paging extends Handler.Abstract implements PagedResponse.Pages {
        private final Duration keepAliveInterval;

        Paging(Duration keepAliveInterval) {
            this.keepAliveInterval = keepAliveInterval;
        }

        @Override
        public byte[] next() {
            return nextPage();
        }

        @Override
        public String keepAlive() {
            return "keep-alive\n";
        }

        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            PagedResponse paged = new PagedResponse(request, response, callback, this, turns::add, over -> {});
            paged.open(keepAliveInterval);
            opened.complete(paged);
            return true;
        }
    }

    private byte[] nextPage() {
        if (isTurn.getAndSet(false)) {
            return "page\n".getBytes(StandardCharsets.US_ASCII);
        }
        outOfTurn.incrementAndGet();
        return new byte[0];
    }

    private static void awaitPage(RawConnection client) {
        awaitLine(client, "page");
    }

    private static void awaitLine(RawConnection client, String line) {
        while (!client.line().equals(line)) {
            // Skip the headers and chunk sizes.
        }
    }

    /** If one signal fetched several pages, a reader with continuous traffic could monopolize the page executor. */
    @Test
    void shouldFetchOnePagePerSignal() throws Exception {
        ApiServer server = new ApiServer(url, new Paging(Duration.ofHours(1)), Duration.ofMillis(100));
        server.start();
        try (RawConnection client = RawConnection.to(url)) {
            client.send("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");

            awaitPage(client);

            opened.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).signal();
            Runnable turn =
                    Objects.requireNonNull(turns.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS), "no page was scheduled");
            isTurn.set(true);
            turn.run();
            awaitPage(client);

            assertThat(outOfTurn).hasValue(0);
        } finally {
            server.close();
        }
    }

    @Test
    void shouldRepeatKeepAliveWhileIdle() throws Exception {
        ApiServer server = new ApiServer(url, new Paging(Duration.ofMillis(10)), Duration.ofMillis(100));
        server.start();
        try (RawConnection client = RawConnection.to(url)) {
            client.send("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
            awaitPage(client);

            for (int i = 0; i < 3; i++) {
                Objects.requireNonNull(turns.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS), "no page was scheduled")
                        .run();
                awaitLine(client, "keep-alive");
            }
        } finally {
            server.close();
        }
    }
}
