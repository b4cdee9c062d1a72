package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.sidecarclient.ClusterMember;
import dev.rafthttp.transport.JettyRaftTransport;
import java.util.Collections;
import java.util.concurrent.CompletionStage;

/** Connects a member to its peers through an in-process transport. */
record TransportLink(MemberId local, JettyRaftTransport transport, ChunkReceiver uploads) implements ManagedLink {
    /** @throws IllegalStateException if the link is of another kind */
    static JettyRaftTransport transportOf(PeerLink link) {
        if (link instanceof TransportLink embedded) {
            return embedded.transport;
        }
        throw new IllegalStateException("the member has no in-process transport: it uses a sidecar or a custom link");
    }

    @Override
    public void start() {
        transport.start();
    }

    @Override
    public void send(Envelope envelope) {
        transport.send(envelope);
    }

    @Override
    public CompletionStage<Void> sendSnapshot(Envelope snapshot, SnapshotSource data) {
        return transport.sendSnapshot(snapshot, data);
    }

    @Override
    public void addPeer(ClusterMember peer) {
        if (!peer.id().equals(local)) {
            transport.addPeer(peer.id(), peer.urls());
        }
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

    @Override
    public void notifyRemoved(MemberId id) {
        // The transport calls the callback's isIdRemoved instead.
    }

    @Override
    public boolean isReachable(MemberId peer) {
        return transport.activeSince(peer).isPresent();
    }

    @Override
    public void close() {
        transport.close();
        uploads.close();
    }
}
