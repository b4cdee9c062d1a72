package dev.rafthttp.microraft.store;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys of format version 1. {@link ReplicaFormat} describes the values.
 *
 * <p>A replica's key consists of its group, a kind, a log index, a chunk index and a piece number, all big-endian, so
 * that a group, a log or a snapshot is one range. A value above {@value #PIECE_BYTES} bytes is split into pieces whose
 * numbers count up to {@link #LAST_PIECE}, so a value is complete if it has that piece.
 */
final class Keys {
    /** Limits the native memory that a large value needs, and how long it delays other groups' writes. */
    static final int PIECE_BYTES = 1 << 20;

    static final int LAST_PIECE = 0xffff;

    /** The number of the last batch. Like the next key, it sorts before all keys of replicas. */
    static final byte[] LAST_BATCH = {0};

    /** A counter that each batch increments. If it is below the last batch's number, an earlier batch is missing. */
    static final byte[] BATCH_COUNT = {0, 0};

    /**
     * Marks a deleted replica, whose ID takes the place of the log index. It lies outside {@link #ofGroup}, so it
     * outlives the replica's data.
     */
    static final byte TOMBSTONE = 0;

    static final byte ENDPOINT = 1;
    static final byte INITIAL_MEMBERS = 2;
    static final byte TERM = 3;
    static final byte SNAPSHOT = 4;
    static final byte CHUNK = 5;
    static final byte ENTRY = 6;

    /** Marks a replica that lacks an entry that it has acknowledged. Version 0.3 ignores it. */
    static final byte LOSS = 7;

    private static final int INDEX_OFFSET = Long.BYTES + 1;
    private static final int PIECE_OFFSET = INDEX_OFFSET + Long.BYTES + Integer.BYTES;

    /** The keys from {@code start} to just before {@code end}. */
    static final class Range {
        final byte[] start;
        final byte[] end;

        Range(byte[] start, byte[] end) {
            this.start = start;
            this.end = end;
        }
    }

    private Keys() {}

    /** Returns what the keys of a value's pieces begin with. */
    static byte[] of(long group, byte kind, long index, int chunk) {
        return ByteBuffer.allocate(PIECE_OFFSET)
                .putLong(group)
                .put(kind)
                .putLong(index)
                .putInt(chunk)
                .array();
    }

    static byte[] of(long group, byte kind) {
        return of(group, kind, 0, 0);
    }

    static byte[] withPiece(byte[] key, int piece) {
        byte[] whole = Arrays.copyOf(key, PIECE_OFFSET + Character.BYTES);
        ByteBuffer.wrap(whole).putChar(PIECE_OFFSET, (char) piece);
        return whole;
    }

    static Range ofGroup(long group) {
        return new Range(of(group, ENDPOINT), of(group, Byte.MAX_VALUE));
    }

    static byte[] ofTombstone(long group, long replica) {
        return withPiece(of(group, TOMBSTONE, replica, 0), LAST_PIECE);
    }

    static Range ofTombstones(long group) {
        return new Range(of(group, TOMBSTONE), of(group, ENDPOINT));
    }

    /** Returns the entries or chunks whose log index is in the given inclusive range. */
    static Range ofIndexes(long group, byte kind, long first, long last) {
        return new Range(of(group, kind, first, 0), of(group, kind, last, -1));
    }

    static Range ofChunk(long group, long index, int chunk) {
        return new Range(of(group, CHUNK, index, chunk), of(group, CHUNK, index, chunk + 1));
    }

    static long group(byte[] key) {
        return ByteBuffer.wrap(key).getLong();
    }

    static long index(byte[] key) {
        return ByteBuffer.wrap(key).getLong(INDEX_OFFSET);
    }

    static boolean isLastPiece(byte[] key) {
        return ByteBuffer.wrap(key).getChar(PIECE_OFFSET) == LAST_PIECE;
    }

    /** Encodes the value of {@link #LAST_BATCH} or {@link #BATCH_COUNT}. The byte order is that of RocksDB's counters. */
    static byte[] encodeCount(long number) {
        return ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(number)
                .array();
    }

    static long decodeCount(byte @Nullable [] number) {
        return number == null
                ? 0
                : ByteBuffer.wrap(number).order(ByteOrder.LITTLE_ENDIAN).getLong();
    }
}
