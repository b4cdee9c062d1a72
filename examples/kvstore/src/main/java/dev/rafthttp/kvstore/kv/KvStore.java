package dev.rafthttp.kvstore.kv;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Takes writes. Thread-safe. */
@FunctionalInterface
public interface KvStore {

    /**
     * Replicates a write. Only the leader can do that.
     *
     * @return completed with the replaced value when the write is committed. Completed exceptionally with a
     *     {@link io.microraft.exception.RaftException}, a {@link java.util.concurrent.RejectedExecutionException} or an
     *     {@link IllegalStateException} if another attempt, here or at another member, may succeed
     */
    CompletableFuture<Optional<ByteString>> put(String key, ByteString value);
}
