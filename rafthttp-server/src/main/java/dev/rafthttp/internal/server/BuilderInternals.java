package dev.rafthttp.internal.server;

import dev.rafthttp.internal.config.TransportHooks;
import dev.rafthttp.internal.eventloop.EventLoop;

/**
 * Internal builder settings that the relay and the sidecar use. Every {@code JettyRaftTransport.Builder} can be cast to
 * this type.
 */
public interface BuilderInternals {
    /** Couples the transport's streams to those of another transport. */
    void hooks(TransportHooks hooks);

    /** Serves the listen addresses on a loop that is shared with other connectors. */
    void eventLoop(EventLoop loop);

    /** Returns the message size limit that results from the current settings. */
    int messageLimit();
}
