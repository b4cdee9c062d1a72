package dev.rafthttp.internal.jetty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rafthttp.internal.concurrent.ContextLoader;
import dev.rafthttp.testkit.ManualExecutor;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the hand-off between the selector thread and the executor, and backpressure from the sink. */
@Timeout(60)
class ContentReaderTest {
    private final ManualExecutor pool = new ManualExecutor();
    private final ScriptedSource source = new ScriptedSource();
    private final RecordingSink sink = new RecordingSink();
    private final ContentReader reader = new ContentReader(source, pool, sink);

    /** A content source controlled by the test. */
    private static final class ScriptedSource implements Content.Source {
        private final Queue<Content.Chunk> arrived = new ArrayDeque<>();
        private final AtomicInteger held = new AtomicInteger();
        private @Nullable Runnable demand;
        private boolean callsBackImmediately;

        /** Adds a chunk without invoking the demand callback. */
        void add(int bytes, boolean last) {
            held.incrementAndGet();
            arrived.add(Content.Chunk.from(ByteBuffer.allocate(bytes), last, held::decrementAndGet));
        }

        /** Invokes the demand callback, as the selector would. */
        void arrive() {
            Runnable demanded = demand;
            demand = null;
            assertThat(demanded).isNotNull();
            demanded.run();
        }

        @Override
        public Content.@Nullable Chunk read() {
            return arrived.poll();
        }

        @Override
        public void demand(Runnable callback) {
            assertThat(demand).isNull();
            demand = callback;
            if (callsBackImmediately && !arrived.isEmpty()) {
                arrive();
            }
        }

        @Override
        public void fail(Throwable failure) {
            throw new AssertionError("only the sink may fail the source", failure);
        }
    }

    private static final class RecordingSink implements ContentReader.Sink {
        private final List<Integer> pieces = new ArrayList<>();
        private final List<Throwable> failures = new ArrayList<>();
        private int ends;

        private volatile boolean isFull;
        private Runnable onBytes = () -> {};

        @Override
        public boolean bytes(ByteBuffer bytes) {
            onBytes.run();
            if (isFull) {
                return false;
            }
            pieces.add(bytes.remaining());
            bytes.position(bytes.limit());
            return true;
        }

        @Override
        public void end() {
            ends++;
        }

        @Override
        public void failed(Throwable cause) {
            failures.add(cause);
        }
    }

    @Test
    void shouldReadAvailableChunksOnSelectorThread() {
        reader.start();
        source.add(10, false);
        source.add(20, false);
        assertThat(Invocable.getInvocationType(source.demand)).isEqualTo(Invocable.InvocationType.NON_BLOCKING);

        source.arrive();

        assertThat(sink.pieces).containsExactly(10, 20);
        assertThat(pool.pending()).isZero();
        assertThat(source.demand).isNotNull();
        assertThat(source.held).hasValue(0);
    }

    @Test
    void shouldContinueOnExecutorWhenTurnLimitIsReached() {
        reader.start();
        for (int i = 0; i < 10; i++) {
            source.add(ContentReader.TURN_BYTES / 2, false);
        }

        source.arrive();
        assertThat(sink.pieces).hasSize(2);
        assertThat(source.demand).isNull();
        pool.runNext();

        assertThat(sink.pieces).hasSize(10);
        assertThat(pool.pending()).isZero();
        assertThat(source.demand).isNotNull();
    }

    @Test
    void shouldWaitForDemandCallbackWhenResponseIsResumed() {
        ContentReader response = ContentReader.ofResponse(source, pool, sink);
        sink.isFull = true;
        response.start();
        source.add(10, false);
        source.add(20, false);
        source.arrive();

        sink.isFull = false;
        response.resume();
        pool.runAll();
        assertThat(sink.pieces).containsExactly(10);

        source.arrive();
        assertThat(sink.pieces).containsExactly(10, 20);
    }

    @Test
    void shouldNotRedispatchWhenCallbackRunsOnExecutor() {
        source.callsBackImmediately = true;
        for (int i = 0; i < 10; i++) {
            source.add(ContentReader.TURN_BYTES / 2, false);
        }
        ContentReader.ofResponse(source, pool, sink).start();
        assertThat(sink.pieces).hasSize(2);

        pool.runNext();

        assertThat(sink.pieces).hasSize(10);
        assertThat(pool.pending()).isZero();
    }

    @Test
    void shouldContinueOnExecutorAfterManyTinyChunks() {
        reader.start();
        for (int i = 0; i < 1_000; i++) {
            source.add(1, false);
        }

        source.arrive();
        assertThat(sink.pieces).hasSizeBetween(100, 999);
        pool.runNext();

        assertThat(sink.pieces).hasSize(1_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldContinueOnExecutorWhenSinkYields(boolean isResponse) {
        ContentReader yielding = isResponse ? ContentReader.ofResponse(source, pool, sink) : reader;
        yielding.start();
        sink.isFull = true;
        sink.onBytes = yielding::resume;
        source.add(1, false);

        source.arrive();
        sink.isFull = false;
        sink.onBytes = () -> {};
        pool.runNext();

        assertThat(sink.pieces).containsExactly(1);
        assertThat(source.held).hasValue(0);
        assertThat(source.demand).isNotNull();
    }

    @Test
    void shouldSignalEndOnceAfterLastChunk() {
        reader.start();
        source.add(10, true);

        source.arrive();

        assertThat(sink.ends).isEqualTo(1);
        assertThat(source.demand).isNull();
        assertThat(source.held).hasValue(0);
    }

    @Test
    void shouldPauseAndRetryChunkWhenSinkIsFull() {
        sink.isFull = true;
        reader.start();
        source.add(10, false);
        source.add(20, true);
        source.arrive();
        assertThat(source.demand).isNull();
        assertThat(source.arrived).hasSize(1);

        reader.resume();
        pool.runAll();
        assertThat(sink.pieces).isEmpty();
        sink.isFull = false;
        reader.resume();
        pool.runAll();

        assertThat(sink.pieces).containsExactly(10, 20);
        assertThat(sink.ends).isEqualTo(1);
        assertThat(source.held).hasValue(0);
    }

    @Test
    void shouldIgnoreResumeWhenNotPaused() {
        reader.start();
        reader.resume();
        reader.resume();
        assertThat(pool.pending()).isZero();
        source.add(10, false);

        source.arrive();

        assertThat(sink.pieces).containsExactly(10);
    }

    @Test
    void shouldReleaseChunkAndFailOnceWhenSinkThrows() {
        IllegalStateException broken = new IllegalStateException("broken");
        sink.onBytes = () -> {
            throw broken;
        };
        reader.start();
        source.add(10, false);

        source.arrive();

        assertThat(sink.failures).containsExactly(broken);
        assertThat(source.held).hasValue(0);
        assertThat(source.demand).isNull();
    }

    @Test
    void shouldNotifySinkWhenSourceFails() {
        IOException lost = new EOFException("lost");
        reader.start();
        source.add(10, false);
        source.arrived.add(Content.Chunk.from(lost, true));

        source.arrive();

        assertThat(sink.pieces).containsExactly(10);
        assertThat(sink.failures).containsExactly(lost);
    }

    @Test
    void shouldKeepCallersContextLoaderWhenSourceCallsBackWithAnother() {
        List<ContextLoader> seen = new ArrayList<>();
        ContentReader.Sink recording = new ContentReader.Sink() {
            @Override
            public boolean bytes(ByteBuffer bytes) {
                return seen.add(ContextLoader.current());
            }

            @Override
            public void end() {}

            @Override
            public void failed(Throwable cause) {}
        };
        new ContentReader(source, pool, recording).start();
        source.add(1, true);

        new ContextLoader(null).wrap(source::arrive).run();

        assertThat(seen).containsExactly(ContextLoader.current());
    }

    /** The sink declines each chunk once, and another thread immediately resumes the reader. */
    @Test
    void shouldReadAllChunksWhenResumeRacesWithPause() {
        ExecutorService threads = Executors.newFixedThreadPool(2);
        int pieces = 20_000;
        CompletableFuture<Void> done = new CompletableFuture<>();
        ScriptedSource racing = new ScriptedSource();
        for (int i = 0; i < pieces; i++) {
            racing.add(1, i == pieces - 1);
        }
        class PausingSink implements ContentReader.Sink {
            private @Nullable ContentReader read;
            private volatile boolean allowed;
            private int count;

            @Override
            public boolean bytes(ByteBuffer bytes) {
                if (!allowed) {
                    threads.execute(() -> {
                        allowed = true;
                        read.resume();
                    });
                    return false;
                }
                allowed = false;
                count++;
                return true;
            }

            @Override
            public void end() {
                done.complete(null);
            }

            @Override
            public void failed(Throwable cause) {
                done.completeExceptionally(cause);
            }
        }
        PausingSink racingSink = new PausingSink();
        racingSink.read = new ContentReader(racing, threads, racingSink);
        racingSink.read.start();
        try {
            racing.arrive();
            done.join();
        } finally {
            threads.shutdownNow();
        }

        assertThat(racingSink.count).isEqualTo(pieces);
    }
}
