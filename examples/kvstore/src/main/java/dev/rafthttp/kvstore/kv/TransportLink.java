package dev.rafthttp.kvstore.kv;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Connects a member to its peers through a transport in this process. */
public final class TransportLink implements PeerLink {
    private final RaftTransport transport;
    private final Consumer<Message> sent;

    /** @param transport that has its peers and is not started yet; closed with this link */
    public TransportLink(RaftTransport transport) {
        this(transport, Map.of(), any -> {});
    }

    /**
     * Adds the peers.
     *
     * @param transport that is not started yet; closed with this link
     * @param sent gets each message that the member sends
     */
    TransportLink(RaftTransport transport, Map<MemberId, URI> peers, Consumer<Message> sent) {
        this.transport = transport;
        this.sent = sent;
        peers.forEach((peer, url) -> transport.addPeer(peer, List.of(url)));
    }

    @Override
    public void start() {
        transport.start();
    }

    @Override
    public void send(Message message) {
        sent.accept(message);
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
