package dev.rafthttp.microraft;

import dev.rafthttp.MemberId;
import dev.rafthttp.internal.server.TransportInternals;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.Collections;
import java.util.Set;

/** Connects a member to its peers through an in-process transport. */
record TransportLink(MemberId local, JettyRaftTransport transport, ChunkReceiver uploads) implements ManagedLink {
    @Override
    public JettyRaftTransport embedded() {
        return transport;
    }

    @Override
    public boolean isConnected() {
        return true;
    }

    @Override
    public void addPeer(MemberEndpoint member, boolean isLearner) {
        if (!member.id().equals(local)) {
            transport.addPeer(member.id(), member.urls());
        }
    }

    @Override
    public void setVoters(Set<MemberId> voters) {
        TransportInternals.of(transport).setVoters(voters);
    }

    @Override
    public boolean isRemoteElsewhere(MemberEndpoint member) {
        return transport.status().peers().stream()
                .anyMatch(peer -> peer.remote()
                        && peer.id().equals(member.id())
                        && Collections.disjoint(peer.urls(), member.urls()));
    }

    @Override
    public void forgetPeer(MemberId id) {
        transport.removePeer(id);
    }

    /** Like a sidecar without a node, the transport then refuses its peers' streams, but still serves its dashboard. */
    @Override
    public void leave() {
        TransportInternals.of(transport).peers().replaceNode(null);
    }

    @Override
    public void close() {
        transport.close();
        uploads.close();
    }
}
