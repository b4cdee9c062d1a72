package dev.rafthttp;

/**
 * Drops the messages to and from peers of a {@link RaftTransport}, without closing streams. For tests and maintenance.
 * Any thread.
 */
public interface PeerPausing {

    /**
     * Drops every message to and from a peer until {@link #resume(MemberId)}, as a broken network would. The peer's
     * streams stay open.
     *
     * @throws IllegalArgumentException if there is no such peer
     */
    void pause(MemberId id);

    /** Pauses all present peers. */
    void pause();

    /**
     * Ends {@link #pause(MemberId)}.
     *
     * @throws IllegalArgumentException if there is no such peer
     */
    void resume(MemberId id);

    /** Resumes every peer. */
    void resume();
}
