package dev.rafthttp.internal.snapshot.receive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.io.SafeFiles;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.SnapshotLimits;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Owns the directory of a {@link SnapshotReceiver}: creates it when needed, and enforces its space limit for all
 * snapshots in transit, incoming and outgoing. An unused partial file is kept so that its upload can resume. It is
 * deleted when it expires, when its space is needed, or when another upload of its group is complete. The transports
 * of a relay share one instance.
 *
 * <p>Each file is <em>claimed</em> by one {@link StagedFile} at a time, and only that object writes or deletes it. Disk
 * access therefore needs no shared lock, and delays only the file's next claim. An unused file has a placeholder claim,
 * which a transfer can take over or evict.
 *
 * <p>A transfer reserves space before it writes. It never waits for the space of a running transfer, because two
 * sidecars that send each other snapshots could then wait forever.
 *
 * <p>The directory may also hold thousands of the node's own snapshots. It is therefore listed only by the periodic
 * cleanup and when space is short, and the unused files are remembered in between.
 *
 * <p>Thread-safe. Methods block unless noted otherwise, but never while they hold the directory's lock.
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
    private volatile boolean isListed;

    /** The claims that have not been released, oldest first, with the bytes that each has reserved but not written. */
    @GuardedBy("this") private final Map<StagedFile, Long> claims = new LinkedHashMap<>();

    /** The total of all reserved bytes that have been written. It only grows. */
    @GuardedBy("this") private long writtenBytes;

    private final AtomicReference<@Nullable Shortage> shortage = new AtomicReference<>();

    /**
     * A rejection of a snapshot for lack of space.
     *
     * @param nanoTime when it happened, by {@link System#nanoTime}
     * @param neededBytes the size of the reservation that failed
     */
    public record Shortage(long nanoTime, long neededBytes, long availableBytes) {}

    private record Unused(StagedFile file, long bytes, Instant modified) {}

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
        long reserved = reservedBytes();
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
        return new StagedSnapshot(this, receiver, claim(root().resolve(PREFIX + UUID.randomUUID() + TEMPORARY_SUFFIX)));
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

    // Claims.

    /** Claims a file, which the caller must close. The claim is granted after all earlier ones. Does not block. */
    synchronized StagedFile claim(Path path) {
        CompletionStage<?> granted = CompletableFuture.completedStage(path);
        for (StagedFile earlier : claimsOn(path::equals)) {
            if (earlier.takeOver()) {
                claims.remove(earlier);
            } else {
                granted = earlier.released();
            }
        }
        StagedFile file = new StagedFile(this, path, granted, false);
        claims.put(file, 0L);
        return file;
    }

    /**
     * Removes a claim and its reservation. Does not block.
     *
     * @param isKept whether the file remains on disk, and so becomes unused
     */
    synchronized void release(StagedFile file, boolean isKept) {
        claims.remove(file);
        if (isKept) {
            addUnused(file.path());
        }
    }

    /** Gives a file a placeholder claim, unless it is claimed already. */
    private synchronized void addUnused(Path path) {
        if (claimsOn(path::equals).isEmpty()) {
            claims.put(new StagedFile(this, path, CompletableFuture.completedStage(path), true), 0L);
        }
    }

    private synchronized List<StagedFile> claimsOn(Predicate<Path> paths) {
        return claims.keySet().stream().filter(file -> paths.test(file.path())).toList();
    }

    /**
     * Returns the claims that will be released as soon as the disk allows. That excludes a claim that is queued behind
     * a running transfer, which happens when two members of a relay receive the same snapshot from one sender. A
     * transfer that waited for such a claim might be waiting for itself.
     */
    private List<StagedFile> closing(Predicate<Path> paths) {
        Set<Path> inUse = new HashSet<>();
        List<StagedFile> closing = new ArrayList<>();
        for (StagedFile file : claimsOn(paths)) {
            if (!file.isClosing()) {
                inUse.add(file.path());
            } else if (!inUse.contains(file.path())) {
                closing.add(file);
            }
        }
        return closing;
    }

    /** Returns a stage that completes when the group's ended uploads have released their files. Does not block. */
    CompletionStage<?> closed(long group) {
        return CompletableFuture.allOf(closing(path -> isPartial(path, GROUP, group)).stream()
                .map(StagedFile::released)
                .toArray(CompletableFuture<?>[]::new));
    }

    // Unused files.

    /** Deletes expired partial files, and temporary files left by a crash. */
    public void deleteExpired(Instant now) throws IOException {
        list();
        for (Unused found : unused(path -> true)) {
            if (isTemporary(found.file.path()) || found.modified.plus(MAX_AGE).isBefore(now)) {
                found.file.evict();
            }
        }
    }

    /** Deletes a group's partial files that no upload is using, and temporary files left by a crash. */
    void deleteUnused(long group) throws IOException {
        if (!isListed) {
            list();
        }
        unused(path -> isTemporary(path) || isPartial(path, GROUP, group)).forEach(found -> found.file.evict());
    }

    /** Deletes a sender's oldest partial files if it has too many. */
    void deleteExcess(MemberId sender) throws IOException {
        List<Unused> own = unused(path -> isPartial(path, SENDER, sender.value()));
        own.subList(0, Math.max(0, own.size() - SnapshotLimits.MAX_PER_GROUP)).forEach(found -> found.file.evict());
    }

    /** Returns the matching unused files, oldest first. Waits for those that another thread is deleting. */
    private List<Unused> unused(Predicate<Path> paths) throws IOException {
        List<Unused> unused = new ArrayList<>();
        for (StagedFile file : claimsOn(paths)) {
            if (file.isPlaceholder()) {
                // Evicting a missing file removes its placeholder, or waits until a running deletion frees its space.
                examine(file.path())
                        .map(found -> new Unused(
                                file, found.size(), found.lastModifiedTime().toInstant()))
                        .ifPresentOrElse(unused::add, file::evict);
            }
        }
        unused.sort(Comparator.comparing(Unused::modified));
        return unused;
    }

    /** Finds the unused files that an earlier process has left, or whose deletion has failed. */
    private void list() throws IOException {
        Set<Path> files = new TreeSet<>();
        if (!Files.notExists(root())) {
            try (DirectoryStream<Path> found = Files.newDirectoryStream(
                    root(), file -> isTemporary(file) || nameOf(file).matches())) {
                found.forEach(files::add);
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
        // Thousands of the files may be claimed, and each addition scans all claims.
        claimsOn(files::contains).forEach(claimed -> files.remove(claimed.path()));
        files.forEach(this::addUnused);
        isListed = true;
    }

    // Space.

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
        long free = reserveIfFree(file, needed, spareBytes);
        if (free < needed) {
            list();
        }
        while (free < needed) {
            List<StagedFile> younger = youngerUnsized(file);
            // Only an upload can wait for a closing file, because it needs no thread to wait.
            long closingBytes = nameOf(file.path()).matches() ? closingBytes() : 0;
            List<Unused> unused = unused(path -> true);
            // Measure last, so that a file that is deleted meanwhile counts as reclaimable, as free, or as both.
            free = reserveIfFree(file, needed, spareBytes);
            if (free >= needed) {
                break;
            }
            long available = free + unused.stream().mapToLong(Unused::bytes).sum();
            if (available >= needed) {
                unused.get(0).file.evict();
            } else if (!younger.isEmpty()) {
                // The oldest snapshot of unknown size wins. Otherwise they could all fail half written.
                younger.get(younger.size() - 1).evict();
            } else if (closingBytes >= needed - available) {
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
        return Math.min(reservation(file), Math.min(free, STRIDE_BYTES));
    }

    /** Returns whether a rejected reservation may succeed once the file of an ended transfer has been closed. */
    static boolean isBusy(RejectedException rejected) {
        return rejected.rejection().reason() == RejectionReason.SNAPSHOTS_TOO_MANY;
    }

    /** Returns the incomplete files of unknown size that are younger than this one. Empty if its size is known. */
    private List<StagedFile> youngerUnsized(StagedFile file) {
        return claimsOn(path -> true).stream()
                .filter(StagedFile::isGrowingUnsized)
                .dropWhile(other -> !other.equals(file))
                .skip(1)
                .toList();
    }

    /**
     * Returns the space that the closing files occupy or have reserved. A file that was deleted or renamed, but is not
     * closed yet, cannot be measured, and is assumed to be large enough for any snapshot.
     */
    private long closingBytes() throws IOException {
        long bytes = 0;
        for (StagedFile file : closing(path -> true)) {
            bytes += reservation(file);
            Optional<BasicFileAttributes> found = examine(file.path());
            if (found.isEmpty()) {
                return Long.MAX_VALUE;
            }
            bytes += found.get().size();
        }
        return bytes;
    }

    /**
     * Measures the free space, and raises a file's reservation to {@code bytes} if they are available.
     *
     * @param spareBytes reserved in addition, but at most a quarter of the space that remains
     * @return the space that is available to the file, including its own reservation
     */
    private long reserveIfFree(StagedFile file, long bytes, long spareBytes) throws IOException {
        while (true) {
            long writtenBefore = writtenBytes();
            long free = freeBytes();
            synchronized (this) {
                Long own = claims.get(file);
                if (own == null || bytes <= own) {
                    return free;
                }
                // The measurement may or may not include the bytes that were written while it ran.
                long uncertain = writtenBytes - writtenBefore;
                long available = Math.max(0, free - (reservedBytes() - own) - uncertain);
                if (available >= bytes) {
                    claims.put(file, bytes + Math.min(spareBytes, (available - bytes) / 4));
                    return available;
                }
                // Measure again only if those bytes could make the difference.
                if (uncertain < bytes - available) {
                    return available;
                }
            }
        }
    }

    /** Lowers a file's reservation by bytes that it has written, or will never write. Does not block. */
    synchronized void consume(StagedFile file, long bytes) {
        long reserved = reservation(file);
        long consumed = Math.min(bytes, reserved);
        claims.replace(file, reserved - consumed);
        writtenBytes += consumed;
    }

    private synchronized long reservation(StagedFile file) {
        return claims.getOrDefault(file, 0L);
    }

    private synchronized long reservedBytes() {
        return claims.values().stream().mapToLong(Long::longValue).sum();
    }

    private synchronized long writtenBytes() {
        return writtenBytes;
    }

    private static Optional<BasicFileAttributes> examine(Path file) throws IOException {
        try {
            return Optional.of(Files.readAttributes(file, BasicFileAttributes.class));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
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
}
