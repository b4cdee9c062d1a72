package dev.rafthttp.bench.writes;

import dev.rafthttp.bench.link.DelayedPorts;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/** Starts writes at random times. A latency counts from when the write was due, so a late start hides nothing. */
final class FixedRate {
    private FixedRate() {}

    /** @param write starts the write with the given number */
    static TimedWrites run(LongFunction<CompletableFuture<?>> write, int perSecond, int seconds) {
        Histogram latencies = new SynchronizedHistogram(TimedWrites.DIGITS);
        SplittableRandom random = new SplittableRandom(1);
        List<CompletableFuture<?>> writes = new ArrayList<>();
        long start = System.nanoTime();
        long next = start;
        for (long number = 0; number < (long) perSecond * seconds; number++) {
            next += (long) (random.nextExponential() * TimeUnit.SECONDS.toNanos(1) / perSecond);
            long due = next;
            DelayedPorts.parkUntil(due);
            writes.add(write.apply(number).thenRun(() -> latencies.recordValue(System.nanoTime() - due)));
        }
        long failed = writes.stream()
                .filter(each -> each.handle((done, failure) -> failure != null).join())
                .count();
        return new TimedWrites(latencies, failed, System.nanoTime() - start);
    }
}
