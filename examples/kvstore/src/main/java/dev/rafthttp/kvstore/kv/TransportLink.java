package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;

/** Connects a member to its peers through an in-process transport. */
public final class TransportLink implements PeerLink {
    private final RaftTransport transport;

    /** @param transport an unstarted transport with its peers configured; closed with this link */
    public TransportLink(RaftTransport transport) {
        this.transport = transport;
    }

    @Override
    public void start() {
        transport.start();
    }

    @Override
    public void send(Message message) {
        transport.send(message);
    }

    /** Returns true, because an in-process transport has no sidecar connection to lose. */
    @Override
    public boolean isConnected() {
        return true;
    }

    @Override
    public boolean isReachable(MemberId peer) {
        return transport.activeSince(peer).isPresent();
    }

    @Override
    public void close() {
        transport.close();
    }
}
