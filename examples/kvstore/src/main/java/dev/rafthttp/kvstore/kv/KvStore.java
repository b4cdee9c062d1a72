package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The store's write interface. Thread-safe. */
@FunctionalInterface
public interface KvStore {

    /**
     * Replicates a write. Succeeds only on the leader.
     *
     * @return a future that completes with the previous value once the write is committed. It fails with a {@link
     *     io.microraft.exception.RaftException}, {@link java.util.concurrent.RejectedExecutionException} or {@link
     *     IllegalStateException} if a retry, possibly on another member, may succeed
     */
    CompletableFuture<Optional<ByteString>> put(String key, ByteString value);
}
