package dev.rafthttp.internal.util;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A hash map with {@code long} keys and linear probing, for the message path: it allocates only to grow. Not thread-safe.
 *
 * @param <V> the type of the values
 */
public final class LongMap<V> {
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    // At most half full. The length is a power of two.
    private long[] keys = new long[4];
    private @Nullable Object[] values = new Object[4];
    private int size;

    public int size() {
        return size;
    }

    /** The value of a key; null if there is none. */
    @SuppressWarnings("unchecked") // only put stores values
    public @Nullable V get(long key) {
        return (V) values[find(key)];
    }

    /** Sets or replaces the value of a key. */
    public void put(long key, V value) {
        int at = find(key);
        size += values[at] == null ? 1 : 0;
        keys[at] = key;
        values[at] = value;
        if (2 * size > keys.length) {
            grow();
        }
    }

    /** Removes a key, and returns its value; null if there was none. */
    @SuppressWarnings("unchecked") // only put stores values
    public @Nullable V remove(long key) {
        int gap = find(key);
        V removed = (V) values[gap];
        if (removed == null) {
            return null;
        }
        // Later keys move into the gap, unless that would put them before their home.
        int mask = keys.length - 1;
        for (int at = (gap + 1) & mask; values[at] != null; at = (at + 1) & mask) {
            if (((at - home(keys[at])) & mask) >= ((at - gap) & mask)) {
                keys[gap] = keys[at];
                values[gap] = values[at];
                gap = at;
            }
        }
        values[gap] = null;
        size--;
        return removed;
    }

    /** A copy of the values, in no particular order. */
    @SuppressWarnings("unchecked") // only put stores values
    public List<V> values() {
        List<V> all = new ArrayList<>(size);
        for (Object value : values) {
            if (value != null) {
                all.add((V) value);
            }
        }
        return all;
    }

    /** Where a key is, or would be put. */
    private int find(long key) {
        int at = home(key);
        while (values[at] != null && keys[at] != key) {
            at = (at + 1) & (keys.length - 1);
        }
        return at;
    }

    private int home(long key) {
        return (int) ((key * GOLDEN_RATIO) >>> Long.numberOfLeadingZeros(keys.length - 1L));
    }

    private void grow() {
        long[] oldKeys = keys;
        @Nullable Object[] oldValues = values;
        @Nullable Object[] newValues = new Object[2 * oldKeys.length];
        keys = new long[newValues.length];
        values = newValues;
        for (int i = 0; i < oldKeys.length; i++) {
            if (oldValues[i] != null) {
                int at = find(oldKeys[i]);
                keys[at] = oldKeys[i];
                values[at] = oldValues[i];
            }
        }
    }
}
