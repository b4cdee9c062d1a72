package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;
import org.jspecify.annotations.Nullable;

/** Connects a member to its peers through the application's {@link PeerLink}. */
record CustomLink(PeerLink link) implements Link {
    /** The result of {@link PeerLink#of}. */
    record OfTransport(RaftTransport transport) implements PeerLink {
        @Override
        public void start() {
            transport.start();
        }

        @Override
        public void send(Message message) {
            transport.send(message);
        }

        @Override
        public void close() {
            transport.close();
        }
    }

    @Override
    public void start() {
        link.start();
    }

    @Override
    public void send(Envelope envelope) {
        link.send(envelope.message());
    }

    @Override
    public boolean isConnected() {
        return link.isConnected();
    }

    @Override
    public @Nullable RaftTransport transport() {
        return link instanceof OfTransport ours ? ours.transport : null;
    }

    @Override
    public void close() {
        link.close();
    }
}
