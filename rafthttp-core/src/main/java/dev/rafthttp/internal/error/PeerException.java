package dev.rafthttp.internal.error;

import dev.rafthttp.RaftTransportException;
import org.jspecify.annotations.Nullable;

/** The failure of a stream, post or snapshot, or a stream's graceful close, with its {@link FailureReason}. */
public final class PeerException extends RaftTransportException {
    private final FailureReason reason;

    public PeerException(FailureReason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public PeerException(FailureReason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public static PeerException unreachable(String message) {
        return new PeerException(FailureReason.UNREACHABLE, message);
    }

    public static PeerException unreachable(String message, @Nullable Throwable cause) {
        return new PeerException(FailureReason.UNREACHABLE, message, cause);
    }

    public static PeerException canceled(String message) {
        return new PeerException(FailureReason.CANCELED, message);
    }

    public static PeerException gracefulClose() {
        return new PeerException(FailureReason.GRACEFUL_CLOSE, "stream closed so that it can be reopened");
    }

    public static PeerException nodeDetached() {
        return new PeerException(
                FailureReason.NODE_DETACHED, "the message was sent to a Raft node that has since detached");
    }

    public FailureReason reason() {
        return reason;
    }

    @Override
    public boolean isPermanent() {
        return reason == FailureReason.WRONG_MEMBER || reason == FailureReason.INCOMPATIBLE;
    }
}
