package dev.rafthttp.internal.node;

import dev.rafthttp.Direction;
import dev.rafthttp.MemberId;
import dev.rafthttp.ServerVersion;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.tls.CertificateCheck;
import dev.rafthttp.spi.PeerEvent;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.event.Level;

/**
 * The settings that differ in the relay's transports, and the gate that decides when their streams open. Each default
 * is what a Raft node needs.
 *
 * <p>Methods are called concurrently from any thread and must not block.
 */
public interface RelayHooks {
    /** Keeps every default. */
    RelayHooks NONE = new RelayHooks() {};

    /**
     * A peer's request to open a stream. It may be accepted or rejected on any thread, and only the first response has
     * an effect.
     */
    interface StreamRequest {
        /** Opens the stream. */
        void accept();

        void reject(Rejection rejection);
    }

    /**
     * Returns whether the transport dials and redials its streams automatically. If false, it dials only when {@code
     * PeerManager.dial} is called.
     */
    default boolean isAutoDial() {
        return true;
    }

    /**
     * Returns whether the node charges a message to the memory budget while its stage is incomplete. By default, the
     * message remains charged to its stream.
     */
    default boolean chargesPendingMessages() {
        return false;
    }

    /** Returns the log level for lost streams, failed dials and the resulting drops. */
    default Level outageLevel() {
        return Level.WARN;
    }

    /** Returns the etcd version to announce to peers, or empty to use the configured one. */
    default Optional<ServerVersion> announcedVersion() {
        return Optional.empty();
    }

    /** Returns the check of the names in the transport's own client certificate. By default, they name its member. */
    default CertificateCheck clientCertificateCheck(CertificateCheck standard) {
        return standard;
    }

    /**
     * Offers a peer's validated request for a stream.
     *
     * @return whether the relay will accept or reject the request. Otherwise the transport accepts it at once
     */
    default boolean intercept(MemberId peer, StreamType type, Direction direction, StreamRequest request) {
        return false;
    }

    /**
     * Controls when reading of an inbound stream starts. Called once per stream, after {@link
     * PeerEvent.StreamOpened}. A waiting stream does not time out, so the application must either complete the stage or
     * close the stream.
     *
     * @return a stage that completes normally when the stream may be read
     */
    default CompletionStage<Void> whenReadable(MemberId peer, StreamType type) {
        return CompletableFuture.completedFuture(null);
    }
}
