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
 * A listener that also controls when streams are dialed and accepted. In a relay, each stream is one half of a stream
 * between two other members, and the halves must open and close together.
 *
 * <p>Called concurrently from any thread. Must not block.
 */
public interface StreamCoupler extends TransportListener {
    /** The coupler for a Raft node. Every stream is dialed and accepted as soon as possible. */
    StreamCoupler NONE = new StreamCoupler() {};

    /** A peer's request for a stream. Any thread may respond; later responses are ignored. */
    interface StreamRequest {
        /** Opens the stream. */
        void accept();

        /**
         * Rejects the stream with etcd's status and text for the exception. If its cause is a {@link
         * RejectionResponse}, that response is forwarded instead.
         */
        void reject(RaftTransportException cause);
    }

    /**
     * Returns whether the transport dials and redials the stream automatically. If false, it dials only when {@link
     * StreamControl#dial} is called.
     */
    default boolean isAutoDial(MemberId peer, StreamType type) {
        return true;
    }

    /**
     * Returns the handler for posted messages and snapshots, or empty to deliver them to Raft and the snapshot
     * receiver.
     */
    default Optional<PostForwarder> forwarder() {
        return Optional.empty();
    }

    /**
     * Returns whether the coupler logs outages itself in {@link #unreachable}. The transport then logs lost streams and
     * failed dials below WARN, which avoids duplicates when a relay's transports share a peer. Defaults to false.
     */
    default boolean logsOutages() {
        return false;
    }

    /** Called when a dial fails, unless the coupler aborted it. */
    default void unreachable(MemberId peer, StreamType type, RaftTransportException cause) {}

    /** Called when the peer gracefully closes a stream in etcd's dialect, as it does on shutdown. */
    default void closedGracefully(MemberId peer) {}

    /** Returns the etcd version to announce to peers, or empty to use the configured one. */
    default Optional<ServerVersion> announcedVersion() {
        return Optional.empty();
    }

    /** Returns the coupler's listener for one peer, which is notified before all other listeners. */
    @Override
    default PeerListener forPeer(MemberId id) {
        return PeerListener.NONE;
    }

    @Override
    default PeerListener forUnknown(MemberId id) {
        return PeerListener.NONE;
    }

    /** Called when a peer requests a stream, after the transport has validated the request. */
    default void requested(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
        request.accept();
    }

    /**
     * Controls when reading of an inbound stream starts. Called once per stream, after {@link
     * PeerListener#streamOpened}. A waiting stream does not time out, so the coupler must either complete the stage or
     * close the stream.
     *
     * @return a stage that completes normally when the stream may be read
     */
    default CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
        return CompletableFuture.completedFuture(null);
    }
}
