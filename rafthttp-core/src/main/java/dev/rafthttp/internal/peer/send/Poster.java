package dev.rafthttp.internal.peer.send;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.function.Consumer;

/** Sends one message as one {@code POST /raft}. The client module implements it over HTTP. */
@FunctionalInterface
public interface Poster {

    /**
     * Starts a post. Never blocks or throws.
     *
     * @param base the peer's URL, {@code http://host:port}
     * @param outcome receives the post's events on any thread. The final outcome is reported exactly once
     */
    void post(URI base, Message message, Outcome outcome);

    /** Receives the outcome of a post. */
    interface Outcome {
        /** Called when the connection is established. From then on, the peer may receive part of the message. */
        void begun();

        /** Provides a way to abort the post. Called before the post begins. */
        default void abortable(Consumer<Throwable> abort) {}

        /** Called when part of the body has been written. */
        default void progressed(int bytes) {}

        /** Called when the body of a MsgSnap begins to wait this long for the snapshot rate limit. */
        default void paused(long nanos) {}

        /** Called when the whole body has been written. */
        default void written() {}

        /** Called when the peer's Raft node has accepted the message. */
        void delivered();

        /** Called when the peer or a proxy responds with an error. */
        void rejected(RaftTransportException cause);

        /** Called when the post fails without a response. If {@link #begun} was not called, nothing was written. */
        void failed(Throwable cause);
    }
}
