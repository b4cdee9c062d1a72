package dev.rafthttp.microraft.internal;

import dev.rafthttp.ClusterId;
import dev.rafthttp.MemberId;
import io.microraft.RaftEndpoint;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import io.microraft.persistence.RestoredRaftState;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A store for all replicas of a member, in which one sync makes the writes of all of them durable. Thread-safe.
 *
 * @param <C> the adapter's codec type. Naming it would make the two packages depend on each other
 */
@FunctionalInterface
public interface SharedStore<C> {
    /**
     * Reserves a group's data for one replica, and reads it.
     *
     * @throws IllegalArgumentException if the store belongs to another member or cluster
     * @throws IllegalStateException if the store is closed, or another replica has reserved the group
     */
    Opened open(ClusterId cluster, MemberId member, long group, C operations) throws IOException;

    /** A reserved group. Its restored state is null if it has none. */
    record Opened(Log log, @Nullable RestoredRaftState restored) {}

    /** One replica's part of the store. Its writes become durable in order. Confined to the replica's executor. */
    interface Log extends RaftStore {
        /**
         * Checks that a replica may start with this log.
         *
         * @throws IllegalArgumentException if a replica of this group with the same ID was deleted from the store
         */
        void checkReplica(RaftEndpoint local);

        /** Returns the evidence that this replica's log is incomplete, if an earlier process has stored any. */
        Optional<String> lossOfLog();

        /** Stores the evidence for {@link #lossOfLog}. Only deleting the replica removes it. */
        void persistAndFlushLossOfLog(String evidence) throws IOException;

        /** Like {@link #persistAndFlushTerm}, but leaves the flush to the caller. */
        void persistTerm(RaftTermPersistentState state) throws IOException;

        /**
         * Like {@link #flush}, but does not wait.
         *
         * @return a future that completes when this replica's writes are durable, or fails with the store. It remains
         *     the same until the replica writes to a later batch
         */
        CompletableFuture<Void> flushAsync() throws IOException;

        /**
         * Waits until a snapshot that the node has taken or installed is durable. Stores it if it has no chunks, because
         * MicroRaft accepts such a snapshot, but passes only chunks to a store.
         *
         * @throws IOException if the store has not completed the snapshot, which the node must then not acknowledge
         */
        void persistIfEmpty(SnapshotEntry snapshot) throws IOException;

        /** Returns whether all of this replica's writes are durable. */
        boolean isDurable();

        /** Returns whether replicas have recently had to wait for each other's syncs. */
        boolean isContended();

        /** Returns a future that completes with the cause once the store accepts no more writes. */
        CompletableFuture<IOException> failure();

        /** Ends the reservation, without waiting for a sync. Idempotent. */
        void close();
    }
}
