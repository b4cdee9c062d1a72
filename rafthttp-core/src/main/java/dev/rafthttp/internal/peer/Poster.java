package dev.rafthttp.internal.peer;

import dev.rafthttp.RaftTransportException;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.function.Consumer;

/** Sends one message as one {@code POST /raft}. The client module implements it over HTTP. */
@FunctionalInterface
public interface Poster {

    /**
     * Starts a post, without blocking, and never throws.
     *
     * @param base the peer's URL, {@code http://host:port}
     * @param outcome is told when the post begins, if it does, and then exactly once how it ended. On any thread
     */
    void post(URI base, Message message, Outcome outcome);

    /** Receives the outcome of a post. */
    interface Outcome {
        /** There is a connection to the peer. From now on, a part of the message may have been written. */
        void begun();

        /** Provides a way to abort the post. Called before the post begins. */
        default void abortable(Consumer<Throwable> abort) {}

        /** The peer's Raft has taken the message. */
        void delivered();

        /** The peer, or a proxy in front of it, responded with an error. */
        void refused(RaftTransportException cause);

        /** No response came. If the post had not {@linkplain #begun begun}, nothing of it was written. */
        void failed(Throwable cause);
    }
}
