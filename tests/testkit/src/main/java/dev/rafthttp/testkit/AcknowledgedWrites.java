package dev.rafthttp.testkit;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The writes that a store has acknowledged, and so must keep. Each key is written once. Thread-safe. */
public final class AcknowledgedWrites {
    private final Map<String, String> values = new ConcurrentHashMap<>();

    /** Records a write. Fails if the key was written before. */
    public void add(String key, String value) {
        if (values.put(key, value) != null) {
            throw new IllegalArgumentException("key " + key + " was written twice");
        }
    }

    public int size() {
        return values.size();
    }

    /** The keys that are missing from a store's contents or have another value there, sorted. */
    public List<String> lostIn(Map<String, String> stored) {
        return values.entrySet().stream()
                .filter(write -> !write.getValue().equals(stored.get(write.getKey())))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }
}
