package dev.rafthttp.testkit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/** Splits fuzz inputs into chunks to simulate network reads. The split is deterministic for a given input. */
public final class RandomChunks {
    /**
     * The exclusive upper bound on the size of most chunks. It is small so that even short fields, such as length
     * prefixes, are split across chunks.
     */
    private static final int SMALL_CHUNK_BYTES = 12;

    private RandomChunks() {}

    /** Splits the input into consecutive chunks, some of which may be empty. */
    public static List<byte[]> of(byte[] input) {
        SplittableRandom random = new SplittableRandom(Arrays.hashCode(input));
        List<byte[]> chunks = new ArrayList<>();
        int at = 0;
        while (at < input.length) {
            int size = random.nextInt(4) == 0 ? 1 + random.nextInt(input.length) : random.nextInt(SMALL_CHUNK_BYTES);
            int end = Math.min(input.length, at + size);
            chunks.add(Arrays.copyOfRange(input, at, end));
            at = end;
        }
        return chunks;
    }
}
