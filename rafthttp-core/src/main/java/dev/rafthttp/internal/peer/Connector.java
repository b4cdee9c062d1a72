package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network operations that the dialers of one peer need. Implemented over HTTP by the client module. No method
 * blocks.
 */
public interface Connector {

    /**
     * Creates an unopened stream in the peer's dialect.
     *
     * @param turn a stage that completes when the previous stream has ended. In etcd's dialect, the new stream is not
     *     read until then
     */
    DialedStream newStream(StreamType type, URI url, DialedStream.Listener listener, CompletionStage<Void> turn);

    /** Creates a push stream that is sent as a series of finite posts. */
    DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener);

    /** Describes how the network path to the peer handles streaming requests. */
    enum Passage {
        /** Bytes are forwarded promptly in both directions. */
        CLEAR,
        /** Bytes are forwarded, but much more slowly than for a finite request. */
        DELAYED,
        /** Streams are blocked, but finite requests succeed. */
        BLOCKED,
        /** The peer is currently unreachable. */
        UNKNOWN
    }

    /** Opens a separate stream to test whether the network path supports streaming, and reports the result once. */
    void tryStream(URI url, Consumer<Passage> result);

    /** Probes a URL, and reports once whether the response identifies the peer and its cluster. */
    void findPeer(URI url, Consumer<Boolean> result);

    /** The certificates of both ends of a connection. Two instances are equal if they contain the same certificates. */
    interface Certificates {}

    /** Returns the certificates that a new connection would use; null without TLS. */
    @Nullable Certificates certificates(URI url);

    /**
     * Opens a new connection to check whether the peer accepts the current certificates. The callback receives the
     * failure, or an empty value on success.
     */
    void verifyCertificates(URI url, Consumer<Optional<RaftTransportException>> result);
}
