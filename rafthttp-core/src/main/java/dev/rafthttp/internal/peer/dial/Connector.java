package dev.rafthttp.internal.peer.dial;

import dev.rafthttp.StreamType;
import java.net.URI;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The network operations that the dialers of one peer need. Implemented over HTTP by the client module. No method
 * blocks.
 */
public interface Connector {

    /** Creates an unopened stream in the peer's dialect. */
    DialedStream newStream(StreamType type, URI url, DialedStream.Listener listener);

    /** Creates a push stream that is sent as a series of finite posts. */
    DialedStream newBatches(StreamType type, URI url, DialedStream.Listener listener);

    /**
     * Replaces every TCP connect to the peer that has not completed, resolving its name again. Such a connect may lead
     * to an old address, or wait seconds to retransmit. The requests that wait for it keep waiting.
     */
    void restartConnects();

    /** Sends a finite request, and reports its round-trip time in nanoseconds, or an empty value if it fails. */
    void probe(URI url, long timeoutNanos, Consumer<OptionalLong> roundTrip);

    /** The certificates of both ends of a connection. Two instances are equal if they contain the same certificates. */
    interface Certificates {}

    /** Returns the certificates that a new connection would use; null without TLS. */
    @Nullable Certificates certificates(URI url);
}
