package dev.rafthttp.examples.raft;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the proposals that have no outcome yet, and limits their total size. Those that still wait for the Raft thread
 * count too, so that neither slow followers nor a slow disk fill the heap. Thread-safe.
 */
@SuppressWarnings("UndefinedEquals") // A CompletableFuture is compared by identity, as intended.
final class Proposals<R extends @Nullable Object> {
    /** Enough for several full appends, so that the limit does not slow down a healthy cluster. */
    static final int MAX_BYTES = 8 << 20;

    private final Semaphore freeBytes = new Semaphore(MAX_BYTES);
    private final Map<CompletableFuture<R>, Integer> sizes = new ConcurrentHashMap<>();

    /** Returns false if the limit is reached. The command counts even if its client cancels the future. */
    boolean tryAdd(CompletableFuture<R> proposal, ByteString command) {
        int size = Storage.sizeOf(command);
        if (!freeBytes.tryAcquire(size)) {
            return false;
        }
        sizes.put(proposal, size);
        return true;
    }

    void complete(CompletableFuture<R> proposal, R result) {
        remove(proposal);
        proposal.complete(result);
    }

    void fail(CompletableFuture<R> proposal, Exception failure) {
        remove(proposal);
        proposal.completeExceptionally(failure);
    }

    void failAll(Exception failure) {
        sizes.keySet().forEach(proposal -> fail(proposal, failure));
    }

    private void remove(CompletableFuture<R> proposal) {
        Integer size = sizes.remove(proposal);
        if (size != null) {
            freeBytes.release(size);
        }
    }
}
