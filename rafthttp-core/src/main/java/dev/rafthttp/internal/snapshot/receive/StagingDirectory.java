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
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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

    /** The snapshots of unknown size that are being written, oldest first. */
    private final Deque<StagedSnapshot> unsized = new ConcurrentLinkedDeque<>();

    private final AtomicReference<@Nullable Shortage> shortage = new AtomicReference<>();

    /**
     * A rejection of a snapshot for lack of space.
     *
     * @param nanoTime when it happened, by {@link System#nanoTime}
     * @param neededBytes the part of the snapshot that did not fit, as far as it was known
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

    /** Returns the last rejection for lack of space, unless a snapshot that large has been stored since. Never blocks. */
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

    /** Whatever the receiver throws becomes a storage failure, which every caller must expect anyway. */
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

    /** See {@link FileClaims#claim}. Does not block. */
    Claim claim(Path file) {
        return claims.claim(file);
    }

    /** See {@link FileClaims#beginClosing}. Does not block. */
    void beginClosing(Claim claim) {
        claims.beginClosing(claim);
    }

    /** Releases a granted claim, even if this method throws. A file that still exists becomes unused. */
    void release(Claim claim) throws IOException {
        Unused remains = null;
        try {
            remains = examine(claim.file()).orElse(null);
        } finally {
            claims.release(claim, remains);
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

    /** Opens or creates a file that only its owner can read. */
    static FileChannel open(Path file) throws IOException {
        SafeFiles.createDirectories(file.toAbsolutePath().resolveSibling(""));
        return SafeFiles.openPrivate(
                file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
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
     * Reserves space for the next bytes of a file. If necessary, deletes the oldest unused files. If the bytes are
     * reserved already, only checks that other code has not used their space.
     *
     * @param bytes unsigned
     * @return the number of bytes that may be written before the next call, at most {@link #STRIDE_BYTES}
     * @throws RejectedException if deleting all unused files would not free enough space. No files are deleted
     *     in that case
     */
    long reserve(Claim claim, long bytes) throws IOException {
        return grant(claim, bytes, makeRoom(claim, bytes, 0));
    }

    /**
     * Like {@link #reserve}, for a caller that can also wait, without a thread, for files that are being closed.
     *
     * @throws SpacePendingException if the bytes may fit after that
     */
    long tryReserve(Claim claim, long bytes) throws IOException, SpacePendingException {
        Room room = makeRoom(claim, bytes, 0);
        if (mayFree(room.ending, needed(bytes) - room.bytes)) {
            throw new SpacePendingException(CompletableFuture.anyOf(releases(room.ending.stream())));
        }
        return grant(claim, bytes, room);
    }

    /**
     * Like {@link #reserve}, for a snapshot of unknown size. If space is short, it evicts those that began later, so
     * that they do not all fail half written.
     *
     * @param spareBytes reserved in addition if there is room, to save measurements
     */
    long reserveUnsized(StagedSnapshot snapshot, Claim claim, long bytes, long spareBytes) throws IOException {
        while (true) {
            // Look first, so that a snapshot that is deleted in between is either evicted or measured as free.
            List<StagedSnapshot> all = List.copyOf(unsized);
            Room room = makeRoom(claim, bytes, spareBytes);
            int age = all.indexOf(snapshot);
            if (room.bytes >= bytes || age < 0 || age == all.size() - 1) {
                return grant(claim, bytes, room);
            }
            all.get(all.size() - 1).evict();
        }
    }

    /** Ranks a snapshot of unknown size behind the current ones. Does not block. */
    void addUnsized(StagedSnapshot snapshot) {
        unsized.add(snapshot);
    }

    /** Does not block. */
    void removeUnsized(StagedSnapshot snapshot) {
        unsized.remove(snapshot);
    }

    /** See {@link FileClaims#consume}. Does not block. */
    void consume(Claim claim, long bytes) {
        claims.consume(claim, bytes);
    }

    /** Returns a rejection for lack of space if a full disk explains a storage failure, and otherwise that failure. */
    static IOException explain(IOException failure, Path file) {
        // WIRE: a sender recognizes etcd's text for a full disk, also where the response has no status for it.
        return SafeFiles.isOutOfSpace(failure, file)
                ? RejectedException.explained(
                        RejectionReason.INSUFFICIENT_STORAGE,
                        "no space left on device (" + Failures.brief(failure) + ")")
                : failure;
    }

    private static long needed(long unsignedBytes) {
        return unsignedBytes < 0 ? Long.MAX_VALUE : unsignedBytes;
    }

    /**
     * @param bytes the available space. If that is not enough, it includes the unused files
     * @param ending the claims whose release may add to it
     */
    private record Room(long bytes, List<Claim> ending) {}

    private Room makeRoom(Claim claim, long bytes, long spareBytes) throws IOException {
        SafeFiles.createDirectories(root());
        long needed = needed(bytes);
        long free = reserveIfFree(claim, needed, spareBytes);
        if (free >= needed) {
            return new Room(free, List.of());
        }
        list();
        while (true) {
            // Measure last, so that a file that is deleted in between cannot be missing from both figures.
            Reclaimable files = claims.reclaimable();
            free = reserveIfFree(claim, needed, spareBytes);
            if (free >= needed) {
                return new Room(free, List.of());
            }
            long unused = files.unused().stream().mapToLong(Unused::bytes).sum();
            if (unused >= needed - free) {
                delete(files.unused().stream().limit(1));
            } else if (mayFree(files.cleaning(), needed - free - unused)) {
                CompletableFuture.anyOf(releases(files.cleaning().stream())).join();
            } else {
                return new Room(
                        free + unused,
                        Stream.concat(files.cleaning().stream(), files.closing().stream())
                                .toList());
            }
        }
    }

    /** Measures the free space, and then does what {@link FileClaims#reserve} describes. */
    private long reserveIfFree(Claim claim, long bytes, long spareBytes) throws IOException {
        while (true) {
            long written = claims.writtenBytes();
            long available = claims.reserve(claim, bytes, spareBytes, freeBytes(), written);
            // What was written during the measurement may have been counted twice.
            if (available >= bytes || claims.writtenBytes() - written < bytes - available) {
                return available;
            }
        }
    }

    /** Returns whether the claims may hold that much space. A file that has lost its name may still hold any amount. */
    private boolean mayFree(List<Claim> ending, long bytes) throws IOException {
        long missing = bytes;
        for (Claim claim : ending) {
            missing -= claims.reservedBytes(claim);
            missing -= examine(claim.file()).map(Unused::bytes).orElse(missing);
            if (missing <= 0) {
                return true;
            }
        }
        return false;
    }

    private long grant(Claim claim, long bytes, Room room) throws RejectedException {
        if (room.bytes < needed(bytes)) {
            shortage.set(new Shortage(System.nanoTime(), needed(bytes), room.bytes));
            throw RejectedException.explained(
                    RejectionReason.INSUFFICIENT_STORAGE,
                    "not enough disk space or quota: " + Long.toUnsignedString(bytes) + " more bytes needed, "
                            + room.bytes + " available");
        }
        return Math.min(claims.reservedBytes(claim), Math.min(room.bytes, STRIDE_BYTES));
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
