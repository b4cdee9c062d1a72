package dev.rafthttp.bench.load;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Asks a sidecar for what its page asks for, as often as some open pages together: the status once per second, the history
 * every five seconds, and the events. The events are read all the time. The rest can be switched on and off.
 */
public final class PageReaders implements AutoCloseable {
    private static final long STATUS_MICROS = TimeUnit.SECONDS.toMicros(1);
    private static final long HISTORY_MICROS = TimeUnit.SECONDS.toMicros(5);

    private final HttpClient http = HttpClient.newHttpClient();
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    private final List<InputStream> events = new ArrayList<>();
    private final List<Future<?>> questions = new ArrayList<>();
    private volatile boolean isOpen;

    /** @param url of the sidecar's API */
    public PageReaders(URI url, int pages) {
        for (int i = 0; i < pages; i++) {
            events.add(ask(url.resolve("/v1/events"), BodyHandlers.ofInputStream()));
        }
        repeat(() -> url.resolve("/v1/status"), STATUS_MICROS / pages);
        // A page has the older samples already.
        repeat(
                () -> url.resolve("/v1/history?after=" + Instant.now().minusMillis(HISTORY_MICROS / 1000)),
                HISTORY_MICROS / pages);
    }

    private void repeat(Supplier<URI> url, long periodMicros) {
        Runnable question = () -> {
            if (isOpen) {
                ask(url.get(), BodyHandlers.discarding());
            }
        };
        questions.add(clock.scheduleAtFixedRate(question, periodMicros, periodMicros, TimeUnit.MICROSECONDS));
    }

    private <T> T ask(URI url, HttpResponse.BodyHandler<T> handler) {
        try {
            return http.send(HttpRequest.newBuilder(url).build(), handler).body();
        } catch (IOException e) {
            throw new IllegalStateException(url + " cannot be read", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while " + url + " was read", e);
        }
    }

    /**
     * Whether the pages are open from now on.
     *
     * @throws IllegalStateException if the sidecar did not answer one of them
     */
    public void setOpen(boolean open) {
        if (questions.stream().anyMatch(Future::isDone)) {
            throw new IllegalStateException("the sidecar has not answered: " + questions);
        }
        isOpen = open;
    }

    @Override
    public void close() {
        clock.shutdownNow();
        for (InputStream each : events) {
            try {
                each.close();
            } catch (IOException e) {
                throw new IllegalStateException("a reader of events does not close", e);
            }
        }
    }
}
