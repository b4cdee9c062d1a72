package dev.rafthttp.internal.snapshot;

import com.dynatrace.hash4j.hashing.HashStream128;
import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * The running digest of an upload's content: XXH3 with 128 bits. It guards against accidents, and TLS against
 * attackers; see ADR 9. Not thread-safe.
 */
public final class UploadDigest {
    private final HashStream128 state;

    public UploadDigest() {
        this(Hashing.xxh3_128().hashStream());
    }

    private UploadDigest(HashStream128 state) {
        this.state = state;
    }

    /** Adds the remaining bytes of a heap buffer, without consuming them. */
    public void update(ByteBuffer bytes) {
        state.putBytes(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
    }

    /** Returns the digest of the bytes so far, as {@code xxhsum -H2} prints it. More bytes may follow. */
    public String value() {
        HashValue128 hash = state.get();
        return HexFormat.of().toHexDigits(hash.getMostSignificantBits())
                + HexFormat.of().toHexDigits(hash.getLeastSignificantBits());
    }

    public UploadDigest copy() {
        return new UploadDigest(state.copy());
    }
}
