package dev.rafthttp.admin.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The observed groups by their IDs: a hash table with open addressing, because a {@code Map} would box an ID for each message.
 * Any thread. It is read without a lock, and changed under its own.
 */
final class GroupTable {

    /** Twice the 10,000 groups that a member is tested with. */
    static final int MAX_GROUPS = 20_000;

    /** Random, so that a peer cannot choose IDs that collide. */
    private final long multiplier = ThreadLocalRandom.current().nextLong() | 1;

    /** At most half full. Its length is a power of two. */
    private volatile AtomicReferenceArray<@Nullable ObservedGroup> slots = new AtomicReferenceArray<>(2);

    private volatile int size;

    @Nullable ObservedGroup find(long id) {
        AtomicReferenceArray<@Nullable ObservedGroup> table = slots;
        for (int at = home(id, table); ; at = (at + 1) & (table.length() - 1)) {
            ObservedGroup group = table.get(at);
            if (group == null || group.id() == id) {
                return group;
            }
        }
    }

    private int home(long id, AtomicReferenceArray<@Nullable ObservedGroup> table) {
        long mixed = id * multiplier;
        return (int) (((mixed ^ (mixed >>> 32)) * multiplier) >>> 32) & (table.length() - 1);
    }

    boolean isFull() {
        return size >= MAX_GROUPS;
    }

    /** Returns the group that the table has for the ID afterwards; null if it is full. */
    synchronized @Nullable ObservedGroup add(ObservedGroup group) {
        ObservedGroup present = find(group.id());
        if (present != null || isFull()) {
            return present;
        }
        if (2 * (size + 1) > slots.length()) {
            rebuild(all(), 2 * slots.length());
        }
        put(group, slots);
        size = size + 1;
        return group;
    }

    synchronized void removeIf(Predicate<ObservedGroup> isOver) {
        List<ObservedGroup> kept = all();
        if (kept.removeIf(isOver)) {
            rebuild(kept, slots.length());
            size = kept.size();
        }
    }

    private void rebuild(List<ObservedGroup> groups, int length) {
        AtomicReferenceArray<@Nullable ObservedGroup> table = new AtomicReferenceArray<>(length);
        groups.forEach(group -> put(group, table));
        slots = table;
    }

    private void put(ObservedGroup group, AtomicReferenceArray<@Nullable ObservedGroup> table) {
        int at = home(group.id(), table);
        while (table.get(at) != null) {
            at = (at + 1) & (table.length() - 1);
        }
        table.set(at, group);
    }

    List<ObservedGroup> all() {
        AtomicReferenceArray<@Nullable ObservedGroup> table = slots;
        List<ObservedGroup> all = new ArrayList<>(size);
        for (int at = 0; at < table.length(); at++) {
            ObservedGroup group = table.get(at);
            if (group != null) {
                all.add(group);
            }
        }
        return all;
    }
}
