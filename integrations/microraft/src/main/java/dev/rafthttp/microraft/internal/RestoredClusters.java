package dev.rafthttp.microraft.internal;

import dev.rafthttp.ClusterId;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.zip.CRC32C;

/**
 * The IDs of the clusters that a restore founds. Such an ID is all that a joining member knows of the restore, so it
 * identifies itself: its lower half is the CRC-32C of its random upper half. Any other ID matches with a probability of
 * 1 in 2<sup>32</sup>. Stateless.
 */
public final class RestoredClusters {
    private RestoredClusters() {}

    /** Returns a random ID for a restored cluster. */
    public static ClusterId newId() {
        return withChecksum(new SecureRandom().nextInt(1, Integer.MAX_VALUE));
    }

    /** Returns whether {@link #newId} has made this ID. */
    public static boolean isRestored(ClusterId cluster) {
        int random = (int) (cluster.value() >>> Integer.SIZE);
        // Excludes the IDs that people choose: small ones, and all bits set, which is its own checksum.
        return random > 0 && cluster.equals(withChecksum(random));
    }

    private static ClusterId withChecksum(int random) {
        CRC32C checksum = new CRC32C();
        checksum.update(ByteBuffer.allocate(Integer.BYTES).putInt(random).array());
        return new ClusterId((long) random << Integer.SIZE | checksum.getValue());
    }
}
