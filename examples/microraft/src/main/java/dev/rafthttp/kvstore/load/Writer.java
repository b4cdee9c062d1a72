package dev.rafthttp.kvstore.load;

import com.google.protobuf.ByteString;
import dev.rafthttp.kvstore.kv.KvStore;
import io.microraft.exception.RaftException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client that issues one write at a time and retries it on the leader until it is acknowledged. Retries are safe
 * because puts are idempotent, values are unique, and writers do not share keys.
 *
 * <p>The writer also verifies the store. The previous value returned by a put must be the key's last acknowledged
 * value. It may also be the value being written, if an earlier attempt succeeded but its response was lost. At the end
 * of the run, every key must hold its last acknowledged value.
 *
 * <p>The state is confined to the thread that completed the previous write. {@link #stop} is thread-safe.
 */
final class Writer {
    private static final Logger LOG = LoggerFactory.getLogger(Writer.class);

    /** The number of keys per writer. Kept low to bound the map size in long runs. */
    static final int KEYS = 64;

    private static final int VALUE_BYTES = 64;
    private static final int RETRY_MILLIS_MIN = 10;
    private static final int RETRY_MILLIS_MAX = 30;

    private final int number;
    private final Supplier<Optional<KvStore>> leader;
    private final WriteStats stats;
    private final ScheduledExecutorService timer;
    private final SplittableRandom random;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final List<String> keys = new ArrayList<>();
    /** The last acknowledged value by key. */
    private final Map<String, ByteString> acknowledged = new HashMap<>();

    private long sequence;
    private volatile boolean stopping;

    /** A pending write, tracked across retries. */
    private record Write(String key, ByteString value, long startNanos, boolean isRetry) {
        Write asRetry() {
            return new Write(key, value, startNanos, true);
        }
    }

    /** @param leader supplies the current leader, if known */
    Writer(
            int number,
            Supplier<Optional<KvStore>> leader,
            WriteStats stats,
            ScheduledExecutorService timer,
            SplittableRandom random) {
        this.number = number;
        this.leader = leader;
        this.stats = stats;
        this.timer = timer;
        this.random = random;
        for (int key = 0; key < KEYS; key++) {
            keys.add("writer-" + number + "/" + key);
        }
    }

    void start() {
        next();
    }

    /** Stops issuing writes. The pending write may still succeed. */
    void stop() {
        stopping = true;
    }

    /**
     * Returns a future that completes when {@link #stop} has been called and the last write has been acknowledged. It
     * completes exceptionally if the writer fails.
     */
    CompletableFuture<Void> done() {
        return done;
    }

    /** Returns the acknowledged writes that are missing from the map. Requires {@link #done} to be complete. */
    List<String> missingFrom(Map<String, ByteString> entries) {
        List<String> missing = new ArrayList<>();
        for (String key : keys) {
            Optional<ByteString> expected = Optional.ofNullable(acknowledged.get(key));
            Optional<ByteString> actual = Optional.ofNullable(entries.get(key));
            if (!actual.equals(expected)) {
                missing.add("lost write for key " + key + ": found " + describe(actual)
                        + ", but the last acknowledged value was " + describe(expected));
            }
        }
        return missing;
    }

    private void next() {
        if (stopping) {
            done.complete(null);
            return;
        }
        String key = keys.get((int) (sequence % KEYS));
        ByteString value = newValue();
        sequence++;
        attempt(new Write(key, value, System.nanoTime(), false));
    }

    private void attempt(Write write) {
        Optional<KvStore> store = leader.get();
        if (store.isEmpty()) {
            scheduleRetry(write);
            return;
        }
        store.get()
                .put(write.key, write.value)
                .handle((replaced, failure) -> {
                    if (failure == null) {
                        acknowledged(write, replaced);
                    } else {
                        failed(write, failure);
                    }
                    return null;
                })
                .exceptionally(bug -> {
                    abort(bug);
                    return null;
                });
    }

    private void acknowledged(Write write, Optional<ByteString> replaced) {
        stats.acknowledged(write.startNanos, System.nanoTime());
        check(write, replaced);
        acknowledged.put(write.key, write.value);
        next();
    }

    private void failed(Write write, Throwable failure) {
        if (isTransient(failure)) {
            stats.retried();
            scheduleRetry(write.asRetry());
        } else {
            abort(failure);
        }
    }

    private void abort(Throwable failure) {
        LOG.error("writer {} failed", number, failure);
        done.completeExceptionally(failure);
    }

    private void scheduleRetry(Write write) {
        try {
            timer.schedule(
                    () -> attempt(write), random.nextInt(RETRY_MILLIS_MIN, RETRY_MILLIS_MAX), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            done.completeExceptionally(e);
        }
    }

    private void check(Write write, Optional<ByteString> replaced) {
        Optional<ByteString> before = Optional.ofNullable(acknowledged.get(write.key));
        boolean consistent = replaced.equals(before) || (write.isRetry && replaced.equals(Optional.of(write.value)));
        if (!consistent) {
            stats.violated("lost write for key " + write.key + ": writing " + describe(Optional.of(write.value))
                    + " replaced " + describe(replaced) + ", but the last acknowledged value was "
                    + describe(before));
        }
    }

    /** Returns whether a retry may succeed, for example after a leader change or when the leader's log was full. */
    private static boolean isTransient(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof RaftException || cause instanceof IllegalStateException;
    }

    private ByteString newValue() {
        StringBuilder value = new StringBuilder(VALUE_BYTES);
        value.append(number).append('.').append(sequence).append('.');
        while (value.length() < VALUE_BYTES) {
            value.append((char) random.nextInt('a', 'z' + 1));
        }
        return ByteString.copyFromUtf8(value.toString());
    }

    private static String describe(Optional<ByteString> value) {
        return value.map(ByteString::toStringUtf8).orElse("<absent>");
    }
}
