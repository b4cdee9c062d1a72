package dev.rafthttp.internal.snapshot;

/** Snapshot data that can be read again from its beginning. */
public interface Rewindable {
    /** Whether all that has been read so far can be read again. */
    default boolean canRewind() {
        return true;
    }

    /** Goes back to the first byte. Not called during a read. Must not block. */
    void rewind();
}
