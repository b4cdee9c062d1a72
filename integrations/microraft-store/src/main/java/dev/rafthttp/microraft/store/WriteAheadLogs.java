package dev.rafthttp.microraft.store;

import static dev.rafthttp.microraft.store.Manifest.BLOCK_BYTES;
import static dev.rafthttp.microraft.store.Manifest.HEADER_BYTES;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * RocksDB's write-ahead logs, which have the format of the {@link Manifest}. Immutable.
 *
 * <p>RocksDB 11.8 loops forever if a torn write has given a record the type of a recycled log, in a log that is not
 * one. So the store cuts a log within a header of a foreign type. Recovery then stops there, as at any other torn
 * record. {@code DamageTest} tries those types.
 */
final class WriteAheadLogs {
    /** An ordinary log has the types up to this one. The next four are those of the logs that version 0.2.0 recycled. */
    private static final int LAST_ORDINARY_TYPE = 4;

    private static final int LAST_RECYCLED_TYPE = 8;
    private static final long WHOLE = -1;

    /** The length to which each log must be cut, or {@link #WHOLE}. */
    private final Map<Path, Long> lengths = new HashMap<>();

    WriteAheadLogs(Path database) throws IOException {
        try (DirectoryStream<Path> logs = Files.newDirectoryStream(database, "[0-9]*.log")) {
            for (Path log : logs) {
                lengths.put(log, findForeignType(log));
            }
        }
    }

    /** Needs no checksums, because whatever follows a damaged record is lost anyway. */
    private static long findForeignType(Path log) throws IOException {
        byte[] block = new byte[BLOCK_BYTES];
        ByteBuffer fields = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
        try (InputStream input = Files.newInputStream(log)) {
            int size = BLOCK_BYTES;
            for (long offset = 0; size == BLOCK_BYTES; offset += BLOCK_BYTES) {
                size = input.readNBytes(block, 0, BLOCK_BYTES);
                int start = 0;
                while (start + HEADER_BYTES <= size) {
                    int type = Byte.toUnsignedInt(block[start + HEADER_BYTES - 1]);
                    if (type > LAST_ORDINARY_TYPE) {
                        boolean isRecycled = offset + start == 0 && type <= LAST_RECYCLED_TYPE;
                        return isRecycled ? WHOLE : offset + start + HEADER_BYTES - 1;
                    }
                    start += HEADER_BYTES + fields.getChar(start + Integer.BYTES);
                }
            }
        }
        return WHOLE;
    }

    boolean needCutting() {
        return lengths.values().stream().anyMatch(length -> length != WHOLE);
    }

    /** Provides the logs in another directory, as they will be after {@link #cut}. */
    void copyCut(Path directory) throws IOException {
        for (Map.Entry<Path, Long> log : lengths.entrySet()) {
            Path copy = directory.resolve(log.getKey().getFileName());
            if (log.getValue() == WHOLE) {
                Files.createSymbolicLink(copy, log.getKey().toAbsolutePath());
            } else {
                Manifest.cut(Files.copy(log.getKey(), copy), log.getValue());
            }
        }
    }

    void cut() throws IOException {
        for (Map.Entry<Path, Long> log : lengths.entrySet()) {
            if (log.getValue() != WHOLE) {
                Manifest.cut(log.getKey(), log.getValue());
            }
        }
    }
}
