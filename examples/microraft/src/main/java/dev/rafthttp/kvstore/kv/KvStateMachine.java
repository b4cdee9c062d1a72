package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import dev.rafthttp.kvstore.kv.proto.Command;
import dev.rafthttp.kvstore.kv.proto.MapChunk;
import dev.rafthttp.kvstore.kv.proto.Put;
import io.microraft.statemachine.StateMachine;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated map. Keys are sorted, so that replicas can be compared by a digest.
 *
 * <p>Only the Raft thread modifies the map. Any thread may call {@link #get}, {@link #contents} and {@link
 * #appliedIndex}; they block for at most one command.
 */
final class KvStateMachine implements StateMachine {
    /**
     * The target size of a snapshot chunk. It is small enough that the demo's snapshots consist of several chunks, each
     * of which is sent in a separate message.
     */
    static final int CHUNK_BYTES = 32 * 1024;

    private final Object lock = new Object();
    /** Guarded by {@code lock}. The Raft thread is the only writer, so it may read without the lock. */
    private final NavigableMap<String, ByteString> entries = new TreeMap<>();
    /** Written under {@code lock}, together with {@code entries}. */
    private volatile long appliedIndex;

    /** The map's contents at a given log index. */
    record Contents(long appliedIndex, NavigableMap<String, ByteString> entries) {}

    /** Returns the log index of the last applied command. */
    long appliedIndex() {
        return appliedIndex;
    }

    Optional<ByteString> get(String key) {
        synchronized (lock) {
            return Optional.ofNullable(entries.get(key));
        }
    }

    /** Returns a copy of the map. */
    Contents contents() {
        synchronized (lock) {
            return new Contents(appliedIndex, new TreeMap<>(entries));
        }
    }

    /** Applies a {@link Command}. For a put, returns the previous value, or null if there was none. */
    @Override
    public @Nullable Object runOperation(long commitIndex, Object operation) {
        if (operation instanceof Command command) {
            synchronized (lock) {
                Object replaced = switch (command.getCommandCase()) {
                    case PUT ->
                        entries.put(command.getPut().getKey(), command.getPut().getValue());
                    case COMMAND_NOT_SET -> null;
                };
                appliedIndex = commitIndex;
                return replaced;
            }
        }
        throw new IllegalArgumentException("unsupported operation type at index " + commitIndex + ": "
                + operation.getClass().getName());
    }

    @Override
    public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
        MapChunk.Builder chunk = MapChunk.newBuilder();
        int bytes = 0;
        for (Map.Entry<String, ByteString> entry : entries.entrySet()) {
            Put put = Put.newBuilder()
                    .setKey(entry.getKey())
                    .setValue(entry.getValue())
                    .build();
            chunk.addEntries(put);
            bytes += put.getSerializedSize();
            if (bytes >= CHUNK_BYTES) {
                chunks.accept(chunk.build());
                chunk = MapChunk.newBuilder();
                bytes = 0;
            }
        }
        if (bytes > 0 || entries.isEmpty()) {
            chunks.accept(chunk.build());
        }
    }

    @Override
    public void installSnapshot(long commitIndex, List<Object> chunks) {
        synchronized (lock) {
            entries.clear();
            for (Object chunk : chunks) {
                for (Put put : ((MapChunk) chunk).getEntriesList()) {
                    entries.put(put.getKey(), put.getValue());
                }
            }
            appliedIndex = commitIndex;
        }
    }

    @Override
    public Object getNewTermOperation() {
        return Command.getDefaultInstance();
    }
}
