package dev.rafthttp.internal.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * A pool of fixed-size byte arrays. All streams share the pool, so that idle streams do not hold any arrays. After a
 * failed write, the array may still be in use, so it must be left to the garbage collector instead of being returned to
 * the pool. Thread-safe.
 *
 * @param <T> the array, or an object that wraps it
 */
public final class ArrayPool<T> {
    private final int maxIdle;
    private final Supplier<T> factory;

    /** Used as a stack, because the most recently used array is the most likely to be in the CPU cache. */
    @GuardedBy("this") private final Deque<T> idle = new ArrayDeque<>();

    public ArrayPool(int maxIdle, Supplier<T> factory) {
        this.maxIdle = maxIdle;
        this.factory = factory;
    }

    public T acquire() {
        T recycled;
        synchronized (this) {
            recycled = idle.pollLast();
        }
        return recycled == null ? factory.get() : recycled;
    }

    public synchronized void release(T array) {
        if (idle.size() < maxIdle) {
            idle.addLast(array);
        }
    }
}
