package dev.rafthttp.sidecar;

import dev.rafthttp.Direction;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransport;
import dev.rafthttp.admin.api.Instruments;
import dev.rafthttp.admin.faults.FaultInjector;
import dev.rafthttp.admin.json.RoutedMessage;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecar.messages.NodeAttachment;
import dev.rafthttp.sidecar.messages.NodeInbox;
import dev.rafthttp.sidecar.messages.NodePath;
import dev.rafthttp.sidecar.messages.ReceivedSnapshot;
import dev.rafthttp.sidecar.messages.SuspensionDetector;
import dev.rafthttp.sidecar.snapshots.IncomingSnapshots;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Passes received messages through the tap and the fault rules to the attached node. Thread-safe. */
final class Incoming implements IncomingSnapshots.Node {
    private final MemberId member;
    private final Instruments instruments;
    private final RaftTransport transport;
    private final NodeAttachment attachment;
    private final SuspensionDetector suspension;

    Incoming(
            MemberId member,
            Instruments instruments,
            RaftTransport transport,
            NodeAttachment attachment,
            SuspensionDetector suspension) {
        this.member = member;
        this.instruments = instruments;
        this.transport = transport;
        this.attachment = attachment;
        this.suspension = suspension;
    }

    /** Implements {@code RaftCallback.process}. */
    CompletionStage<Void> process(Envelope envelope) {
        RoutedMessage routed = observe(envelope);
        Optional<FaultInjector> faults = instruments.faults();
        return faults.isEmpty() ? enqueue(envelope) : faults.get().pass(routed, path(routed, () -> enqueue(envelope)));
    }

    /**
     * Queues a message for the node. If the message is a snapshot without a group, the sender's request stays open
     * until the snapshot is delivered. Group snapshots are queued like other messages, because they share a stream with
     * other groups.
     */
    private CompletionStage<Void> enqueue(Envelope envelope) {
        boolean isPostedSnapshot =
                envelope.group() == Envelope.NO_GROUP && envelope.message().getType() == MessageType.MsgSnap;
        return isPostedSnapshot ? attachment.put(ReceivedSnapshot.of(envelope)) : attachment.put(envelope);
    }

    @Override
    public boolean inlinesData() {
        return attachment.inbox().filter(NodeInbox::inlinesData).isPresent();
    }

    @Override
    public CompletionStage<Void> deliver(ReceivedSnapshot snapshot) {
        RoutedMessage routed = observe(snapshot.envelope());
        if (instruments
                .faults()
                .filter(faults -> faults.dropsSnapshot(routed, path(routed, () -> RaftCallback.ACCEPTED)))
                .isPresent()) {
            snapshot.fail(new IOException("snapshot dropped by fault injection"));
            return snapshot.delivery();
        }
        return attachment.put(snapshot);
    }

    private RoutedMessage observe(Envelope envelope) {
        // Check whether the process was suspended. If it was, this call detaches the node, which prevents a stale
        // message from being delivered.
        suspension.epoch();
        RoutedMessage routed = RoutedMessage.receivedBy(member, envelope);
        instruments.tap().observe(routed);
        instruments.raft().observe(envelope.group(), envelope.peer().value(), member.value(), envelope.message());
        return routed;
    }

    private NodePath path(RoutedMessage routed, Supplier<CompletionStage<Void>> onward) {
        return new NodePath(transport, Direction.INBOUND, routed, onward, () -> {});
    }
}
