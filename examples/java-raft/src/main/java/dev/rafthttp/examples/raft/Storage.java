package dev.rafthttp.examples.raft;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.ByteString;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.Entry;
import dev.rafthttp.raftpb.SnapshotMetadata;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * What a member must remember: its term, its vote, its latest snapshot and the log entries after that. Changes are made
 * in memory, and become durable with {@link #sync}. Not thread-safe, and unusable after an exception.
 *
 * <p>Each sync appends one record to the file {@code log}: the term, the vote, the snapshot's position and the new
 * entries. A new snapshot replaces the file instead. Snapshots are files in a {@link FileSnapshotStore}, whether the
 * member took or received them.
 */
final class Storage implements Closeable {
    /** No member has the ID 0. */
    static final long NO_VOTE = 0;

    /** Roughly the heap that an entry needs besides its command. Without it, tiny commands would evade every limit. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    /** A record begins with the length and the checksum of its content. */
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    private final Path logFile;
    private final FileSnapshotStore snapshots;
    private final FileChannel lock;

    private long term;
    private long vote = NO_VOTE;
    private SnapshotMetadata snapshot = SnapshotMetadata.getDefaultInstance();
    private final List<Entry> entries = new ArrayList<>();

    // What has changed since the last sync.
    private final List<Entry> newEntries = new ArrayList<>();
    private boolean hasNewTermOrVote;
    private boolean hasNewSnapshot;

    /** Locks a directory, and loads its state. */
    Storage(Path directory) throws IOException {
        logFile = directory.toAbsolutePath().resolve("log");
        snapshots = new FileSnapshotStore(directory.resolve("snapshots"));
        lock = FileChannel.open(directory.resolve("lock"), CREATE, WRITE);
        try {
            if (lock.tryLock() == null) {
                throw new IOException("cannot lock " + directory + ": another process is using it");
            }
            if (Files.exists(logFile)) {
                load();
            }
            // This removes an incomplete last record, which would make later records unreadable.
            rewrite();
        } catch (IOException | RuntimeException e) {
            lock.close();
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
        term = newTerm;
        vote = newVote;
        hasNewTermOrVote = true;
    }

    long lastIndex() {
        return snapshot.getIndex() + entries.size();
    }

    long lastTerm() {
        return termAt(lastIndex());
    }

    /** @param index from the snapshot's index to the last index */
    long termAt(long index) {
        return index == snapshot.getIndex() ? snapshot.getTerm() : entry(index).getTerm();
    }

    /** @param index at least the snapshot's index */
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
        return entries.subList(Math.toIntExact(index - snapshot.getIndex() - 1), entries.size());
    }

    /** Appends an entry, after removing those with the same or a higher index. */
    void append(Entry entry) {
        tail(entry.getIndex()).clear();
        entries.add(entry);
        newEntries.add(entry);
    }

    FileSnapshotStore snapshots() {
        return snapshots;
    }

    /** Returns the position of the latest snapshot, whose index is 0 if there is none. */
    SnapshotMetadata snapshot() {
        return snapshot;
    }

    Path snapshotFile() {
        return snapshots.path(new FileSnapshotStore.Key(Envelope.NO_GROUP, snapshot.getTerm(), snapshot.getIndex()));
    }

    /** Replaces the log with a received snapshot. Its file is already durable, and is kept from now on. */
    void install(SnapshotMetadata received) {
        entries.clear();
        snapshot = received;
        hasNewSnapshot = true;
    }

    /** Durably replaces the entries up to an index with a snapshot of the state machine, which has applied just those. */
    void compact(long index, StateMachine<?> stateMachine) throws IOException {
        long lastTerm = termAt(index);
        entries.subList(0, Math.toIntExact(index - snapshot.getIndex())).clear();
        snapshot =
                SnapshotMetadata.newBuilder().setIndex(index).setTerm(lastTerm).build();
        replace(snapshotFile(), stateMachine::save);
        rewrite();
    }

    void sync() throws IOException {
        if (hasNewSnapshot) {
            rewrite();
        } else if (hasNewTermOrVote || !newEntries.isEmpty()) {
            writeAndSync(logFile, out -> writeRecord(newEntries, out), APPEND);
            markSynced();
        }
    }

    private void markSynced() {
        newEntries.clear();
        hasNewTermOrVote = false;
        hasNewSnapshot = false;
    }

    private void rewrite() throws IOException {
        replace(logFile, out -> writeRecord(entries, out));
        markSynced();
        // The log no longer refers to earlier snapshots. Keep later ones, which Raft may be about to receive.
        for (FileSnapshotStore.Stored stored : snapshots.list()) {
            if (stored.key().index() < snapshot.getIndex()) {
                snapshots.delete(stored.key());
            }
        }
    }

    private void writeRecord(List<Entry> recorded, OutputStream out) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream content = new DataOutputStream(bytes);
        content.writeLong(term);
        content.writeLong(vote);
        snapshot.writeDelimitedTo(content);
        for (Entry entry : recorded) {
            entry.writeDelimitedTo(content);
        }
        DataOutputStream file = new DataOutputStream(out);
        file.writeInt(bytes.size());
        file.writeInt(checksum(bytes.toByteArray()));
        bytes.writeTo(file);
    }

    /**
     * Replays the records. A crash may have left the last one truncated or filled with zeros, but then it was never
     * synced, and no message depended on it. A wrong checksum elsewhere is an error, because a member must not forget
     * what it has promised.
     */
    private void load() throws IOException {
        ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(logFile));
        while (file.remaining() >= HEADER_BYTES) {
            int offset = file.position();
            int length = file.getInt();
            int checksum = file.getInt();
            boolean isLengthValid = length > 0 && length <= file.remaining();
            byte[] content = new byte[isLengthValid ? length : file.remaining()];
            file.get(content);
            if (isLengthValid && checksum(content) == checksum) {
                replay(new DataInputStream(new ByteArrayInputStream(content)));
            } else if (offset == 0 || file.hasRemaining()) {
                throw new IOException("cannot load " + logFile + ": the record at offset " + offset + " is damaged");
            }
        }
    }

    private void replay(DataInputStream content) throws IOException {
        term = content.readLong();
        vote = content.readLong();
        snapshot = SnapshotMetadata.parseDelimitedFrom(content);
        while (content.available() > 0) {
            append(Entry.parseDelimitedFrom(content));
        }
    }

    private static int checksum(byte[] content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content);
        return (int) checksum.getValue();
    }

    /** Creates or replaces a file durably. After a crash, it has either its old or its new content. */
    private void replace(Path file, Content content) throws IOException {
        Path temporary = logFile.resolveSibling("temporary");
        writeAndSync(temporary, content, CREATE, WRITE, TRUNCATE_EXISTING);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(file.getParent(), READ)) {
            directory.force(true);
        }
    }

    private static void writeAndSync(Path file, Content content, OpenOption... options) throws IOException {
        try (FileChannel channel = FileChannel.open(file, options)) {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            content.writeTo(out);
            out.flush();
            channel.force(true);
        }
    }

    /** Unlocks the directory. Changes that were not synced are lost. */
    @Override
    public void close() throws IOException {
        lock.close();
    }
}
