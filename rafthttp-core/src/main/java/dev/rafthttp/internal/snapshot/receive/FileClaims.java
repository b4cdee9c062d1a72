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
 * <p>A claim also holds the space that is reserved for its file and not written yet.
 *
 * <p>Thread-safe. Performs no I/O.
 */
final class FileClaims {
    /** The latest claim on each file. */
    @GuardedBy("this") private final Map<Path, Claim> latest = new HashMap<>();

    @GuardedBy("this") private final Set<Claim> closing = new LinkedHashSet<>();

    @GuardedBy("this") private final Set<Claim> cleaning = new LinkedHashSet<>();

    @GuardedBy("this") private final Map<Path, Unused> unused = new TreeMap<>();

    /** The sum of the reservations of all claims that have not been released. */
    @GuardedBy("this") private long reservedBytes;

    /** The reserved bytes that have ever been written. */
    @GuardedBy("this") private long writtenBytes;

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

        /** Guarded by the FileClaims. Keeps its last value after the release. */
        private long reservedBytes;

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
     * Raises a claim's reservation to {@code bytes}, if they are available.
     *
     * @param spareBytes reserved in addition, as far as that leaves three quarters of the remaining space to others
     * @param freeBytes the measured free space
     * @param writtenBefore {@link #writtenBytes} before that measurement, which may have missed the later writes
     * @return the space that is available to the claim, including its own reservation
     */
    synchronized long reserve(Claim claim, long bytes, long spareBytes, long freeBytes, long writtenBefore) {
        if (bytes <= claim.reservedBytes || claim.isReleased) {
            return freeBytes;
        }
        long ofOthers = reservedBytes - claim.reservedBytes + writtenBytes - writtenBefore;
        long available = Math.max(0, freeBytes - ofOthers);
        if (available >= bytes) {
            long reservation = bytes + Math.min(spareBytes, (available - bytes) / 4);
            reservedBytes += reservation - claim.reservedBytes;
            claim.reservedBytes = reservation;
        }
        return available;
    }

    /** Lowers a claim's reservation by bytes that are now in its file, or that will never be written. */
    synchronized void consume(Claim claim, long bytes) {
        if (!claim.isReleased) {
            long consumed = Math.min(bytes, claim.reservedBytes);
            claim.reservedBytes -= consumed;
            reservedBytes -= consumed;
            writtenBytes += consumed;
        }
    }

    synchronized long reservedBytes(Claim claim) {
        return claim.reservedBytes;
    }

    synchronized long reservedBytes() {
        return reservedBytes;
    }

    synchronized long writtenBytes() {
        return writtenBytes;
    }

    /**
     * Releases a granted claim and its reservation. Idempotent.
     *
     * @param remains the file, or null if it does not exist
     */
    void release(Claim claim, @Nullable Unused remains) {
        synchronized (this) {
            reservedBytes -= claim.isReleased ? 0 : claim.reservedBytes;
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
