package dev.rafthttp.microraft.internal.node;

import com.google.protobuf.ByteString;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An encoded operation or snapshot chunk, which MicroRaft holds in place of the application's object. Every replica
 * therefore decodes the same bytes, their size is known, and a later change to the object reaches no replica.
 */
public final class Payload {
    /**
     * An upper bound on what a message or an entry counts toward a size limit, apart from its data. It covers the
     * encoded fields, and the heap that a tiny entry occupies.
     */
    public static final int FRAMING_BYTES = 128;

    private @Nullable ByteString bytes;

    public Payload(ByteString bytes) {
        this.bytes = Objects.requireNonNull(bytes, "the codec has encoded it as null");
    }

    /** Returns the size of an entry or chunk with the given operation, which may be a membership change. */
    static long sizeOf(Object operation) {
        return operation instanceof UpdateRaftGroupMembersOp change
                ? FRAMING_BYTES * (1 + 2L * change.getMembers().size())
                : ((Payload) operation).size();
    }

    public ByteString bytes() {
        return Objects.requireNonNull(bytes, "the entry has left the log");
    }

    /** Returns the size with framing. */
    long size() {
        return FRAMING_BYTES + (long) bytes().size();
    }

    /** Frees the bytes of an entry that has left the log, because MicroRaft may still refer to the entry. */
    void release() {
        bytes = null;
    }

    /** Omits the contents, because MicroRaft logs operations. */
    @Override
    public String toString() {
        return bytes == null ? "released" : bytes.size() + " bytes";
    }
}
