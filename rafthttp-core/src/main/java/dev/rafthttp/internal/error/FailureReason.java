package dev.rafthttp.internal.error;

/** Why an exchange with a peer has failed or ended. */
public enum FailureReason {
    /**
     * Not a failure: a stream was closed and is expected to reopen, for example with new certificates. A relay may keep
     * the other half of the stream open in the meantime.
     */
    GRACEFUL_CLOSE,
    /** The connection failed or timed out, or the peer closed it. */
    UNREACHABLE,
    /** The peer or a proxy responded with an error that may be temporary, or with malformed content. */
    REJECTED,
    /** This member ended the exchange, because it was replaced or is no longer needed. */
    CANCELED,
    /** This member could not send, because of its own limits, settings or data. */
    CANNOT_SEND,
    /** The local Raft node to which a message was sent has detached. The message was not delivered. */
    NODE_DETACHED,
    /** The peer belongs to another cluster, or is not the member that was addressed. Permanent. */
    WRONG_MEMBER,
    /** The peer's version, dialect or checksum support is incompatible with this member's. Permanent. */
    INCOMPATIBLE;

    /** Returns whether a failure is a {@link PeerException} for this reason. */
    public boolean matches(Throwable failure) {
        return failure instanceof PeerException exception && exception.reason() == this;
    }

    /** Returns whether this member caused a failure, which therefore says nothing about the peer or its URL. */
    public static boolean isLocal(Throwable failure) {
        return CANCELED.matches(failure) || CANNOT_SEND.matches(failure);
    }
}
