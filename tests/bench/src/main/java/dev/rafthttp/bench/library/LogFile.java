package dev.rafthttp.bench.library;

import dev.rafthttp.ClusterId;
import dev.rafthttp.kvstore.kv.KvOperations;
import dev.rafthttp.kvstore.store.MemberDisk;
import dev.rafthttp.microraft.RaftpbMapping;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RestoredRaftState;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;

/**
 * A write-only MicroRaft log that appends entries to a file and syncs the file on flush, as other Raft libraries do.
 * The log is never read because members do not restart.
 */
final class LogFile implements MemberDisk, Closeable {
    private final RaftpbMapping mapping;
    private final FileChannel file;
    private final ByteArrayOutputStream unwritten = new ByteArrayOutputStream();

    LogFile(ClusterId group, Path path) throws IOException {
        mapping = new RaftpbMapping(group, new DefaultRaftModelFactory(), new KvOperations());
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    @Override
    public Optional<RestoredRaftState> restore() {
        return Optional.empty();
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
        persistAndFlush(state);
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        persistAndFlush(members);
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
        persistAndFlush(state);
    }

    private void persistAndFlush(Object state) throws IOException {
        unwritten.writeBytes(state.toString().getBytes(StandardCharsets.UTF_8));
        flush();
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) throws IOException {
        for (LogEntry entry : entries) {
            mapping.write(entry).writeDelimitedTo(unwritten);
        }
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) {
        // Do not write snapshots, to keep the comparison fair. The other libraries do not take snapshots in such a
        // short run.
    }

    @Override
    public void truncateLogEntriesFrom(long indexInclusive) {}

    /** Truncates the file, which would otherwise grow by gigabytes. */
    @Override
    public void truncateLogEntriesUntil(long indexInclusive) throws IOException {
        file.truncate(0);
    }

    @Override
    public void deleteSnapshotChunks(long index, int chunkCount) {}

    @Override
    public void flush() throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(unwritten.toByteArray());
        unwritten.reset();
        while (bytes.hasRemaining()) {
            file.write(bytes);
        }
        file.force(false);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
