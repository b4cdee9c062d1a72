package dev.rafthttp.internal.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.peer.SnapshotDelivery;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.internal.util.Failures;
import dev.rafthttp.internal.util.FatalErrors;
import dev.rafthttp.internal.util.Interrupts;
import dev.rafthttp.internal.util.SafeFiles;
import dev.rafthttp.spi.SnapshotReceiver;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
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
 * <p>Thread-safe; all methods block. The only purpose of the lock is to prevent the deletion of files that are in use.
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

    private final SnapshotReceiver receiver;

    @GuardedBy("this") private final Set<Path> inUse = new HashSet<>();

    private final AtomicReference<@Nullable Shortage> shortage = new AtomicReference<>();

    /**
     * A rejection of a snapshot for lack of space.
     *
     * @param nanoTime when it happened, by {@link System#nanoTime}
     * @param neededBytes the part of the snapshot that did not fit, as far as it was known
     */
    public record Shortage(long nanoTime, long neededBytes, long availableBytes) {}

    private record Unused(Path path, long sender, long group, long bytes, Instant modified) {}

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

    /** See {@link SnapshotReceiver#freeBytes}. */
    public long freeBytes() throws IOException {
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

    /** Returns a new temporary file, which the caller must discard. It is not created yet. */
    public StagedSnapshot stage() throws IOException {
        return new StagedSnapshot(this, receiver, newTemporary());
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

    /** Returns a new temporary path and marks it as in use. Uploads never resume from temporary files. */
    private Path newTemporary() throws IOException {
        Path file = root().resolve(PREFIX + UUID.randomUUID() + TEMPORARY_SUFFIX);
        acquire(file);
        return file;
    }

    synchronized void acquire(Path file) {
        inUse.add(file);
    }

    synchronized void release(Path file) {
        inUse.remove(file);
    }

    private synchronized boolean isInUse(Path file) {
        return inUse.contains(file);
    }

    synchronized void deleteIfUnused(Path file) throws IOException {
        if (!inUse.contains(file)) {
            Files.deleteIfExists(file);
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
        if (Files.notExists(root())) {
            return;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(root(), PREFIX + "*" + TEMPORARY_SUFFIX)) {
            for (Path file : files) {
                deleteIfUnused(file);
            }
        }
        delete(unused().stream().filter(file -> file.modified.plus(MAX_AGE).isBefore(now)));
    }

    /** Deletes a group's partial files that no upload is using. */
    void deleteUnused(long group) throws IOException {
        delete(unused().stream().filter(file -> file.group == group));
    }

    /** Deletes a sender's oldest partial files if it has too many. */
    void deleteExcess(MemberId sender) throws IOException {
        delete(unused().stream()
                .filter(file -> file.sender == sender.value())
                .sorted(Comparator.comparing(Unused::modified).reversed())
                .skip(SnapshotDelivery.MAX_PER_GROUP));
    }

    /**
     * Ensures that there is space for the given number of bytes. If necessary, deletes the oldest unused files.
     *
     * @param bytes unsigned
     * @return the number of bytes that may be written before the next call, at most {@link #STRIDE_BYTES}
     * @throws SnapshotRejectedException if deleting all unused files would not free enough space. No files are deleted
     *     in that case
     */
    long reserve(long bytes) throws IOException {
        SafeFiles.createDirectories(root());
        long needed = bytes < 0 ? Long.MAX_VALUE : bytes;
        long free = freeBytes();
        if (free < needed) {
            List<Unused> files = unused();
            long reclaimable = files.stream().mapToLong(Unused::bytes).sum();
            boolean isEnough = free + reclaimable >= needed;
            for (Iterator<Unused> oldest = files.iterator(); isEnough && free < needed && oldest.hasNext(); ) {
                deleteIfUnused(oldest.next().path);
                free = freeBytes();
            }
            if (free < needed) {
                long available = isEnough ? free : free + reclaimable;
                shortage.set(new Shortage(System.nanoTime(), needed, available));
                throw new SnapshotRejectedException(
                        RejectionReason.INSUFFICIENT_STORAGE,
                        "not enough disk space or quota: " + Long.toUnsignedString(bytes) + " more bytes needed, "
                                + available + " available");
            }
        }
        return Math.min(free, STRIDE_BYTES);
    }

    /** Returns the unused partial files, oldest first. */
    private List<Unused> unused() throws IOException {
        List<Unused> unused = new ArrayList<>();
        if (Files.notExists(root())) {
            return unused;
        }
        SafeFiles.list(root()).forEach((file, attributes) -> {
            Matcher name = PARTIAL.matcher(file.getFileName().toString());
            if (name.matches() && !isInUse(file)) {
                unused.add(new Unused(
                        file,
                        HexFormat.fromHexDigitsToLong(name.group(1)),
                        HexFormat.fromHexDigitsToLong(name.group(2)),
                        attributes.size(),
                        attributes.lastModifiedTime().toInstant()));
            }
        });
        unused.sort(Comparator.comparing(Unused::modified));
        return unused;
    }

    private void delete(Stream<Unused> files) throws IOException {
        for (Unused file : files.toList()) {
            deleteIfUnused(file.path);
        }
    }
}
