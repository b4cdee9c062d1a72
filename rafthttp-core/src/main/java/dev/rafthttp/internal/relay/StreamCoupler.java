package dev.rafthttp.internal.relay;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.spi.PeerListener;
import dev.rafthttp.spi.TransportListener;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A listener that also decides which streams are accepted and when they are dialled. A relay needs this: each
 * of its streams is one half of a stream between two other members, and one half must be open exactly while the other
 * is.
 *
 * <p>Called by any thread, also by several at the same time. Must not
 * block.
 */
public interface StreamCoupler extends TransportListener {
    /** The coupler for a Raft node. Every stream is dialled and accepted as soon as possible. */
    StreamCoupler NONE = new StreamCoupler() {};

    /** A peer's request for a stream. Any thread may respond. Only the first response counts. */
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

    /** What takes posted messages and snapshots; empty: Raft and the transport's snapshot receiver do. */
    default Optional<PostForwarder> forwarder() {
        return Optional.empty();
    }

    /**
     * Whether the coupler warns of outages itself, when it is told that a peer is {@link #unreachable}. The transport then
     * logs lost streams and failed dials below WARN. A relay has many transports with the same peer. Default false.
     */
    default boolean logsOutages() {
        return false;
    }

    /** A dial has failed, and not because the coupler has closed it. */
    default void unreachable(MemberId peer, StreamType type, RaftTransportException cause) {}

    /** The peer has ended a stream of etcd's dialect gracefully, as it does when it shuts down. */
    default void closedGracefully(MemberId peer) {}

    /** The etcd version that the transport announces to its peers; empty: that of its configuration. */
    default Optional<ServerVersion> announcedVersion() {
        return Optional.empty();
    }

    /** The coupler's listener for the streams of one peer. It is told of each event before the other listeners. */
    @Override
    default PeerListener forPeer(MemberId id) {
        return PeerListener.NONE;
    }

    @Override
    default PeerListener forUnknown(MemberId id) {
        return PeerListener.NONE;
    }

    /** A peer asks for a stream. The transport has already checked that the peer may have it. */
    default void requested(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
        request.accept();
    }

    /**
     * Decides when a stream of the peer is first read. Called once per stream, after {@link PeerListener#streamOpened}. While the stream waits it
     * does not time out, so a coupler that never completes the stage must close the stream.
     *
     * @return a stage that completes normally when the stream may be read
     */
    default CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
        return CompletableFuture.completedFuture(null);
    }
}
