package dev.rafthttp.internal.snapshot.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Records who may access each file of a {@link StagingDirectory}, and which files are unused. Whoever writes, closes or
 * deletes a file holds a <em>claim</em> on it, so that work needs no lock and delays only the file's next claim.
 *
 * <p>Thread-safe. Performs no I/O.
 */
final class FileClaims {
    /** The latest claim on each file. */
    @GuardedBy("this") private final Map<Path, Claim> latest = new HashMap<>();

    @GuardedBy("this") private final Set<Claim> closing = new LinkedHashSet<>();

    @GuardedBy("this") private final Set<Claim> cleaning = new LinkedHashSet<>();

    @GuardedBy("this") private final Map<Path, Unused> unused = new TreeMap<>();

    record Unused(Path file, long bytes, Instant modified) {}

    /**
     * The files whose space can be reclaimed, now or soon.
     *
     * @param unused oldest first
     * @param cleaning files that a thread is examining or deleting right now. It is safe to block until it is done
     * @param closing files of ended transfers. Their release may need a thread, so no thread may block until then
     */
    record Reclaimable(List<Unused> unused, List<Claim> cleaning, List<Claim> closing) {}

    /** The exclusive right to access a file, from its grant to its release. */
    static final class Claim {
        private final Path file;
        private final CompletionStage<?> granted;
        private final CompletableFuture<Void> released = new CompletableFuture<>();

        // Guarded by the FileClaims. Both are updated before the release is announced.
        private @Nullable Claim previous;
        private boolean isReleased;

        private Claim(Path file, @Nullable Claim previous) {
            this.file = file;
            this.previous = previous;
            granted = previous == null ? CompletableFuture.completedStage(file) : previous.released;
        }

        Path file() {
            return file;
        }

        CompletionStage<?> granted() {
            return granted;
        }

        CompletableFuture<Void> released() {
            return released;
        }
    }

    /** Returns a claim that is granted when all earlier claims on the file have been released. */
    synchronized Claim claim(Path file) {
        Claim claim = new Claim(file, latest.get(file));
        latest.put(file, claim);
        unused.remove(file);
        return claim;
    }

    /** Grants a claim to examine or delete a file on the current thread, unless the file has another one. */
    synchronized Optional<Claim> claimForCleaning(Path file) {
        if (latest.containsKey(file)) {
            return Optional.empty();
        }
        Claim claim = claim(file);
        cleaning.add(claim);
        return Optional.of(claim);
    }

    /** Announces that a claim will be released as soon as the disk allows. Has no effect after the release. */
    synchronized void beginClosing(Claim claim) {
        if (!claim.isReleased) {
            closing.add(claim);
        }
    }

    /**
     * Releases a granted claim. Idempotent.
     *
     * @param remains the file, or null if it does not exist
     */
    void release(Claim claim, @Nullable Unused remains) {
        synchronized (this) {
            claim.isReleased = true;
            claim.previous = null;
            closing.remove(claim);
            cleaning.remove(claim);
            if (latest.remove(claim.file, claim) && remains != null) {
                unused.put(claim.file, remains);
            }
        }
        claim.released.complete(null);
    }

    synchronized Reclaimable reclaimable() {
        return new Reclaimable(
                unused.values().stream()
                        .sorted(Comparator.comparing(Unused::modified))
                        .toList(),
                List.copyOf(cleaning),
                closing.stream().filter(this::isEnding).toList());
    }

    /**
     * Returns whether the release depends on no live transfer, which might be the one that asks. A claim can queue behind
     * a live one in a relay, whose members may receive the same snapshot from the same sender.
     */
    private synchronized boolean isEnding(@Nullable Claim claim) {
        return claim == null
                || claim.isReleased
                || ((closing.contains(claim) || cleaning.contains(claim)) && isEnding(claim.previous));
    }
}
