package dev.rafthttp.bench.writes;

import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;

/** Generates ASCII values of {@link #BYTES} bytes. The same seed yields the same value. */
final class Values {
    static final int BYTES = 1_024;

    private static final List<String> STATES = List.of("created", "paid", "packed", "shipped", "delivered");

    private Values() {}

    /** Returns JSON records with fixed field names and random field values, cut off at the value size. */
    static String records(long seed) {
        return records(seed, BYTES);
    }

    /** Like {@link #records(long)}, with another size. */
    static String records(long seed, int bytes) {
        SplittableRandom random = new SplittableRandom(seed);
        StringBuilder text = new StringBuilder();
        while (text.length() < bytes) {
            text.append("{\"order\":\"")
                    .append(Long.toHexString(random.nextLong()))
                    .append("\",\"customer\":")
                    .append(random.nextInt(1_000_000))
                    .append(",\"state\":\"")
                    .append(STATES.get(random.nextInt(STATES.size())))
                    .append("\",\"currency\":\"EUR\",\"cents\":")
                    .append(random.nextInt(100_000))
                    .append("}\n");
        }
        return text.substring(0, bytes);
    }

    /** Returns random bytes in Base64, because the store holds only text. Compression saves at most a quarter. */
    static String random(long seed) {
        byte[] bytes = new byte[BYTES / 4 * 3];
        new SplittableRandom(seed).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }
}
