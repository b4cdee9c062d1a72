package dev.rafthttp.internal.memory;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * Recycles byte arrays of one size across all streams, so that an idle stream holds none. An array that is not returned
 * is garbage collected, which is the only safe choice after a failed write. Thread-safe.
 *
 * @param <T> the array, or an object that wraps it
 */
public final class ArrayPool<T> {
    private final int maxIdle;
    private final Supplier<T> factory;

    /** Used as a stack, because the most recently used array is the most likely to be in the CPU cache. */
    private final Deque<T> idle = new ArrayDeque<>();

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
