package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;

/** Connects a member to its peers through a transport in this process. */
public final class TransportLink implements PeerLink {
    private final RaftTransport transport;

    /** @param transport that has its peers and is not started yet; closed with this link */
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

    /** Always true, because there is no other process between this one and its peers. */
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
