package dev.rafthttp.safety;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.EntryType;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The log of a {@link ModelMember}. A prefix may be compacted into a snapshot. */
final class ModelLog {
    private final List<Entry> entries = new ArrayList<>();
    private long snapshotIndex;
    private long snapshotTerm;
    private Set<Long> snapshotVoters;

    /** The voters from the latest configuration entry, committed or not. */
    private Set<Long> voters;

    private long votersIndex;

    ModelLog(Set<Long> voters) {
        this.snapshotVoters = voters;
        this.voters = voters;
    }

    long first() {
        return snapshotIndex + 1;
    }

    long last() {
        return snapshotIndex + entries.size();
    }

    /** Returns the term of an entry, or 0 if the entry is missing or compacted. */
    long term(long index) {
        if (index == snapshotIndex) {
            return snapshotTerm;
        }
        return index < snapshotIndex || index > last() ? 0 : get(index).getTerm();
    }

    boolean has(long index, long term) {
        return index <= last() && index >= snapshotIndex && term(index) == term;
    }

    private Entry get(long index) {
        return entries.get((int) (index - snapshotIndex - 1));
    }

    List<Entry> from(long index, int max) {
        int start = (int) (index - snapshotIndex - 1);
        return List.copyOf(entries.subList(start, Math.min(start + max, entries.size())));
    }

    Set<Long> voters() {
        return voters;
    }

    long votersIndex() {
        return votersIndex;
    }

    static ByteString write(Set<Long> voters) {
        ByteString data = ByteString.EMPTY;
        for (long voter : voters) {
            data = data.concat(ByteString.copyFrom(new byte[] {(byte) voter}));
        }
        return data;
    }

    private static Set<Long> read(ByteString data) {
        Set<Long> voters = new TreeSet<>();
        data.forEach(voter -> voters.add((long) voter));
        return voters;
    }

    void append(Entry entry) {
        entries.add(entry);
        if (entry.getType() == EntryType.EntryConfChange) {
            voters = read(entry.getData());
            votersIndex = entry.getIndex();
        }
    }

    /** Removes the entry at {@code index} and all later entries. */
    void truncate(long index) {
        entries.subList((int) Math.max(0, index - snapshotIndex - 1), entries.size())
                .clear();
        findVoters();
    }

    private void findVoters() {
        voters = votersAt(last());
        votersIndex = snapshotIndex;
        for (Entry entry : entries) {
            if (entry.getType() == EntryType.EntryConfChange) {
                votersIndex = entry.getIndex();
            }
        }
    }

    private Set<Long> votersAt(long index) {
        Set<Long> found = snapshotVoters;
        for (Entry entry : entries) {
            if (entry.getType() == EntryType.EntryConfChange && entry.getIndex() <= index) {
                found = read(entry.getData());
            }
        }
        return found;
    }

    void compact(long index) {
        snapshotVoters = votersAt(index);
        snapshotTerm = term(index);
        entries.subList(0, (int) (index - snapshotIndex)).clear();
        snapshotIndex = index;
    }

    SnapshotMetadata snapshot() {
        return SnapshotMetadata.newBuilder()
                .setIndex(snapshotIndex)
                .setTerm(snapshotTerm)
                .build();
    }

    ByteString snapshotData() {
        return write(snapshotVoters);
    }

    void restore(SnapshotMetadata snapshot, ByteString data) {
        entries.clear();
        snapshotIndex = snapshot.getIndex();
        snapshotTerm = snapshot.getTerm();
        snapshotVoters = read(data);
        findVoters();
    }

    void rewrite(long index) {
        Entry changed = get(index).toBuilder()
                .setData(ByteString.copyFromUtf8("rewritten"))
                .build();
        entries.set((int) (index - snapshotIndex - 1), changed);
    }
}
