package dev.rafthttp.admin.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private static final Instant START = Instant.parse("2026-12-24T12:00:00Z");

    private final PrometheusRegistry registry = new PrometheusRegistry();
    private final Gauge waiting =
            Gauge.builder().name("waiting").help("-").labelNames("peer").register(registry);
    private final History history = new History(registry::scrape);
    private Instant now = START;

    @AfterEach
    void close() {
        history.close();
    }

    private void sample() {
        history.sample(now);
        now = now.plus(History.INTERVAL);
    }

    private History.Series series(String metric) {
        return history.after(Instant.MIN).series().stream()
                .filter(each -> each.metric().equals(metric))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void shouldNameCountsAsTheTextFormatDoes() {
        Counter.builder().name("sent").help("-").register(registry).inc(7);
        Histogram trips = Histogram.builder()
                .name("trip_seconds")
                .help("-")
                .classicOnly()
                .classicUpperBounds(1)
                .register(registry);
        trips.observe(0.25);
        trips.observe(0.5);

        sample();

        assertThat(series("sent_total").values()).containsExactly(7.0);
        assertThat(series("trip_seconds_count").values()).containsExactly(2.0);
        assertThat(series("trip_seconds_sum").values()).containsExactly(0.75);
    }

    @Test
    void shouldHaveNoValueWhereASeriesDidNotExist() {
        sample();
        waiting.labelValues("b").set(1);
        sample();
        waiting.remove("b");
        sample();

        assertThat(series("waiting").labels().get("peer")).isEqualTo("b");
        assertThat(series("waiting").values()).containsExactly(Double.NaN, 1.0, Double.NaN);
    }

    @Test
    void shouldForgetWhatIsOlderThanTheWindow() {
        waiting.labelValues("a").set(0);
        sample();
        waiting.remove("a");
        int samples = (int) History.WINDOW.dividedBy(History.INTERVAL);
        for (int i = 1; i <= samples; i++) {
            waiting.labelValues("b").set(i);
            sample();
        }

        History.Samples all = history.after(Instant.MIN);

        assertThat(all.times()).hasSize(samples).isSorted().startsWith(START.plus(History.INTERVAL));
        assertThat(all.series()).hasSize(1);
        assertThat(series("waiting").values())
                .hasSize(samples)
                .startsWith(1.0, 2.0)
                .endsWith((double) samples);
    }

    @Test
    void shouldTellOnlyWhatIsNewWhenTheReaderKnowsTheRest() {
        for (int i = 0; i < 4; i++) {
            waiting.labelValues("b").set(i);
            sample();
        }

        History.Samples news = history.after(START.plus(History.INTERVAL));

        assertThat(news.times())
                .containsExactly(
                        START.plus(History.INTERVAL.multipliedBy(2)), START.plus(History.INTERVAL.multipliedBy(3)));
        assertThat(news.series().get(0).values()).containsExactly(2.0, 3.0);
        assertThat(history.after(now)).isEqualTo(new History.Samples(List.of(), List.of()));
    }

    @Test
    void shouldLeaveOutSeriesBeyondTheirNumber() {
        for (int i = 0; i < History.MAX_SERIES + 9; i++) {
            waiting.labelValues("peer-" + i).set(i);
        }

        sample();
        sample();

        assertThat(history.after(Instant.MIN).series()).hasSize(History.MAX_SERIES);
    }

    /** An exception would end the timer's task without a word. */
    @Test
    void shouldGoOnWhenMetricsCannotBeRead() {
        boolean[] hasFailed = {false};
        try (History failing = new History(() -> {
            if (!hasFailed[0]) {
                hasFailed[0] = true;
                throw new IllegalStateException("the first one fails");
            }
            return registry.scrape();
        })) {
            failing.start();

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> !failing.after(Instant.MIN).times().isEmpty());
        }
    }
}
