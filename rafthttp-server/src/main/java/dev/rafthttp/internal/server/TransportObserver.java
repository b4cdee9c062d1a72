package dev.rafthttp.internal.server;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.events.MessageObserver;
import dev.rafthttp.spi.TransportListener;
import java.util.List;
import java.util.Set;

/**
 * An observer with a server of its own, which starts and closes with the transport: the embedded dashboard. Unlike a
 * listener's, its exceptions fail the start. Must be thread-safe.
 */
public interface TransportObserver extends MessageObserver {
    /** Returns the listeners to add to the transport, besides this one. */
    List<TransportListener> listeners();

    /** Checks the settings and binds the port. Called before the transport binds or dials. */
    void bind(TransportInternals transport);

    /** Called when the transport has started. */
    void start();

    /** Called if the peers connect through the application's server, before {@link #bind} or at any later time. */
    void onMount();

    /** See {@link TransportInternals#setVoters}. */
    void setVoters(Set<MemberId> voters);

    /** Called before the transport closes its streams, whose end is then no outage. Must not block. */
    void onClosing();

    /** Called once, on a thread that may block, even if the transport has not started. */
    void close();
}
