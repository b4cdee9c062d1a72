package dev.rafthttp.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.testkit.FreeUrls;
import dev.rafthttp.testkit.ManualExecutor;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HealthTest {
    private final ManualExecutor selector = new ManualExecutor();
    private final Map<String, Executor> threads =
            new ConcurrentHashMap<>(Map.<String, Executor>of("selector", selector, "pool", Runnable::run));
    private final Health health = new Health(() -> threads);
    private final URI url = FreeUrls.next();
    private final ApiServer server = new ApiServer(url, Optional.empty(), Optional.empty(), new Handler.Abstract() {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            health.handle(request, response, callback);
            return true;
        }
    });

    @BeforeEach
    void start() {
        server.start();
    }

    @AfterEach
    void close() {
        server.close();
        health.close();
    }

    private HttpResponse<String> afterTicks(int ticks) throws Exception {
        IntStream.range(0, ticks).forEach(any -> health.tick());
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(url.resolve(Health.PATH)).build(), BodyHandlers.ofString());
    }

    @Test
    void shouldReportUnhealthyWhileThreadIsStuck() throws Exception {
        assertThat(afterTicks(Health.STUCK_TICKS).statusCode()).isEqualTo(200);

        HttpResponse<String> stuck = afterTicks(1);
        assertThat(stuck.statusCode()).isEqualTo(503);
        assertThat(stuck.body()).contains("selector").doesNotContain("pool");

        selector.runAll();
        assertThat(afterTicks(1).statusCode()).isEqualTo(200);
    }

    @Test
    void shouldRecoverWhenStuckThreadIsRemoved() throws Exception {
        afterTicks(2 * Health.STUCK_TICKS);
        threads.remove("selector");

        assertThat(afterTicks(1).statusCode()).isEqualTo(200);
    }
}
