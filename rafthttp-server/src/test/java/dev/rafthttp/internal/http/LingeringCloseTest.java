package dev.rafthttp.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rafthttp.internal.jetty.ContentReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.io.content.AsyncContent;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LingeringCloseTest {
    private final Callback.Completable exchange = new Callback.Completable();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Closeable connection = () -> closed.set(true);

    @Test
    void shouldCloseConnectionWithoutCompletingExchangeOnTimeout() {
        LingeringClose rest = new LingeringClose(connection, exchange);

        rest.timeOut();

        assertThat(closed).isTrue();
        assertThat(exchange.isDone())
                .as("exchange completed before the reader stopped")
                .isFalse();

        rest.failed(new IOException("closed"));

        assertThatThrownBy(() -> exchange.get(20, TimeUnit.SECONDS)).hasRootCauseMessage("closed");
        assertThatThrownBy(() -> rest.bytes(ByteBuffer.allocate(1))).isInstanceOf(IOException.class);
    }

    @Test
    void shouldCompleteExchangeOnceWhenFailureFollowsEnd() throws Exception {
        LingeringClose rest = new LingeringClose(connection, exchange);

        rest.end();
        rest.failed(new IOException("reset"));
        rest.timeOut();

        assertThat(exchange.get(20, TimeUnit.SECONDS)).isNull();
        assertThat(closed).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64 << 10})
    void shouldThrottleReadsOfLongBody(int chunkBytes) {
        List<Runnable> afterPause = new ArrayList<>();
        int chunksPerPortion = LingeringClose.BYTES_PER_PAUSE / (ContentReader.CHUNK_BYTES + chunkBytes);
        try (AsyncContent body = new AsyncContent()) {
            new LingeringClose(connection, exchange)
                    .readThrottled(body, Runnable::run, (task, nanos) -> afterPause.add(task));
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
