package dev.rafthttp.internal.simulation;

import dev.rafthttp.internal.util.Scheduler;
import dev.rafthttp.internal.util.Scheduler.Cancellable;
import java.time.Instant;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The time, the chance and the steps of one simulation. Each step is one task, such as a thread would run. */
final class World {

    static final long MICROS = 1_000;
    static final long MILLIS = 1_000_000;
    static final long SECONDS = 1_000_000_000;

    /** Just before the overflow, so that whoever compares times, and not their differences, fails. */
    private static final long FIRST_NANO_TIME = Long.MAX_VALUE - SECONDS;

    final SplittableRandom random;
    private final PriorityQueue<Step> steps = new PriorityQueue<>();
    private long now;
    private long scheduled;
    private long fingerprint;
    private @Nullable String violation;

    private final class Step implements Comparable<Step>, Cancellable {
        private final @Nullable Host host;
        private final Runnable task;
        private long due;
        private long number = scheduled++;
        private boolean cancelled;

        Step(@Nullable Host host, long due, Runnable task) {
            this.host = host;
            this.due = due;
            this.task = task;
        }

        @Override
        public int compareTo(Step other) {
            return due == other.due ? Long.compare(number, other.number) : Long.compare(due, other.due);
        }

        @Override
        public void cancel() {
            cancelled = true;
        }
    }

    /** The threads of one process, which may all be suspended. */
    final class Host implements Scheduler, Executor {
        private long suspendedUntil;

        void suspend(long nanos) {
            suspendedUntil = Math.max(suspendedUntil, now + nanos);
        }

        boolean isSuspended() {
            return suspendedUntil > now;
        }

        @Override
        public long nanoTime() {
            return FIRST_NANO_TIME + now;
        }

        @Override
        public Instant now() {
            return Instant.EPOCH.plusNanos(now);
        }

        /** A thread takes a while to wake up, and now and then waits for a processor. */
        @Override
        public void execute(Runnable task) {
            schedule(task, random.nextLong(chance(20) ? 3 * MILLIS : 100 * MICROS));
        }

        @Override
        public Cancellable schedule(Runnable task, long delayNanos) {
            return add(this, delayNanos, task);
        }

        @Override
        public Cancellable repeat(Runnable task, long delayNanos, long periodNanos) {
            Cancellable[] next = new Cancellable[1];
            next[0] = schedule(
                    new Runnable() {
                        @Override
                        public void run() {
                            next[0] = schedule(this, periodNanos);
                            task.run();
                        }
                    },
                    delayNanos);
            return () -> next[0].cancel();
        }
    }

    World(long seed) {
        random = new SplittableRandom(seed);
    }

    long now() {
        return now;
    }

    /** True once in so many times. */
    boolean chance(int in) {
        return random.nextInt(in) == 0;
    }

    <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void flipBit(byte[] bytes) {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    }

    /** Runs a task that belongs to no process. */
    void after(long nanos, Runnable task) {
        add(null, nanos, task);
    }

    private Step add(@Nullable Host host, long delay, Runnable task) {
        Step step = new Step(host, now + Math.max(0, delay), task);
        steps.add(step);
        return step;
    }

    /** Runs the steps of so much time, each followed by a check. */
    void run(long nanos, Runnable check) {
        long end = now + nanos;
        while (!steps.isEmpty() && steps.element().due <= end) {
            Step step = steps.remove();
            now = step.due;
            if (step.cancelled) {
                continue;
            }
            if (step.host != null && step.host.isSuspended()) {
                step.due = step.host.suspendedUntil;
                step.number = scheduled++;
                steps.add(step);
                continue;
            }
            note(now);
            step.task.run();
            check.run();
            failIfViolated();
        }
        now = end;
    }

    /** Whether any step is still to come. */
    boolean hasSteps() {
        return steps.stream().anyMatch(step -> !step.cancelled);
    }

    /** Keeps the first violation until the end of the step, because the code under test catches what is thrown within it. */
    void require(boolean holds, Supplier<String> otherwise) {
        if (!holds && violation == null) {
            violation = "at " + now / MICROS + " µs: " + otherwise.get();
        }
    }

    void failIfViolated() {
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }

    /** Adds to the fingerprint. */
    void note(long value) {
        fingerprint = fingerprint * 31 + value;
    }

    /** Equal for two runs only if the same happened at the same times. */
    long fingerprint() {
        return fingerprint;
    }
}
