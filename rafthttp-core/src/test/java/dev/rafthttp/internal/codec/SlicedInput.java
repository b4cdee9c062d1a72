package dev.rafthttp.internal.codec;

import com.google.protobuf.ByteString;
import dev.rafthttp.internal.codec.FrameDecoder.FrameSink;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Feeds randomly sized slices to a decoder, using heap, direct and read-only buffers. Each buffer is overwritten after
 * it is decoded, to detect messages that still reference it.
 */
final class SlicedInput {
    private static final int LARGEST_SLICE = 64 << 10;
    private static final byte SCRIBBLE = (byte) 0xA5;

    private final SplittableRandom random;
    private final byte[] scribble = new byte[LARGEST_SLICE + Long.BYTES];
    private final byte[] heap = new byte[scribble.length];
    private final ByteBuffer direct = ByteBuffer.allocateDirect(LARGEST_SLICE);

    SlicedInput(long seed) {
        this.random = new SplittableRandom(seed);
        Arrays.fill(scribble, SCRIBBLE);
    }

    void feed(ByteString bytes, FrameDecoder decoder, FrameSink sink) {
        int start = 0;
        while (start < bytes.size()) {
            int size = Math.min(sliceSize(), bytes.size() - start);
            feedSlice(bytes.substring(start, start + size), decoder, sink);
            start += size;
        }
    }

    /** Returns a slice size: occasionally tiny, but usually typical of a socket read. */
    private int sliceSize() {
        return switch (random.nextInt(16)) {
            case 0 -> 1 + random.nextInt(8);
            case 1, 2, 3 -> 1 + random.nextInt(200);
            default -> 1 + random.nextInt(LARGEST_SLICE);
        };
    }

    private void feedSlice(ByteString slice, FrameDecoder decoder, FrameSink sink) {
        int size = slice.size();
        int kind = random.nextInt(4);
        if (kind == 0) {
            direct.clear();
            slice.copyTo(direct);
            decode(direct.flip(), decoder, sink);
            direct.clear().put(scribble, 0, size);
            return;
        }
        int before = random.nextInt(Long.BYTES);
        slice.copyTo(heap, before);
        ByteBuffer in = ByteBuffer.wrap(heap, before, size);
        if (kind == 1) {
            in = in.slice();
        } else if (kind == 2) {
            in = in.asReadOnlyBuffer();
        }
        decode(in, decoder, sink);
        System.arraycopy(scribble, 0, heap, before, size);
    }

    private static void decode(ByteBuffer in, FrameDecoder decoder, FrameSink sink) {
        decoder.decode(in, sink);
        if (in.hasRemaining()) {
            throw new AssertionError("decoder did not consume " + in.remaining() + " bytes");
        }
    }
}
