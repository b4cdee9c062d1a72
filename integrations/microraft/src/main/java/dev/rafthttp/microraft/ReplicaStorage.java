package dev.rafthttp.microraft;

import io.microraft.RaftNode.RaftNodeBuilder;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a replica keeps its term, its vote and its log. There is no default, because a replica that restarts without
 * them can make its group lose acknowledged writes. Thread-safe.
 */
public final class ReplicaStorage {
    private final @Nullable RaftStore store;
    private final @Nullable RestoredRaftState restored;
    private volatile boolean isUsed;

    private ReplicaStorage(@Nullable RaftStore store, @Nullable RestoredRaftState restored) {
        this.store = store;
        this.restored = restored;
    }

    /**
     * Returns the storage for one start of a replica that survives restarts. Read the store again for every start.
     *
     * @param store the store that the replica writes to. It must preserve the member URLs, as entries and member lists
     *     that are serialized with {@link RaftpbMapping} do
     * @param restored what the store contains, which is empty only at the replica's first start
     */
    public static ReplicaStorage durable(RaftStore store, Optional<RestoredRaftState> restored) {
        return new ReplicaStorage(Objects.requireNonNull(store, "store"), restored.orElse(null));
    }

    /**
     * Returns the storage for a replica that forgets everything when it stops. It must never start again with the same
     * ID while its group exists: remove it from the group, and add a replica with a new ID.
     */
    public static ReplicaStorage inMemory() {
        return new ReplicaStorage(null, null);
    }

    /** Sets the store and its restored state on a node's builder, and returns that state. */
    @Nullable RestoredRaftState applyTo(RaftNodeBuilder node) {
        if (store != null && isUsed) {
            throw new IllegalStateException(
                    "cannot reuse a ReplicaStorage: its restored state is out of date, because a"
                            + " replica has started with it; read the store again, and pass that to ReplicaStorage.durable");
        }
        if (store != null) {
            node.setStore(store);
        }
        if (restored != null) {
            node.setRestoredState(restored);
        }
        return restored;
    }

    /** Records that a node is about to start, and to write to the store. */
    void markUsed() {
        isUsed = true;
    }
}
