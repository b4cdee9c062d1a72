package dev.rafthttp.internal.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;

/** Shares equal values, so that transports that load the same large files keep one copy in memory. Thread-safe. */
final class Interner<T> {
    @GuardedBy("this") private final Map<T, WeakReference<T>> values = new WeakHashMap<>();

    synchronized T intern(T value) {
        T shared = values.computeIfAbsent(value, WeakReference::new).get();
        return shared == null ? value : shared;
    }
}
