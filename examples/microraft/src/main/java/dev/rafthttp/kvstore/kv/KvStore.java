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
     * @return a future that completes with the previous value once the write is committed. If it fails with a {@link
     *     io.microraft.exception.RaftException} or an {@link IllegalStateException}, a retry may succeed, possibly
     *     on another member
     */
    CompletableFuture<Optional<ByteString>> put(String key, ByteString value);
}
