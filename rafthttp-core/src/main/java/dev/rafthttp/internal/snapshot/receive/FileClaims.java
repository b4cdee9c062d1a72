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
 * deletes a file holds a <em>claim</em> on it. Disk access therefore needs no lock, and delays only the file's next claim.
 *
 * <p>A claim also holds the space that is reserved for its file and not written yet.
 *
 * <p>Thread-safe. Performs no I/O.
 */
final class FileClaims {
    /** The latest claim on each file. */
    @GuardedBy("this") private final Map<Path, Claim> latest = new HashMap<>();

    /** The claims in the states {@code CLEANING} and {@code CLOSING}. */
    @GuardedBy("this") private final Set<Claim> ending = new LinkedHashSet<>();

    @GuardedBy("this") private final Map<Path, Unused> unused = new TreeMap<>();

    /** The sum of the reservations of all claims that have not been released. */
    @GuardedBy("this") private long reservedBytes;

    /** The total of all reserved bytes that have been written. It only grows. */
    @GuardedBy("this") private long writtenBytes;

    record Unused(Path file, long bytes, Instant modified) {}

    /**
     * The files whose space can be reclaimed, now or soon.
     *
     * @param unused oldest first
     */
    record Reclaimable(List<Unused> unused, List<Claim> cleaning, List<Claim> closing) {}

    private enum State {
        IN_USE,
        /** A running thread is examining or deleting the file, so other threads may block until it is done. */
        CLEANING,
        /** The transfer has ended. The release may still need a thread, so no thread may block until then. */
        CLOSING,
        RELEASED
    }

    /** Returns a claim that is granted when all earlier claims on the file have been released. */
    synchronized Claim claim(Path file) {
        Claim claim = new Claim(file, latest.get(file));
        latest.put(file, claim);
        unused.remove(file);
        return claim;
    }

    /** Grants a claim to examine or delete a file on the current thread, unless the file is already claimed. */
    synchronized Optional<Claim> claimForCleaning(Path file) {
        if (latest.containsKey(file)) {
            return Optional.empty();
        }
        Claim claim = claim(file);
        claim.beginEnding(State.CLEANING);
        return Optional.of(claim);
    }

    synchronized long reservedBytes() {
        return reservedBytes;
    }

    synchronized long writtenBytes() {
        return writtenBytes;
    }

    synchronized Reclaimable reclaimable() {
        return new Reclaimable(
                unused.values().stream()
                        .sorted(Comparator.comparing(Unused::modified))
                        .toList(),
                ending.stream().filter(claim -> claim.state == State.CLEANING).toList(),
                ending.stream()
                        .filter(claim -> claim.state == State.CLOSING && !claim.isBlockedByTransfer())
                        .toList());
    }

    /** The exclusive right to access a file, from its grant to its release. */
    final class Claim {
        private final Path file;
        private final CompletionStage<?> granted;
        private final CompletableFuture<Void> released = new CompletableFuture<>();

        // Guarded by the FileClaims.
        private @Nullable Claim previous;
        private State state = State.IN_USE;

        /** Guarded by the FileClaims. Keeps its last value after the release. */
        private long reservation;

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

        /** Announces that the claim will be released as soon as the disk allows. Has no effect after the release. */
        void beginClosing() {
            beginEnding(State.CLOSING);
        }

        private void beginEnding(State next) {
            synchronized (FileClaims.this) {
                if (state == State.IN_USE) {
                    state = next;
                    ending.add(this);
                }
            }
        }

        /**
         * Returns whether a running transfer holds an earlier claim on the file. That happens in a relay, when two of its
         * members receive the same snapshot from one sender. No transfer may wait for such a claim, because it might be
         * waiting for itself.
         */
        private boolean isBlockedByTransfer() {
            return previous != null && (previous.state == State.IN_USE || previous.isBlockedByTransfer());
        }

        /**
         * Raises the reservation to {@code bytes}, if they are available.
         *
         * @param spareBytes reserved in addition, but at most a quarter of the space that remains
         * @param freeBytes the measured free space
         * @param writtenBefore {@link #writtenBytes} before that measurement, which may have missed the later writes
         * @return the space that is available to the claim, including its own reservation
         */
        long reserve(long bytes, long spareBytes, long freeBytes, long writtenBefore) {
            synchronized (FileClaims.this) {
                if (bytes <= reservation || state == State.RELEASED) {
                    return freeBytes;
                }
                long ofOthers = reservedBytes - reservation + writtenBytes - writtenBefore;
                long available = Math.max(0, freeBytes - ofOthers);
                if (available >= bytes) {
                    long raised = bytes + Math.min(spareBytes, (available - bytes) / 4);
                    reservedBytes += raised - reservation;
                    reservation = raised;
                }
                return available;
            }
        }

        /** Lowers the reservation by bytes that are now in the file. */
        void consume(long bytes) {
            synchronized (FileClaims.this) {
                if (state != State.RELEASED) {
                    long consumed = Math.min(bytes, reservation);
                    reservation -= consumed;
                    reservedBytes -= consumed;
                    writtenBytes += consumed;
                }
            }
        }

        /** Releases the reserved space that will never be written. */
        void releaseReservation() {
            consume(Long.MAX_VALUE);
        }

        long reservation() {
            synchronized (FileClaims.this) {
                return reservation;
            }
        }

        /**
         * Releases the granted claim and its reservation. Idempotent.
         *
         * @param remains the file, or null if it does not exist
         */
        void release(@Nullable Unused remains) {
            synchronized (FileClaims.this) {
                reservedBytes -= state == State.RELEASED ? 0 : reservation;
                state = State.RELEASED;
                previous = null;
                ending.remove(this);
                if (latest.remove(file, this) && remains != null) {
                    unused.put(file, remains);
                }
            }
            released.complete(null);
        }
    }
}
