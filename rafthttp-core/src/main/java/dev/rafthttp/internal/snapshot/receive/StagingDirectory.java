package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.snapshot.receive.FileClaims.Claim;
import dev.rafthttp.internal.snapshot.receive.FileClaims.Reclaimable;
import dev.rafthttp.internal.snapshot.receive.FileClaims.Unused;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Owns the directory of a {@link SnapshotReceiver}: creates it when needed, and enforces its space limit for all
 * snapshots in transit, incoming and outgoing. An unused partial file is kept so that its upload can resume. It is
 * deleted when it expires, when its space is needed, or when another upload of its group is complete. The transports of a relay
 * share one instance.
 *
 * <p>A transfer reserves space before it writes. It never waits for the space of a running transfer, because two
 * sidecars that send each other snapshots could then wait forever.
 *
 * <p>The directory may also hold thousands of the node's own snapshots. It is therefore listed only by the periodic
 * cleanup and when space is short, and {@link FileClaims} remembers the unused files in between.
 *
 * <p>Thread-safe. Methods block unless noted otherwise, but never while they hold a lock.
 */
public final class StagingDirectory {
    /**
     * How long an unused partial file is kept. Raft retries a snapshot within seconds, or within minutes if the leader
     * restarts.
     */
    static final Duration MAX_AGE = Duration.ofHours(1);

    /** The file is synced and the free space is checked each time this many bytes have been written. */
    static final long STRIDE_BYTES = 8 << 20;

    private static final String PREFIX = "upload-";
    private static final String TEMPORARY_SUFFIX = ".tmp";
    private static final Pattern PARTIAL =
            Pattern.compile(PREFIX + "(\\p{XDigit}{16})-(\\p{XDigit}{16})-\\p{XDigit}{16}-\\p{XDigit}{16}\\.part");

    // The capturing groups of that pattern.
    private static final int SENDER = 1;
    private static final int GROUP = 2;

    private final SnapshotReceiver receiver;
    private final FileClaims claims = new FileClaims();
    private volatile boolean isListed;

    /** The files of unknown size that are being written, oldest first. */
    private final Deque<StagedFile> unsized = new ConcurrentLinkedDeque<>();

    private final AtomicReference<@Nullable Shortage> shortage = new AtomicReference<>();

    /**
     * A rejection of a snapshot for lack of space.
     *
     * @param nanoTime when it happened, by {@link System#nanoTime}
     * @param neededBytes the size of the reservation that failed
     */
    public record Shortage(long nanoTime, long neededBytes, long availableBytes) {}

    public StagingDirectory(SnapshotReceiver receiver) {
        this.receiver = receiver;
    }

    private Path root() throws IOException {
        return callReceiver("directory", () -> Objects.requireNonNull(receiver.directory(), "it returned null"));
    }

    /** Returns the size of all files in the directory. */
    public long usedBytes() throws IOException {
        return SafeFiles.list(root()).values().stream()
                .mapToLong(BasicFileAttributes::size)
                .sum();
    }

    /** Returns the last rejection for lack of space, until a snapshot of that size has been stored. Never blocks. */
    public Optional<Shortage> shortage() {
        return Optional.ofNullable(shortage.get());
    }

    /** Records that a snapshot has been stored completely. */
    void stored(long bytes) {
        shortage.updateAndGet(last -> last == null || last.neededBytes <= bytes ? null : last);
    }

    /** Returns the {@linkplain SnapshotReceiver#freeBytes free space} that no transfer has reserved. */
    public long availableBytes() throws IOException {
        long reserved = claims.reservedBytes();
        return Math.max(0, freeBytes() - reserved);
    }

    private long freeBytes() throws IOException {
        return callReceiver("freeBytes", receiver::freeBytes);
    }

    /** Converts whatever the receiver throws to an {@link IOException}, which every caller already handles. */
    private static <T> T callReceiver(String name, Interrupts.Call<T, IOException> method) throws IOException {
        try {
            return Interrupts.callUserCode(method);
        } catch (IOException e) {
            throw e;
        } catch (Throwable e) {
            FatalErrors.report(e);
            throw new IOException("SnapshotReceiver." + name + " failed: " + Failures.brief(e), e);
        }
    }

    /** Returns a new temporary file, which the caller must discard. It is not created yet, and never resumed. */
    public StagedSnapshot stage() throws IOException {
        return new StagedSnapshot(this, receiver, claim(root().resolve(temporaryName())));
    }

    /**
     * Returns the path of an upload's partial file. The path includes the sender, so that one member cannot modify
     * another member's upload.
     */
    Path pathOf(MemberId sender, Offer offer) throws IOException {
        String name = LongStream.of(sender.value(), offer.group(), offer.term(), offer.index())
                .mapToObj(HexFormat.of()::toHexDigits)
                .collect(Collectors.joining("-", PREFIX, ".part"));
        return root().resolve(name);
    }

    private static String temporaryName() {
        return PREFIX + UUID.randomUUID() + TEMPORARY_SUFFIX;
    }

    /** Claims a file, which the caller must close. Does not block; see {@link FileClaims#claim}. */
    StagedFile claim(Path file) {
        return new StagedFile(this, claims.claim(file));
    }

    /** Releases a granted claim, even if this method throws. A file that still exists becomes unused. */
    void release(Claim claim) throws IOException {
        Unused remains = null;
        try {
            remains = examine(claim.file()).orElse(null);
        } finally {
            claim.release(remains);
        }
    }

    private static Optional<Unused> examine(Path file) throws IOException {
        try {
            BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(
                    new Unused(file, found.size(), found.lastModifiedTime().toInstant()));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** Deletes expired partial files, and temporary files left by a crash. */
    public void deleteExpired(Instant now) throws IOException {
        list();
        delete(unused().filter(found ->
                isTemporary(found.file()) || found.modified().plus(MAX_AGE).isBefore(now)));
    }

    /** Returns a stage that completes when the group's ended uploads have released their files. Does not block. */
    CompletionStage<?> closed(long group) {
        return CompletableFuture.allOf(releases(
                claims.reclaimable().closing().stream().filter(claim -> isPartial(claim.file(), GROUP, group))));
    }

    /** Deletes a group's partial files that no upload is using, and temporary files left by a crash. */
    void deleteUnused(long group) throws IOException {
        if (!isListed) {
            list();
        }
        Predicate<Path> isAbandoned = file -> isTemporary(file) || isPartial(file, GROUP, group);
        while (true) {
            Reclaimable files = claims.reclaimable();
            List<Unused> unused = files.unused().stream()
                    .filter(found -> isAbandoned.test(found.file()))
                    .toList();
            CompletableFuture<?>[] cleaned =
                    releases(files.cleaning().stream().filter(claim -> isAbandoned.test(claim.file())));
            if (unused.isEmpty() && cleaned.length == 0) {
                return;
            }
            delete(unused.stream());
            CompletableFuture.allOf(cleaned).join();
        }
    }

    /** Deletes a sender's oldest partial files if it has too many. */
    void deleteExcess(MemberId sender) throws IOException {
        delete(unused().filter(found -> isPartial(found.file(), SENDER, sender.value()))
                .sorted(Comparator.comparing(Unused::modified).reversed())
                .skip(SnapshotLimits.MAX_PER_GROUP));
    }

    /**
     * Reserves space for the next bytes of a file, and reclaims space if necessary. If the bytes are reserved already,
     * only checks that other code has not used their space.
     *
     * @param bytes unsigned
     * @param spareBytes reserved in addition if there is room, to save measurements
     * @return the number of bytes that may be written before the next call, at most {@link #STRIDE_BYTES}
     * @throws RejectedException if the bytes do not fit. For an upload, it may only mean that the directory {@linkplain
     *     #isBusy is busy}. No unused file is deleted in either case
     */
    long reserve(StagedFile file, long bytes, long spareBytes) throws IOException {
        SafeFiles.createDirectories(root());
        long needed = bytes < 0 ? Long.MAX_VALUE : bytes;
        long free = reserveIfFree(file.claim(), needed, spareBytes);
        if (free < needed) {
            list();
        }
        while (free < needed) {
            // Measure last, so that a file that is deleted in between cannot be missing from both figures.
            List<StagedFile> younger = youngerUnsized(file);
            Reclaimable files = claims.reclaimable();
            free = reserveIfFree(file.claim(), needed, spareBytes);
            if (free >= needed) {
                break;
            }
            long available =
                    free + files.unused().stream().mapToLong(Unused::bytes).sum();
            long missing = needed - available;
            if (missing <= 0) {
                delete(files.unused().stream().limit(1));
            } else if (mayFree(files.cleaning().stream(), missing)) {
                CompletableFuture.anyOf(releases(files.cleaning().stream())).join();
            } else if (!younger.isEmpty()) {
                // The oldest snapshot of unknown size wins. Otherwise they could all fail half written.
                younger.get(younger.size() - 1).evict();
            } else if (nameOf(file.path()).matches()
                    && mayFree(Stream.concat(files.cleaning().stream(), files.closing().stream()), missing)) {
                // Only an upload can wait for a closing file, because it needs no thread to wait.
                throw RejectedException.explained(
                        RejectionReason.SNAPSHOTS_TOO_MANY, "waiting for the disk space of an ended transfer");
            } else {
                shortage.set(new Shortage(System.nanoTime(), needed, available));
                throw RejectedException.explained(
                        RejectionReason.INSUFFICIENT_STORAGE,
                        "not enough disk space or quota: " + Long.toUnsignedString(bytes) + " more bytes needed, "
                                + available + " available");
            }
        }
        return Math.min(file.claim().reservation(), Math.min(free, STRIDE_BYTES));
    }

    /** Returns whether a rejected reservation may succeed once the file of an ended transfer has been closed. */
    static boolean isBusy(RejectedException rejected) {
        return rejected.rejection().reason() == RejectionReason.SNAPSHOTS_TOO_MANY;
    }

    /** Registers a file of unknown size, which older ones may evict. Does not block. */
    void addUnsized(StagedFile file) {
        unsized.add(file);
    }

    /** Does not block. */
    void removeUnsized(StagedFile file) {
        unsized.remove(file);
    }

    /** Returns the files of unknown size that were created after this one. Empty if its own size is known. */
    private List<StagedFile> youngerUnsized(StagedFile file) {
        return unsized.stream().dropWhile(other -> !other.equals(file)).skip(1).toList();
    }

    /** Measures the free space, and then calls {@link Claim#reserve}. */
    private long reserveIfFree(Claim claim, long bytes, long spareBytes) throws IOException {
        while (true) {
            long written = claims.writtenBytes();
            long available = claim.reserve(bytes, spareBytes, freeBytes(), written);
            // Bytes that were written during the measurement may have been counted twice. Measure again if that
            // matters.
            if (available >= bytes || claims.writtenBytes() - written < bytes - available) {
                return available;
            }
        }
    }

    /**
     * Returns whether releasing the claims could free this many bytes. A file that was deleted or renamed, but is not
     * closed yet, cannot be measured, and is assumed to be large enough.
     */
    private static boolean mayFree(Stream<Claim> ending, long bytes) throws IOException {
        long missing = bytes;
        for (Claim claim : ending.toList()) {
            missing -= claim.reservation();
            missing -= examine(claim.file()).map(Unused::bytes).orElse(missing);
            if (missing <= 0) {
                return true;
            }
        }
        return false;
    }

    private static CompletableFuture<?>[] releases(Stream<Claim> claims) {
        return claims.map(Claim::released).toArray(CompletableFuture<?>[]::new);
    }

    /** Updates the unused files from the directory, which an earlier process or other code may have changed. */
    private void list() throws IOException {
        Set<Path> files = unused().map(Unused::file).collect(Collectors.toCollection(TreeSet::new));
        if (!Files.notExists(root())) {
            try (DirectoryStream<Path> found = Files.newDirectoryStream(
                    root(), file -> isTemporary(file) || nameOf(file).matches())) {
                found.forEach(files::add);
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
        for (Path file : files) {
            Optional<Claim> claim = claims.claimForCleaning(file);
            if (claim.isPresent()) {
                release(claim.get());
            }
        }
        isListed = true;
    }

    private static boolean isTemporary(Path file) {
        String name = String.valueOf(file.getFileName());
        return name.startsWith(PREFIX) && name.endsWith(TEMPORARY_SUFFIX);
    }

    private static Matcher nameOf(Path file) {
        return PARTIAL.matcher(String.valueOf(file.getFileName()));
    }

    /** Returns whether it is a partial file with the given {@link #SENDER} or {@link #GROUP}. */
    private static boolean isPartial(Path file, int field, long value) {
        Matcher name = nameOf(file);
        return name.matches() && HexFormat.fromHexDigitsToLong(name.group(field)) == value;
    }

    private Stream<Unused> unused() {
        return claims.reclaimable().unused().stream();
    }

    /** Deletes those of the files that are still unused. */
    private void delete(Stream<Unused> files) throws IOException {
        for (Unused found : files.toList()) {
            Optional<Claim> claim = claims.claimForCleaning(found.file());
            if (claim.isPresent()) {
                try {
                    Files.deleteIfExists(found.file());
                } finally {
                    release(claim.get());
                }
            }
        }
    }
}
