package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The network, as the dialers of one peer see it. The client module implements it over HTTP. No method blocks. */
public interface Connector {

    /**
     * Makes a stream in the peer's dialect, which is not dialled yet.
     *
     * @param turn in etcd's dialect, completed when the stream before this one has ended. Nothing is read before
     */
    DialledStream newStream(StreamType type, URI url, DialledStream.Listener listener, CompletionStage<Void> turn);

    /** Makes a push stream that goes as a series of finite posts. */
    DialledStream newBatches(StreamType type, URI url, DialledStream.Listener listener);

    /** What becomes of a stream on its way to the peer. */
    enum Passage {
        /** Its bytes pass in both directions, as they are written. */
        CLEAR,
        /** They pass, but much later than a finite request does. */
        DELAYED,
        /** They do not pass, although a finite request does. */
        BLOCKED,
        /** Nothing passes now. */
        UNKNOWN
    }

    /** Tries whether a stream would pass, without touching those that are open. The result is given once. */
    void tryStream(URI url, Consumer<Passage> result);

    /** The certificates of both ends of a connection. Instances are equal if the certificates are. */
    interface Certificates {}

    /** Returns the certificates that a new connection would use; null without TLS. */
    @Nullable Certificates certificates(URI url);

    /** Asks the peer, over a new connection, whether it accepts these certificates; the result is its refusal, if any. */
    void verifyCertificates(URI url, Consumer<Optional<RaftTransportException>> result);
}
