package dev.rafthttp.admin.raft;

import dev.rafthttp.internal.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Maps group IDs to observed groups. Uses open addressing, because a {@code Map} would box the ID for every message.
 * Reads are lock-free; writes synchronize on the table.
 */
final class GroupTable {

    /**
     * Maximum number of groups to observe. At about 400 bytes per group, excluding followers, the table uses at most
     * one fortieth of the heap.
     */
    static final int MAX_GROUPS = (int) Math.min(20_000, MemoryBudget.HEAP_BYTES >> 14);

    /**
     * Maximum total number of followers across all groups, which is enough for a full table of five-member groups. At
     * about 250 bytes each, the followers use at most one sixteenth of the heap.
     */
    static final int MAX_FOLLOWERS = (int) Math.min(1 << 18, MemoryBudget.HEAP_BYTES >> 12);

    /** The hash multiplier, which is random so that a peer cannot craft colliding group IDs. */
    private final long multiplier = ThreadLocalRandom.current().nextLong() | 1;

    /** The hash table. Its length is a power of two, and it is never more than half full. */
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

    /** Adds the group if its ID is absent. Returns the group now mapped to that ID, or null if the table is full. */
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

    synchronized void removeIf(Predicate<ObservedGroup> isExpired) {
        List<ObservedGroup> kept = all();
        if (kept.removeIf(isExpired)) {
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
