package dev.rafthttp.testkit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/** Cuts the inputs of fuzz targets as a network might; the same input is always cut in the same way. */
public final class RandomChunks {
    /** Most pieces are shorter than the length of a frame, so that everything is cut. */
    private static final int FEW_BYTES = 12;

    private RandomChunks() {}

    /** The pieces of an input, in order; some are empty. */
    public static List<byte[]> of(byte[] input) {
        SplittableRandom random = new SplittableRandom(Arrays.hashCode(input));
        List<byte[]> pieces = new ArrayList<>();
        int at = 0;
        while (at < input.length) {
            int size = random.nextInt(4) == 0 ? 1 + random.nextInt(input.length) : random.nextInt(FEW_BYTES);
            int end = Math.min(input.length, at + size);
            pieces.add(Arrays.copyOfRange(input, at, end));
            at = end;
        }
        return pieces;
    }
}
