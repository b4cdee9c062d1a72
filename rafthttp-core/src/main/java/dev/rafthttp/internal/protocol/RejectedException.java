package dev.rafthttp.internal.protocol;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link Rejection}, whose detail is the message. It is thrown to reject a request, and is the cause of the
 * sender's failure. It is an {@link IOException} because writing a snapshot's data can be rejected too.
 */
public final class RejectedException extends IOException {
    private static final long serialVersionUID = 1;

    private final transient Rejection rejection;

    public RejectedException(Rejection rejection) {
        this(rejection, null);
    }

    public RejectedException(Rejection rejection, @Nullable Throwable cause) {
        super(rejection.detail(), cause);
        this.rejection = rejection;
    }

    public RejectedException(RejectionReason reason, String detail) {
        this(Rejection.of(reason, detail));
    }

    public RejectedException(RejectionReason reason, String detail, Throwable cause) {
        this(Rejection.of(reason, detail), cause);
    }

    /** See {@link Rejection#explained}. */
    public static RejectedException explained(RejectionReason reason, String detail) {
        return new RejectedException(Rejection.explained(reason, detail));
    }

    /** Converts a failure to store a snapshot. Returns {@code cause} unchanged if it is already a rejection. */
    public static RejectedException notSaved(IOException cause) {
        String detail = String.valueOf(cause.getMessage());
        return cause instanceof RejectedException rejected
                ? rejected
                : new RejectedException(Rejection.explained(RejectionReason.SNAPSHOT_NOT_SAVED, detail), cause);
    }

    public Rejection rejection() {
        return rejection;
    }
}
