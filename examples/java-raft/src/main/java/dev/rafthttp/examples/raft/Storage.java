package dev.rafthttp.examples.raft;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.ByteString;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * What a member must remember: its term, its vote, its latest snapshot and its log. Changes are made in memory, and
 * become durable with {@link #sync}. Not thread-safe, and unusable after an exception.
 *
 * <p>Each sync appends one record to the {@link LogFile}, with the term, the vote and the new entries. A new snapshot
 * replaces that file instead. The snapshots themselves are {@link SnapshotFiles}.
 */
final class Storage implements Closeable {
    /** No member has the ID 0. */
    static final long NO_VOTE = 0;

    /** Roughly the heap that an entry needs besides its command. Without it, tiny commands would evade every limit. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    private final LogFile log;
    private final SnapshotFiles snapshots;
    private final FileChannel lock;

    private long term;
    private long vote = NO_VOTE;
    private SnapshotMetadata snapshot = SnapshotMetadata.getDefaultInstance();
    private final List<Entry> entries = new ArrayList<>();

    // The position of the entry before the first one. It is never after the snapshot's.
    private long compactedIndex;
    private long compactedTerm;

    // What has changed since the last sync.
    private final List<Entry> newEntries = new ArrayList<>();
    private boolean hasNewTermOrVote;
    private boolean hasNewSnapshot;

    /** Locks a directory, and loads its state. If that is damaged, it throws and leaves the files unchanged. */
    Storage(Path directory) throws IOException {
        DurableFiles.createDirectories(directory.resolve("snapshots"));
        log = new LogFile(directory.toAbsolutePath().resolve("log"));
        snapshots = new SnapshotFiles(directory.resolve("snapshots"));
        lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE);
        try {
            if (lock.tryLock() == null) {
                throw new IOException("cannot lock " + directory + ": another process is using it");
            }
            log.read(this::replay);
            if (snapshot.getIndex() > 0) {
                SnapshotFiles.verify(snapshotFile());
            }
            // This creates a new member's log, removes a torn record, and syncs one that a killed process had not.
            rewrite();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns what the entry for a command counts toward the limits in bytes. */
    static int sizeOf(ByteString command) {
        return command.size() + ENTRY_OVERHEAD_BYTES;
    }

    long term() {
        return term;
    }

    long vote() {
        return vote;
    }

    void setTermAndVote(long newTerm, long newVote) {
        hasNewTermOrVote |= newTerm != term || newVote != vote;
        term = newTerm;
        vote = newVote;
    }

    /** Returns the index of the last entry that was removed from the start of the log, or 0. */
    long compactedIndex() {
        return compactedIndex;
    }

    long lastIndex() {
        return compactedIndex + entries.size();
    }

    long lastTerm() {
        return termAt(lastIndex());
    }

    /** @param index from the compacted index to the last index */
    long termAt(long index) {
        return index == compactedIndex ? compactedTerm : entry(index).getTerm();
    }

    /** @param index at least the compacted index */
    boolean contains(long index, long entryTerm) {
        return index <= lastIndex() && termAt(index) == entryTerm;
    }

    Entry entry(long index) {
        return tail(index).get(0);
    }

    /** Returns as many entries as both limits allow, but at least one if there is any. */
    List<Entry> entriesAfter(long index, int maxEntries, int maxBytes) {
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (Entry entry : tail(index + 1)) {
            bytes += sizeOf(entry.getData());
            if (!batch.isEmpty() && (batch.size() >= maxEntries || bytes > maxBytes)) {
                break;
            }
            batch.add(entry);
        }
        return batch;
    }

    /** Returns a view of the entries from an index on. */
    private List<Entry> tail(long index) {
        return entries.subList(Math.toIntExact(index - compactedIndex - 1), entries.size());
    }

    /** Appends an entry, after removing those with the same or a higher index. */
    void append(Entry entry) {
        tail(entry.getIndex()).clear();
        entries.add(entry);
        newEntries.add(entry);
    }

    SnapshotFiles snapshots() {
        return snapshots;
    }

    /** Returns the position of the latest snapshot, whose index is 0 if there is none. */
    SnapshotMetadata snapshot() {
        return snapshot;
    }

    Path snapshotFile() {
        return snapshots.path(snapshot);
    }

    /** Replaces the log with a received snapshot. Its file is already durable, and is kept from now on. */
    void install(SnapshotMetadata received) {
        entries.clear();
        snapshot = received;
        compactedIndex = received.getIndex();
        compactedTerm = received.getTerm();
        hasNewSnapshot = true;
    }

    /**
     * Durably takes a snapshot of the state machine, which has applied the entries up to an index. Removes those
     * entries, except for as many of the latest as both limits allow.
     */
    void compact(long index, StateMachine<?> stateMachine, int keptEntries, long keptBytes) throws IOException {
        snapshot = SnapshotMetadata.newBuilder()
                .setIndex(index)
                .setTerm(termAt(index))
                .build();
        snapshots.save(snapshot, stateMachine);

        long lastRemoved = index;
        long bytes = 0;
        while (lastRemoved > Math.max(compactedIndex, index - keptEntries)) {
            bytes += sizeOf(entry(lastRemoved).getData());
            if (bytes > keptBytes) {
                break;
            }
            lastRemoved--;
        }
        compactedTerm = termAt(lastRemoved);
        entries.subList(0, Math.toIntExact(lastRemoved - compactedIndex)).clear();
        compactedIndex = lastRemoved;
        rewrite();
    }

    void sync() throws IOException {
        if (hasNewSnapshot) {
            rewrite();
        } else if (hasNewTermOrVote || !newEntries.isEmpty()) {
            log.append(encode(newEntries));
            markSynced();
        }
    }

    private void markSynced() {
        newEntries.clear();
        hasNewTermOrVote = false;
        hasNewSnapshot = false;
    }

    private void rewrite() throws IOException {
        // One record for each entry, because a single one would need the log's size in heap again, here and in replay.
        log.replace(1 + entries.size(), i -> encode(i == 0 ? List.of() : List.of(entries.get(i - 1))));
        markSynced();
        // Only now does the log no longer refer to an earlier snapshot.
        snapshots.deleteBefore(snapshot.getIndex());
    }

    /** Encodes a record as a Message, only because that type has all the fields. */
    private byte[] encode(List<Entry> recorded) {
        return Message.newBuilder()
                .setTerm(term)
                .setVote(vote)
                .setSnapshot(Snapshot.newBuilder().setMetadata(snapshot))
                .setIndex(compactedIndex)
                .setLogTerm(compactedTerm)
                .addAllEntries(recorded)
                .build()
                .toByteArray();
    }

    private void replay(ByteBuffer content) throws IOException {
        Message record = Message.parseFrom(content);
        term = record.getTerm();
        vote = record.getVote();
        snapshot = record.getSnapshot().getMetadata();
        compactedIndex = record.getIndex();
        compactedTerm = record.getLogTerm();
        record.getEntriesList().forEach(this::append);
        // Otherwise the entries that later records overwrite would stay in the heap.
        markSynced();
    }

    /** Unlocks the directory. Changes that were not synced are lost. */
    @Override
    public void close() throws IOException {
        try (lock) {
            log.close();
        }
    }
}
