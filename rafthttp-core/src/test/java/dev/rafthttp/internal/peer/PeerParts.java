package dev.rafthttp.internal.peer;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.StreamType;
import dev.rafthttp.internal.concurrent.Mailbox;
import dev.rafthttp.internal.health.RestartDetector;
import dev.rafthttp.internal.node.LocalNode.Attachment;
import dev.rafthttp.internal.peer.dial.DialTarget;
import dev.rafthttp.internal.peer.receive.InboundLane;
import dev.rafthttp.internal.peer.receive.Inbox;
import dev.rafthttp.internal.peer.send.StreamWriter;
import java.net.URI;

/** Gives tests access to the components that a {@link Peer} does not expose. */
public final class PeerParts {
    private PeerParts() {}

    public static StreamWriter writer(Peer peer, StreamType type) {
        return peer.streams().writer(type);
    }

    public static InboundLane inbound(Peer peer, StreamType type) {
        return peer.streams().inbound(type);
    }

    public static Inbox inbox(Peer peer) {
        return peer.streams().inbox();
    }

    public static Attachment attachment(Peer peer) {
        return peer.environment().node().attachment();
    }

    public static Lane laneOf(Peer peer, Envelope envelope) {
        return peer.pick(envelope, envelope.message().getSerializedSize());
    }

    public static DialTarget dialTarget(Peer peer) {
        return peer.dialTarget();
    }

    public static Mailbox mailbox(Peer peer) {
        return peer.dialTarget().mailbox();
    }

    public static RestartDetector restarts(Peer peer) {
        return peer.dialTarget().restarts();
    }

    public static void dialFailed(
            Peer peer, StreamType type, URI url, RaftTransportException cause, boolean isCanceled) {
        peer.dialTarget().dialFailed(type, url, cause, isCanceled);
    }
}
