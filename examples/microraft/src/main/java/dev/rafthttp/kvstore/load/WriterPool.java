package dev.rafthttp.kvstore.load;

import com.google.protobuf.ByteString;
import dev.rafthttp.kvstore.kv.KvStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/** A set of concurrent writers. Not thread-safe. */
public final class WriterPool {
    private final List<Writer> writers = new ArrayList<>();

    /** @param leader supplies the current leader, if known */
    public WriterPool(
            int count,
            Supplier<Optional<KvStore>> leader,
            WriteStats stats,
            ScheduledExecutorService timer,
            long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int number = 0; number < count; number++) {
            writers.add(new Writer(number, leader, stats, timer, random.split()));
        }
    }

    public void start() {
        writers.forEach(Writer::start);
    }

    public void stop() {
        writers.forEach(Writer::stop);
    }

    /** Returns whether every writer has finished, successfully or not. */
    public boolean isDone() {
        return writers.stream().allMatch(writer -> writer.done().isDone());
    }

    /** Returns a description of each writer that failed or has not finished. */
    public List<String> failures() {
        List<String> failures = new ArrayList<>();
        for (Writer writer : writers) {
            CompletableFuture<Void> done = writer.done();
            if (!done.isDone()) {
                failures.add("a write was never acknowledged");
            } else if (done.isCompletedExceptionally()) {
                done.exceptionally(failure -> {
                    failures.add("a writer failed: " + failure);
                    return null;
                });
            }
        }
        return failures;
    }

    /** Returns the acknowledged writes that are missing from the map. Requires {@link #isDone} to be true. */
    public List<String> missingFrom(Map<String, ByteString> entries) {
        return writers.stream()
                .flatMap(writer -> writer.missingFrom(entries).stream())
                .toList();
    }
}
