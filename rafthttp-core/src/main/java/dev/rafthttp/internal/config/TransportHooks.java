package dev.rafthttp.internal.config;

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
 * A listener that also controls when streams are dialed and accepted. A relay connects two other members by joining an
 * inbound and an outbound stream, which must open and close together.
 *
 * <p>Methods are called concurrently from any thread and must not block.
 */
public interface TransportHooks extends TransportListener {
    /**
     * The default coupler, used when the transport is not part of a relay. Every stream is dialed and accepted as soon
     * as possible.
     */
    TransportHooks NONE = new TransportHooks() {};

    /**
     * A peer's request to open a stream. It may be accepted or rejected on any thread, and only the first response has
     * an effect.
     */
    interface StreamRequest {
        /** Opens the stream. */
        void accept();

        /**
         * Rejects the stream with the status and text that etcd uses for the given failure. If the exception's cause is
         * a {@link RejectionResponse}, that response is forwarded instead.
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
     * Returns whether the coupler logs outages itself in {@link #unreachable}. If so, the transport logs lost streams
     * and failed dials at a level below WARN. This avoids duplicate warnings when several transports of a relay have
     * the same peer. Defaults to false.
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
