package dev.rafthttp.internal.codec;

import dev.rafthttp.spi.Compression;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The three bytes before each block of a stream with checksums or compression: 2 bits of the kind, 18 of the length, and 4 that check
 * these. Without the check, a damaged length would make the reader of a quiet stream wait for hours.
 */
final class BlockHeader {
    static final int BYTES = 3;
    static final int CHECKSUM_BYTES = Integer.BYTES;

    /** The most bytes of frames in a block. */
    static final int MAX_FRAME_BYTES = FrameBuffer.PIECE_BYTES;

    /** Up to here a block takes less time to compress than two hand-overs between threads. */
    static final int SMALL_FRAME_BYTES = 16 << 10;

    private static final int LENGTH_BITS = 18;
    private static final int CHECK_BITS = 4;

    /** A prime, so that no single bit is a multiple of it. */
    private static final int MODULUS = 13;

    private static final Kind[] KINDS = Kind.values();

    /** WIRE: by their ordinals. */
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

    /** Puts a header at the beginning of a buffer. */
    static void put(ByteBuffer block, Kind kind, int length) {
        int fields = kind.ordinal() << LENGTH_BITS | length;
        int header = fields << CHECK_BITS | fields % MODULUS;
        block.put(0, (byte) (header >>> Short.SIZE)).putShort(1, (short) header);
    }

    /** The header at the beginning of a buffer. */
    static int get(ByteBuffer block) {
        return (block.get(0) & 0xFF) << Short.SIZE | block.getChar(1);
    }

    static boolean isIntact(int header) {
        return (header >>> CHECK_BITS) % MODULUS == header % (1 << CHECK_BITS);
    }

    /** Null if there is no such kind. */
    static @Nullable Kind kind(int header) {
        int ordinal = header >>> (CHECK_BITS + LENGTH_BITS);
        return ordinal < KINDS.length ? KINDS[ordinal] : null;
    }

    static int length(int header) {
        return (header >>> CHECK_BITS) % (1 << LENGTH_BITS);
    }
}
