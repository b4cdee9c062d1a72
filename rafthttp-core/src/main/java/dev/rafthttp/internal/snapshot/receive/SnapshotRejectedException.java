package dev.rafthttp.internal.snapshot.receive;

import dev.rafthttp.internal.protocol.RejectionReason;
import java.io.IOException;

/** Thrown to reject a snapshot. The message is included in the response to the sender. */
public final class SnapshotRejectedException extends IOException {
    private static final long serialVersionUID = 1;

    private final RejectionReason rejection;

    public SnapshotRejectedException(RejectionReason rejection, String reason) {
        super(reason);
        this.rejection = rejection;
    }

    /** Converts a storage failure to a rejection. Returns {@code cause} unchanged if it is already a rejection. */
    static SnapshotRejectedException notSaved(IOException cause) {
        if (cause instanceof SnapshotRejectedException rejected) {
            return rejected;
        }
        SnapshotRejectedException rejected =
                new SnapshotRejectedException(RejectionReason.SNAPSHOT_NOT_SAVED, String.valueOf(cause.getMessage()));
        rejected.initCause(cause);
        return rejected;
    }

    public RejectionReason rejection() {
        return rejection;
    }
}
