package dev.rafthttp.microraft.internal.node;

import io.microraft.lifecycle.RaftNodeLifecycleAware;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stops the node with the cause of any failure of its store. MicroRaft would continue after an {@link Error}, and
 * reveals the cause only in its log. Confined to the node's executor.
 */
final class GuardedStore implements RaftStore, RaftNodeLifecycleAware {
    private final RaftStore store;
    private final NodeLoop loop;

    /** Null for the shared store, which accepts {@link Payload}s. The application's store expects its own objects. */
    private final @Nullable Codec codec;

    GuardedStore(RaftStore store, NodeLoop loop, @Nullable Codec codec) {
        this.store = store;
        this.loop = loop;
        this.codec = codec;
    }

    interface Write {
        void run() throws IOException;
    }

    private void guard(Write write) throws IOException {
        try {
            write.run();
        } catch (Throwable e) {
            onFailure(e);
            throw e;
        }
    }

    /** Stops the node. The shared store throws an {@link IOException} once it accepts no more writes. */
    void onFailure(Throwable cause) {
        long last = loop.state().log().lastLogOrSnapshotIndex();
        loop.fail("write to its store after entry " + last, cause, codec == null && cause instanceof IOException);
    }

    @Override
    public void persistLogEntries(List<LogEntry> entries) throws IOException {
        guard(() -> store.persistLogEntries(codec == null ? entries : decode(entries, codec)));
    }

    private static List<LogEntry> decode(List<LogEntry> entries, Codec codec) throws IOException {
        List<LogEntry> decoded = new ArrayList<>(entries.size());
        for (LogEntry entry : entries) {
            decoded.add(
                    entry.getOperation() instanceof Payload payload
                            ? Models.withOperation(entry, codec.read(payload.bytes()))
                            : entry);
        }
        return decoded;
    }

    @Override
    public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
        guard(() -> store.persistSnapshotChunk(
                codec == null
                        ? chunk
                        : Models.withOperation(chunk, codec.readChunk(((Payload) chunk.getOperation()).bytes()))));
    }

    @Override
    public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
        guard(() -> store.persistAndFlushLocalEndpoint(state));
    }

    @Override
    public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
        guard(() -> store.persistAndFlushInitialGroupMembers(members));
    }

    @Override
    public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
        guard(() -> store.persistAndFlushTerm(state));
    }

    @Override
    public void truncateLogEntriesFrom(long index) throws IOException {
        guard(() -> store.truncateLogEntriesFrom(index));
    }

    /** MicroRaft logs an exception and continues, which is safe because a snapshot covers these entries. */
    @Override
    public void truncateLogEntriesUntil(long index) throws IOException {
        try {
            store.truncateLogEntriesUntil(index);
        } catch (Error e) {
            onFailure(e);
            throw e;
        }
    }

    @Override
    public void deleteSnapshotChunks(long index, int chunkCount) throws IOException {
        guard(() -> store.deleteSnapshotChunks(index, chunkCount));
    }

    @Override
    public void flush() throws IOException {
        guard(store::flush);
    }

    @Override
    public void onRaftNodeStart() {
        Lifecycles.of(store).onRaftNodeStart();
    }

    @Override
    public void onRaftNodeTerminate() {
        Lifecycles.of(store).onRaftNodeTerminate();
    }
}
