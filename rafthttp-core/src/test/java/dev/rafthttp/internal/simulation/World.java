package dev.rafthttp.internal.simulation;

import dev.rafthttp.internal.concurrent.Scheduler;
import dev.rafthttp.internal.concurrent.Scheduler.Cancellable;
import java.time.Instant;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The clock, random source and event queue of one simulation. Each step runs one task. */
final class World {

    static final long MICROS = 1_000;
    static final long MILLIS = 1_000_000;
    static final long SECONDS = 1_000_000_000;

    /**
     * The initial clock value. The clock overflows after one second, which exposes code that compares timestamps
     * directly instead of subtracting them.
     */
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
        private boolean canceled;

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
            canceled = true;
        }
    }

    /** Simulates the threads of one process. Suspending the host suspends all of its threads. */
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

        /** Runs the task after a random wake-up latency, which is occasionally long. */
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

    /** Returns true with probability {@code 1 / oneIn}. */
    boolean chance(int oneIn) {
        return random.nextInt(oneIn) == 0;
    }

    <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void flipBit(byte[] bytes) {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    }

    /** Schedules a task that belongs to no simulated process and is therefore never suspended. */
    void after(long nanos, Runnable task) {
        add(null, nanos, task);
    }

    private Step add(@Nullable Host host, long delay, Runnable task) {
        Step step = new Step(host, now + Math.max(0, delay), task);
        steps.add(step);
        return step;
    }

    /** Advances the clock by {@code nanos}, running {@code check} after each step. */
    void run(long nanos, Runnable check) {
        long end = now + nanos;
        while (!steps.isEmpty() && steps.element().due <= end) {
            Step step = steps.remove();
            now = step.due;
            if (step.canceled) {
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

    /** Describes each pending step by the class that scheduled it and its due time. */
    List<String> pendingSteps() {
        return steps.stream()
                .filter(step -> !step.canceled)
                .map(step -> step.task.getClass().getNestHost().getSimpleName() + " at " + step.due / MICROS + " µs")
                .toList();
    }

    /**
     * Records a violation if the condition is false. The error is thrown after the step, so that the code under test
     * cannot catch it.
     */
    void require(boolean condition, Supplier<String> message) {
        if (!condition && violation == null) {
            violation = "at " + now / MICROS + " µs: " + message.get();
        }
    }

    void failIfViolated() {
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }

    /** Mixes a value into the fingerprint. */
    void note(long value) {
        fingerprint = fingerprint * 31 + value;
    }

    /** Returns a hash of all events and their times, for checking determinism. */
    long fingerprint() {
        return fingerprint;
    }
}
