package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** How a member reaches its peers: through an in-process transport, a sidecar or the application's link. Thread-safe. */
interface Link extends AutoCloseable {
    void start();

    /** Sends a message, or drops it, without blocking. */
    void send(Envelope envelope);

    boolean isConnected();

    /** Returns the transport that knows the size limits and shows the status, or null if the link has none. */
    @Nullable RaftTransport transport();

    /** Returns this link if the member manages its peers. */
    default Optional<ManagedLink> managed() {
        return Optional.empty();
    }

    /** Makes the member appear down to its peers, because its nodes have stopped for good. Does not block. */
    default void leave() {}

    /** Returns the in-process transport, and throws if the link has none. */
    default JettyRaftTransport embedded() {
        throw new IllegalStateException("the member has no in-process transport: it uses a sidecar or a custom link");
    }

    /**
     * Returns whether the link starts before the node. A transport binds first, so that a second instance of the member
     * fails before its node writes to the store. A session starts last, so that it opens with the restored membership.
     */
    default boolean startsFirst() {
        return true;
    }

    @Override
    void close();
}
