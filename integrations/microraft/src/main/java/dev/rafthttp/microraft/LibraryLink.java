package dev.rafthttp.microraft;

import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;

/** A link over one of rafthttp's own transports: the embedded one, or a sidecar's client. */
interface LibraryLink extends PeerLink {
    RaftTransport transport();

    @Override
    default void start() {
        transport().start();
    }

    @Override
    default void send(Message message) {
        transport().send(message);
    }

    @Override
    default void close() {
        transport().close();
    }
}
