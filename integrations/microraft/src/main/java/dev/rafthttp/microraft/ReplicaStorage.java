package dev.rafthttp.microraft;

import dev.rafthttp.microraft.internal.SharedStore;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a replica keeps its term, its vote and its log. There is no default, because a replica that restarts without
 * them can make its group lose acknowledged writes. For durable storage in a directory, use {@code
 * MemberStore.storage()} from {@code rafthttp-microraft-store}. Thread-safe.
 */
public final class ReplicaStorage {
    private final @Nullable RaftStore store;
    private final @Nullable RestoredRaftState restored;
    private final @Nullable SharedStore<OperationCodec> shared;
    private volatile boolean isUsed;

    private ReplicaStorage(
            @Nullable RaftStore store,
            @Nullable RestoredRaftState restored,
            @Nullable SharedStore<OperationCodec> shared) {
        this.store = store;
        this.restored = restored;
        this.shared = shared;
    }

    /**
     * Returns the storage for one start of a replica with a store of your own. Read the store again for every start.
     *
     * @param store the store that the replica writes to. It must preserve the member URLs, as entries and member lists
     *     that are serialized with {@link RaftpbMapping} do
     * @param restored what the store contains, which is empty only at the replica's first start
     */
    public static ReplicaStorage durable(RaftStore store, Optional<RestoredRaftState> restored) {
        return new ReplicaStorage(Objects.requireNonNull(store, "store"), restored.orElse(null), null);
    }

    /**
     * Returns the storage for a replica that forgets everything when it stops. It must never start again with the same
     * ID while its group exists: remove it from the group, and add a replica with a new ID.
     */
    public static ReplicaStorage inMemory() {
        return new ReplicaStorage(null, null, null);
    }

    /**
     * Not API: {@code MemberStore} calls this, and it may change in any release.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Javadoc accepts the tag on a method.
    public static ReplicaStorage of(SharedStore<OperationCodec> shared) {
        return new ReplicaStorage(null, null, shared);
    }

    /** A store and its contents. Without a store, the replica keeps its state in memory. */
    record Opened(@Nullable RaftStore store, @Nullable RestoredRaftState restored) {}

    Opened open(Host host, long group) {
        if (shared != null) {
            try {
                SharedStore.Opened opened = shared.open(host.cluster(), host.id(), group, ReplicaMessages.PAYLOADS);
                return new Opened(opened.log(), opened.restored());
            } catch (IOException e) {
                throw new UncheckedIOException(e.getMessage(), e);
            }
        }
        if (store != null && isUsed) {
            throw new IllegalStateException(
                    "cannot reuse a ReplicaStorage: its restored state is out of date, because a"
                            + " replica has started with it; read the store again, and pass that to ReplicaStorage.durable");
        }
        return new Opened(store, restored);
    }

    /** Records that a node is about to start, and to write to the store. */
    void markUsed() {
        isUsed = true;
    }
}
