package dev.rafthttp.internal.protocol;

import dev.rafthttp.internal.log.LogText;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Signals that this member rejects a request. The message is logged locally, and only the {@link #body} is sent to the
 * client. It is an {@link IOException} because writing a snapshot's data can be rejected too.
 */
public final class RejectedException extends IOException {
    private static final long serialVersionUID = 1;

    /** WIRE: senders compare the bodies of these rejections with fixed strings, so nothing may be appended. */
    private static final Set<RejectionReason> WITHOUT_EXPLANATION = EnumSet.of(
            RejectionReason.POST_FROM_REMOVED_MEMBER,
            RejectionReason.INCOMPATIBLE_VERSION,
            RejectionReason.CLUSTER_ID_MISMATCH,
            RejectionReason.TO_FIELD_MISMATCH);

    private final RejectionReason rejection;
    private final String body;

    public RejectedException(RejectionReason rejection, String detail) {
        this(rejection, detail, null, null);
    }

    public RejectedException(RejectionReason rejection, String detail, Throwable cause) {
        this(rejection, detail, null, cause);
    }

    /** @param explanation appended to the response body in parentheses */
    public RejectedException(
            RejectionReason rejection, String detail, @Nullable String explanation, @Nullable Throwable cause) {
        super(LogText.oneLine(detail), cause);
        this.rejection = rejection;
        this.body = explanation == null || WITHOUT_EXPLANATION.contains(rejection)
                ? rejection.text()
                : rejection.text() + " (" + LogText.oneLine(explanation) + ")";
    }

    /** Returns a rejection whose detail is meant for the client too. */
    public static RejectedException explained(RejectionReason rejection, String detail) {
        return new RejectedException(rejection, detail, detail, null);
    }

    /** Converts a failure to store a snapshot. Returns {@code cause} unchanged if it is already a rejection. */
    public static RejectedException notSaved(IOException cause) {
        String detail = String.valueOf(cause.getMessage());
        return cause instanceof RejectedException rejected
                ? rejected
                : new RejectedException(RejectionReason.SNAPSHOT_NOT_SAVED, detail, detail, cause);
    }

    public RejectionReason rejection() {
        return rejection;
    }

    /** Returns the response body as a single line. */
    public String body() {
        return body;
    }
}
