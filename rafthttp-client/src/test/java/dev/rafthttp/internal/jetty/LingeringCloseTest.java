package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.content.AsyncContent;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.eclipse.jetty.util.thread.Scheduler;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LingeringCloseTest {
    private final Scheduler scheduler = new ScheduledExecutorScheduler("test", true);
    private final Callback.Completable exchange = new Callback.Completable();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Closeable connection = () -> closed.set(true);

    @BeforeEach
    void start() throws Exception {
        scheduler.start();
    }

    @AfterEach
    void stop() throws Exception {
        scheduler.stop();
    }

    private Callback lingering(HttpFields request, HttpFields.Mutable response, AsyncContent body) {
        return LingeringClose.lingering(request, response, body, connection, Runnable::run, scheduler, exchange);
    }

    @Test
    void shouldEndTheExchangeAtTheEndOfTheBodyWhenTheResponseIsWritten() throws Exception {
        HttpFields.Mutable response = HttpFields.build();
        try (AsyncContent body = new AsyncContent()) {
            HttpFields request = HttpFields.build().put(HttpHeader.CONTENT_LENGTH, 8);

            lingering(request, response, body).succeeded();
            body.write(false, ByteBuffer.allocate(4), Callback.NOOP);
            assertThat(exchange.isDone()).isFalse();
            body.write(true, ByteBuffer.allocate(4), Callback.NOOP);

            exchange.get(20, TimeUnit.SECONDS);
            assertThat(response.get(HttpHeader.CONNECTION)).isEqualTo("close");
        }
    }

    @Test
    void shouldKeepTheConnectionWhenThereIsNoBody() {
        HttpFields.Mutable response = HttpFields.build();
        try (AsyncContent body = new AsyncContent()) {
            assertThat(lingering(HttpFields.EMPTY, response, body)).isSameAs(exchange);
            assertThat(response.getFieldNamesCollection()).isEmpty();
        }
    }

    @Test
    void shouldCloseTheConnectionAndLeaveTheEndToTheReaderWhenItGivesUp() {
        LingeringClose rest = LingeringClose.limited(connection, scheduler, exchange);

        rest.giveUp();

        assertThat(closed).isTrue();
        assertThat(exchange.isDone())
                .as("whether it has ended while the reader may be reading")
                .isFalse();

        rest.failed(new IOException("closed"));

        assertThatThrownBy(() -> exchange.get(20, TimeUnit.SECONDS)).hasRootCauseMessage("closed");
        assertThatThrownBy(() -> rest.bytes(ByteBuffer.allocate(1))).isInstanceOf(IOException.class);
    }

    @Test
    void shouldEndTheExchangeOnceWhenTheBodyBreaksAfterItsEnd() throws Exception {
        LingeringClose rest = LingeringClose.limited(connection, scheduler, exchange);

        rest.end();
        rest.failed(new IOException("reset"));
        rest.giveUp();

        assertThat(exchange.get(20, TimeUnit.SECONDS)).isNull();
        assertThat(closed).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64 << 10})
    void shouldPauseAfterAPortionWhenTheSenderGoesOn(int chunkBytes) {
        List<Runnable> afterPause = new ArrayList<>();
        int chunksPerPortion = LingeringClose.PORTION_BYTES / (ContentReader.CHUNK_BYTES + chunkBytes);
        try (AsyncContent body = new AsyncContent()) {
            new LingeringClose(connection, exchange)
                    .readSlowly(body, Runnable::run, (task, nanos) -> afterPause.add(task));
            for (int i = 0; i < chunksPerPortion * 3 / 2; i++) {
                body.write(false, ByteBuffer.allocate(chunkBytes), Callback.NOOP);
            }
        }
        assertThat(exchange.isDone()).isFalse();

        afterPause.remove(0).run();

        assertThat(exchange).isCompleted();
        assertThat(afterPause).isEmpty();
    }
}
