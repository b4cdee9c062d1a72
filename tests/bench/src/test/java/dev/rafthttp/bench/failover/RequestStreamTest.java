package dev.rafthttp.bench.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rafthttp.bench.failover.RequestStream.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RequestStreamTest {
    @Test
    void shouldEndPauseAtLaterSuccessWhenRequestTimesOut() {
        List<Request> requests = List.of(new Request(0, 0, 2_000, false), new Request(0, 10, 15, true));

        assertThat(RequestStream.summarize(requests, 2_000)).isEqualTo(new Disruption(Duration.ofNanos(15), 1));
    }

    @Test
    void shouldNotEndPauseWhenAnotherGroupSucceeds() {
        List<Request> requests = List.of(new Request(0, 0, 90, true), new Request(1, 10, 15, true));

        assertThat(RequestStream.summarize(requests, 100)).isEqualTo(new Disruption(Duration.ofNanos(90), 0));
    }

    @Test
    void shouldExtendPauseToEndWhenNoSuccessFollows() {
        List<Request> requests = List.of(new Request(0, 0, 5, true), new Request(0, 10, 15, false));

        assertThat(RequestStream.summarize(requests, 100)).isEqualTo(new Disruption(Duration.ofNanos(90), 1));
    }

    @Test
    void shouldCountOnlyFailuresAfterWarmUp() {
        AtomicInteger failures = new AtomicInteger(2);
        try (RequestStream requests =
                new RequestStream(1, group -> CompletableFuture.completedFuture(failures.getAndDecrement() <= 0))) {
            await().atMost(Cluster.TIMEOUT).until(() -> failures.get() <= 0);
            requests.endWarmUp();
            failures.set(3);
            await().atMost(Cluster.TIMEOUT).until(() -> failures.get() <= 0);

            assertThat(requests.finish().failed()).isEqualTo(3);
        }
    }

    @Test
    void shouldFailWhenClientThrows() throws InterruptedException {
        CountDownLatch sent = new CountDownLatch(1);
        try (RequestStream requests = new RequestStream(1, group -> {
            sent.countDown();
            throw new IllegalStateException("broken client");
        })) {
            sent.await();

            assertThatThrownBy(requests::finish).hasRootCauseMessage("broken client");
        }
    }
}
