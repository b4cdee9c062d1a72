package dev.rafthttp.internal.codec;

import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The three-byte block header: 2 bits for the kind, 18 bits for the length, and 4 check bits. Without the check bits, a
 * corrupted length could make the reader of a low-traffic stream wait for hours for the rest of the block.
 */
final class BlockHeader {
    static final int BYTES = 3;
    static final int CHECKSUM_BYTES = Integer.BYTES;

    /** Maximum uncompressed size of a block. */
    static final int MAX_FRAME_BYTES = FrameBuffer.PIECE_BYTES;

    /**
     * Blocks up to this size are compressed on the calling thread, which is faster than handing them to another thread
     * and back.
     */
    static final int SMALL_FRAME_BYTES = 16 << 10;

    private static final int LENGTH_BITS = 18;
    private static final int CHECK_BITS = 4;

    /** The modulus for the check bits. It is an odd prime, so that every single-bit error is detected. */
    private static final int MODULUS = 13;

    private static final Kind[] KINDS = Kind.values();

    /** WIRE: the block header stores the ordinal, so the constants must not be reordered. */
    enum Kind {
        PLAIN(MAX_FRAME_BYTES, MAX_FRAME_BYTES),
        COMPRESSED_SMALL(SMALL_FRAME_BYTES, Compression.maxCompressedBytes(SMALL_FRAME_BYTES)),
        COMPRESSED_LARGE(MAX_FRAME_BYTES, Compression.maxCompressedBytes(MAX_FRAME_BYTES));

        final int maxFrameBytes;
        final int maxPayloadBytes;

        Kind(int maxFrameBytes, int maxPayloadBytes) {
            this.maxFrameBytes = maxFrameBytes;
            this.maxPayloadBytes = maxPayloadBytes;
        }
    }

    private BlockHeader() {}

    /** Writes a header at index 0. */
    static void put(ByteBuffer block, Kind kind, int length) {
        int fields = kind.ordinal() << LENGTH_BITS | length;
        int header = fields << CHECK_BITS | fields % MODULUS;
        block.put(0, (byte) (header >>> Short.SIZE)).putShort(1, (short) header);
    }

    /** Reads the header at index 0. */
    static int get(ByteBuffer block) {
        return (block.get(0) & 0xFF) << Short.SIZE | block.getChar(1);
    }

    static boolean isIntact(int header) {
        return (header >>> CHECK_BITS) % MODULUS == header % (1 << CHECK_BITS);
    }

    /** Returns the block kind encoded in the header, or null if the kind is unknown. */
    static @Nullable Kind kind(int header) {
        int ordinal = header >>> (CHECK_BITS + LENGTH_BITS);
        return ordinal < KINDS.length ? KINDS[ordinal] : null;
    }

    static int length(int header) {
        return (header >>> CHECK_BITS) % (1 << LENGTH_BITS);
    }
}
