package dev.rafthttp.spi.relay;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.spi.Reopening;
import dev.rafthttp.spi.StreamType;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Follows a transport's streams, and may decide which are accepted and when they are dialled. A relay needs this: each
 * of its streams is one half of a stream between two other members, and one half must be open exactly while the other
 * is.
 *
 * <p>Called by any thread, also by several at the same time, and sometimes by one that holds a lane's token. Must not
 * block.
 */
public interface StreamCoupler {
    /** The coupler for a Raft node. Every stream is dialled and accepted as soon as possible. */
    StreamCoupler NONE = new StreamCoupler() {};

    /** Which member's messages a stream carries. */
    enum Direction {
        /** The peer's, to this member. */
        INBOUND,
        /** This member's, to the peer. */
        OUTBOUND
    }

    /** A peer's request for a stream. Any thread may answer. Only the first response counts. */
    interface StreamRequest {
        /** Opens the stream. */
        void accept();

        /**
         * Refuses the stream, with etcd's status and words for this cause. If the cause of the exception is a
         * {@link RefusalResponse}, the peer gets that response.
         */
        void refuse(RaftTransportException cause);
    }

    /**
     * Whether the transport itself dials the peer's stream, and dials again after a failure. If false, it dials only
     * when {@link StreamControl#dial} is called.
     */
    default boolean dialsByItself(MemberId peer, StreamType type) {
        return true;
    }

    /** The etcd version that the transport announces to its peers; empty: that of its configuration. */
    default Optional<ServerVersion> announcedVersion() {
        return Optional.empty();
    }

    /** A peer announces its version: in its request for a stream, or in its response to one. */
    default void versionAnnounced(MemberId peer, ServerVersion version) {}

    /** A peer asks for a stream. The transport has already checked that the peer may have it. */
    default void requested(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
        request.accept();
    }

    /** A stream is open. */
    default void opened(MemberId peer, StreamType type, Direction direction) {}

    /**
     * Decides when a stream of the peer is first read. Called once per stream, after {@link #opened}. While the stream waits it
     * does not time out, so a coupler that never completes the stage must close the stream.
     *
     * @return a stage that completes normally when the stream may be read
     */
    default CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * A stream has closed. It may have closed before {@link #opened} was called.
     *
     * @param cause a {@link Reopening} if the next stream is expected at once. The transport has then already dialled
     *     that of etcd's dialect, whatever {@link #dialsByItself} says
     */
    default void closed(MemberId peer, StreamType type, Direction direction, Throwable cause) {}

    /** A dial of a stream failed. */
    default void refused(MemberId peer, StreamType type, RaftTransportException cause) {}
}
