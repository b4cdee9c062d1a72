package dev.rafthttp.kvstore.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rafthttp.kvstore.kv.KvStore;
import dev.rafthttp.microraft.MemberEndpoint;
import dev.rafthttp.testkit.ExpectedErrors;
import dev.rafthttp.testkit.LogLines;
import io.microraft.exception.CannotReplicateException;
import io.microraft.exception.IndeterminateStateException;
import io.microraft.exception.NotLeaderException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WriterTest {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ScriptedStore store = new ScriptedStore();
    private final WriteStats stats = new WriteStats();
    private final Writer writer = new Writer(7, () -> Optional.of(store), stats, timer, new SplittableRandom(1));

    @AfterEach
    void stop() {
        store.thread.shutdownNow();
        timer.shutdownNow();
    }

    @Test
    void shouldReportNoViolationsWhenStoreKeepsAllWrites() {
        run(5 * Writer.KEYS);

        assertThat(writer.missingFrom(store.entries)).isEmpty();
        assertThat(stats.acknowledgedCount()).isEqualTo(store.puts);
        assertThat(stats.violations()).isEmpty();
        assertThat(store.entries).hasSize(Writer.KEYS);
    }

    @Test
    void shouldRetryWhenFailureIsTransient() {
        store.failures.add(new NotLeaderException(MemberEndpoint.of(1), null));
        store.failures.add(new CannotReplicateException(null));
        store.failures.add(new IllegalStateException("not running"));

        run(Writer.KEYS);

        assertThat(stats.retryCount()).isEqualTo(3);
        assertThat(stats.violations()).isEmpty();
        assertThat(writer.missingFrom(store.entries)).isEmpty();
    }

    @Test
    void shouldReportNoViolationWhenUnacknowledgedWriteWasCommitted() {
        store.failuresAfterCommit.add(new IndeterminateStateException());

        run(2 * Writer.KEYS);

        assertThat(stats.retryCount()).isEqualTo(1);
        assertThat(stats.violations()).isEmpty();
    }

    @Test
    void shouldDetectLostWriteWhenKeyIsOverwritten() {
        store.lostPut = 3;

        run(2 * Writer.KEYS);

        assertThat(stats.violations()).singleElement().asString().contains("key writer-7/2", "replaced <absent>");
    }

    @Test
    void shouldReportAcknowledgedWritesMissingFromFinalState() {
        run(Writer.KEYS);
        Map<String, ByteString> entries = new TreeMap<>(store.entries);
        entries.remove("writer-7/5");
        entries.put("writer-7/6", ByteString.copyFromUtf8("older"));

        assertThat(writer.missingFrom(entries))
                .hasSize(2)
                .anySatisfy(missing -> assertThat(missing).contains("writer-7/5", "<absent>"))
                .anySatisfy(missing -> assertThat(missing).contains("writer-7/6", "older"));
    }

    @Test
    @ExpectedErrors("ClassCastException: a bug")
    void shouldLogAndStopWhenFailureIsPermanent() {
        store.failures.add(new ClassCastException("a bug"));
        try (LogLines log = LogLines.of(Writer.class)) {
            writer.start();

            await().until(() -> writer.done().isCompletedExceptionally());
            assertThat(log.texts()).containsExactly("writer 7 failed");
        }
        assertThat(stats.acknowledgedCount()).isZero();
    }

    /** Runs the writer until at least {@code writes} writes are acknowledged, then stops it. */
    private void run(int writes) {
        writer.start();
        await().until(() -> stats.acknowledgedCount() >= writes);
        writer.stop();
        writer.done().join();
    }

    /** An in-memory store that runs on its own thread. It can be scripted to fail or lose writes. */
    private static final class ScriptedStore implements KvStore {
        private final ExecutorService thread = Executors.newSingleThreadExecutor();
        /** Exceptions that subsequent puts throw before applying the write. */
        private final Queue<RuntimeException> failures = new ArrayDeque<>();
        /** Exceptions that subsequent puts throw after applying the write. */
        private final Queue<RuntimeException> failuresAfterCommit = new ArrayDeque<>();

        private final Map<String, ByteString> entries = new TreeMap<>();
        /** The 1-based number of the put that is acknowledged but not applied, or 0 for none. */
        private int lostPut;

        private int puts;

        @Override
        public CompletableFuture<Optional<ByteString>> put(String key, ByteString value) {
            return CompletableFuture.supplyAsync(() -> apply(key, value), thread);
        }

        private Optional<ByteString> apply(String key, ByteString value) {
            if (!failures.isEmpty()) {
                throw failures.remove();
            }
            if (++puts == lostPut) {
                return Optional.ofNullable(entries.get(key));
            }
            Optional<ByteString> replaced = Optional.ofNullable(entries.put(key, value));
            if (!failuresAfterCommit.isEmpty()) {
                throw failuresAfterCommit.remove();
            }
            return replaced;
        }
    }
}
