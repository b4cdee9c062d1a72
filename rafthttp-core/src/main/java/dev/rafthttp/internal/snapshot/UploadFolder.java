package dev.rafthttp.internal.snapshot;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.snapshot.UploadRequest.Offer;
import dev.rafthttp.spi.FileSnapshotStore;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files of uploads, in the directory and within the quota of a store. A file that no upload uses stays for a later try, until it is
 * too old, its space is needed, or a later snapshot has arrived. Every method blocks. One thread at a time.
 */
final class UploadFolder {
    /** Raft offers a snapshot again within seconds, and a leader that restarts within minutes. */
    static final Duration MAX_AGE = Duration.ofHours(1);

    private static final Pattern PARTIAL = Pattern.compile(
            "upload-(\\p{XDigit}{16})-(?:group-(\\p{XDigit}{16})-)?\\p{XDigit}{16}-(\\p{XDigit}{16})\\.part");
    private static final String TAKEN_SUFFIX = ".taken";
    private static final HexFormat HEX = HexFormat.of();

    private final FileSnapshotStore store;
    private final SnapshotRetention retention;
    private final Predicate<Path> isInUse;

    private record Unused(Path path, long sender, long group, long index, long bytes, Instant modified) {}

    UploadFolder(FileSnapshotStore store, SnapshotRetention retention, Predicate<Path> isInUse) {
        this.retention = retention;
        this.store = store;
        this.isInUse = isInUse;
    }

    /** Each sender has files of its own, so that no member can alter another's upload. */
    Path pathOf(MemberId sender, Offer offer) {
        String group = offer.group() == Envelope.NO_GROUP ? "" : "group-" + HEX.toHexDigits(offer.group()) + "-";
        return store.directory()
                .resolve("upload-" + HEX.toHexDigits(sender.value()) + "-" + group + HEX.toHexDigits(offer.term()) + "-"
                        + HEX.toHexDigits(offer.index()) + ".part");
    }

    /** The name of a file while it is handed over. From then on no upload is resumed from it, because Raft may have heard of it. */
    static Path takenPathOf(Path partial) {
        return partial.resolveSibling(partial.getFileName() + TAKEN_SUFFIX);
    }

    /** Deletes what a crash has left in the middle of a hand-over. */
    void deleteTaken() throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(store.directory(), "upload-*" + TAKEN_SUFFIX)) {
            for (Path file : files) {
                Files.deleteIfExists(file);
            }
        }
    }

    void deleteExpired(Instant now) throws IOException {
        delete(unused().stream().filter(file -> file.modified.plus(MAX_AGE).isBefore(now)));
    }

    /** Deletes what a snapshot has made useless. */
    void deleteUpTo(long group, long index) throws IOException {
        delete(unused().stream().filter(file -> file.group == group && Long.compareUnsigned(file.index, index) <= 0));
    }

    /** @throws UploadRefusedException if the sender has used up its share of the directory */
    void admit(MemberId sender, Path partial) throws UploadRefusedException {
        try {
            retention.admit(sender, Files.exists(partial) ? Files.size(partial) : 0);
        } catch (IOException e) {
            throw new UploadRefusedException(Refusal.INSUFFICIENT_STORAGE, String.valueOf(e.getMessage()));
        }
    }

    /** Keeps only the newest files of a sender. */
    void deleteExcess(MemberId sender) throws IOException {
        delete(unused().stream()
                .filter(file -> file.sender == sender.value())
                .sorted(Comparator.comparing(Unused::modified).reversed())
                .skip(Peer.MAX_SNAPSHOTS));
    }

    /**
     * Makes space, by deleting the oldest files that no upload uses, and then the snapshots that the receiver gives up.
     *
     * @return how many bytes are free then
     * @throws UploadRefusedException if not even deleting all would do. Then none is deleted
     */
    long requireFree(long bytes) throws IOException {
        long free = store.freeBytes();
        if (free >= bytes) {
            return free;
        }
        List<Unused> files = unused();
        long available = free + files.stream().mapToLong(Unused::bytes).sum() + retention.evictableBytes();
        for (Iterator<Unused> oldest = files.iterator(); available >= bytes && free < bytes && oldest.hasNext(); ) {
            Files.deleteIfExists(oldest.next().path);
            free = store.freeBytes();
        }
        if (free < bytes && available >= bytes) {
            retention.evict(bytes);
            free = store.freeBytes();
        }
        if (free < bytes) {
            throw new UploadRefusedException(
                    Refusal.INSUFFICIENT_STORAGE,
                    bytes + " more bytes are needed, and the disk and the quota allow "
                            + (available < bytes ? available : free));
        }
        return free;
    }

    /** The oldest first. */
    private List<Unused> unused() throws IOException {
        List<Unused> unused = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(store.directory())) {
            for (Path file : files) {
                Matcher name = PARTIAL.matcher(file.getFileName().toString());
                if (name.matches() && !isInUse.test(file)) {
                    unused.add(new Unused(
                            file,
                            HexFormat.fromHexDigitsToLong(name.group(1)),
                            name.group(2) == null ? Envelope.NO_GROUP : HexFormat.fromHexDigitsToLong(name.group(2)),
                            HexFormat.fromHexDigitsToLong(name.group(3)),
                            Files.size(file),
                            Files.getLastModifiedTime(file).toInstant()));
                }
            }
        }
        unused.sort(Comparator.comparing(Unused::modified));
        return unused;
    }

    private static void delete(Stream<Unused> files) throws IOException {
        for (Unused file : files.toList()) {
            Files.deleteIfExists(file.path);
        }
    }
}
