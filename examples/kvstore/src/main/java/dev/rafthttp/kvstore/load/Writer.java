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
 * One client. It makes one write at a time, and repeats the write at the leader until it is acknowledged. Repeating is
 * safe because a put is idempotent, all values are different, and no other writer uses the same keys.
 *
 * <p>The writer checks the store. The value that a put replaced must be the last acknowledged value of that key, or the
 * put's own value if an earlier attempt succeeded and its response was lost. At the end, every key must have its last
 * acknowledged value.
 *
 * <p>One thread at a time uses the writer's state: the one that completes the last write. {@link #stop} is thread-safe.
 */
final class Writer {
    private static final Logger LOG = LoggerFactory.getLogger(Writer.class);

    /** The number of keys of one writer. Few, so that the map stays small in a long run. */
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

    /** A write from its first attempt to its acknowledgement. */
    private record Write(String key, ByteString value, long startNanos, boolean repeated) {
        Write again() {
            return new Write(key, value, startNanos, true);
        }
    }

    /** @param leader the member that leads now, as far as is known */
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

    /** Begins to write. */
    void start() {
        next();
    }

    /** Makes no further writes. The current one may still succeed. */
    void stop() {
        stopping = true;
    }

    /**
     * Completed after {@link #stop}, when the last write is acknowledged. Completed exceptionally if the writer fails.
     */
    CompletableFuture<Void> done() {
        return done;
    }

    /** The acknowledged writes that are missing in a map. To be called only after {@link #done}. */
    List<String> missingFrom(Map<String, ByteString> entries) {
        List<String> missing = new ArrayList<>();
        for (String key : keys) {
            Optional<ByteString> expected = Optional.ofNullable(acknowledged.get(key));
            Optional<ByteString> actual = Optional.ofNullable(entries.get(key));
            if (!actual.equals(expected)) {
                missing.add("key " + key + " has " + told(actual) + ", acknowledged was " + told(expected));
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
            later(write);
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
                    giveUp(bug);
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
            later(write.again());
        } else {
            giveUp(failure);
        }
    }

    private void giveUp(Throwable failure) {
        LOG.error("writer {} failed", number, failure);
        done.completeExceptionally(failure);
    }

    private void later(Write write) {
        try {
            timer.schedule(
                    () -> attempt(write), random.nextInt(RETRY_MILLIS_MIN, RETRY_MILLIS_MAX), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException over) {
            done.completeExceptionally(over);
        }
    }

    private void check(Write write, Optional<ByteString> replaced) {
        Optional<ByteString> before = Optional.ofNullable(acknowledged.get(write.key));
        boolean kept = replaced.equals(before) || (write.repeated && replaced.equals(Optional.of(write.value)));
        if (!kept) {
            stats.violated("key " + write.key + " had " + told(replaced) + " when " + told(Optional.of(write.value))
                    + " was written, acknowledged was " + told(before));
        }
    }

    /**
     * Whether another attempt may succeed: the member does not lead, its log is full, the outcome is unknown, or the
     * member is closing.
     */
    private static boolean isTransient(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof RaftException
                || cause instanceof RejectedExecutionException
                || cause instanceof IllegalStateException;
    }

    private ByteString newValue() {
        StringBuilder value = new StringBuilder(VALUE_BYTES);
        value.append(number).append('.').append(sequence).append('.');
        while (value.length() < VALUE_BYTES) {
            value.append((char) random.nextInt('a', 'z' + 1));
        }
        return ByteString.copyFromUtf8(value.toString());
    }

    private static String told(Optional<ByteString> value) {
        return value.map(ByteString::toStringUtf8).orElse("nothing");
    }
}
