package dev.rafthttp.testkit;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Tracks the acknowledged writes that a store must retain. Each key is written once. Thread-safe. */
public final class AcknowledgedWrites {
    private final Map<String, String> values = new ConcurrentHashMap<>();

    /** Records a write. Throws if the key was already written. */
    public void add(String key, String value) {
        if (values.put(key, value) != null) {
            throw new IllegalArgumentException("key " + key + " was written twice");
        }
    }

    public int size() {
        return values.size();
    }

    /** Returns the keys that are missing from {@code stored} or have a different value, in sorted order. */
    public List<String> missingFrom(Map<String, String> stored) {
        return values.entrySet().stream()
                .filter(write -> !write.getValue().equals(stored.get(write.getKey())))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }
}
