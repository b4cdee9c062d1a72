package dev.rafthttp.internal.peer.send;

import dev.rafthttp.Envelope;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.error.FailureReason;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.context.PendingEvents;
import dev.rafthttp.internal.queue.SnapshotResult;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import dev.rafthttp.raftpb.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * Tracks the MsgSnap messages on an outbound stream until it can report their outcome. Confined to the lane's mailbox.
 */
final class UnackedSnapshots {
    private final Queue<Unacked> oldestFirst = new ArrayDeque<>();
    private final long limit;
    private final PendingEvents pending;

    private record Unacked(Envelope envelope, SnapshotResult result, long number) {}

    UnackedSnapshots(long limit, PendingEvents pending) {
        this.limit = limit;
        this.pending = pending;
    }

    /** Returns true at the limit, which is reached if the peer keeps the stream alive but acknowledges no messages. */
    boolean isFull() {
        return oldestFirst.size() >= limit;
    }

    /** @param number the message's one-based position in the stream */
    void add(Envelope snapshot, SnapshotResult result, long number) {
        oldestFirst.add(new Unacked(withoutData(snapshot), result, number));
    }

    /**
     * Reports the outcome of the snapshots that an acknowledgement covers. The acknowledgement does not say which
     * messages were rejected, so if there are new rejections, all of these snapshots are reported as failed.
     */
    void reportUpTo(long number, boolean hasRejections) {
        Optional<RaftTransportException> failure = hasRejections
                ? Optional.of(new PeerException(
                        FailureReason.REJECTED, "the peer rejected one or more messages on the stream"))
                : Optional.empty();
        while (!oldestFirst.isEmpty() && oldestFirst.element().number <= number) {
            Unacked acknowledged = oldestFirst.remove();
            pending.snapshotEnded(acknowledged.envelope, acknowledged.result, failure);
        }
    }

    /** Reports the remaining snapshots as failed, because the stream has ended. */
    void reportLost(Throwable cause) {
        oldestFirst.forEach(lost -> pending.snapshotEnded(lost.envelope, lost.result, Optional.of(failureOf(cause))));
    }

    private static RaftTransportException failureOf(Throwable streamEnd) {
        String error = Failures.brief(streamEnd);
        if (streamEnd instanceof MemoryLimitException) {
            return new MemoryLimitException(error);
        }
        return FailureReason.CANCELED.matches(streamEnd)
                ? PeerException.canceled(error)
                : PeerException.unreachable(error);
    }

    /**
     * Strips a MsgSnap down to its metadata. This is necessary because the message is retained until it is
     * acknowledged, without being charged to the memory budget.
     */
    private static Envelope withoutData(Envelope snapshot) {
        Message message = snapshot.message();
        SnapshotMetadata metadata = message.getSnapshot().getMetadata();
        Message summary = Message.newBuilder()
                .setType(message.getType())
                .setFrom(message.getFrom())
                .setTo(message.getTo())
                .setTerm(message.getTerm())
                .setSnapshot(Snapshot.newBuilder()
                        .setMetadata(SnapshotMetadata.newBuilder()
                                .setTerm(metadata.getTerm())
                                .setIndex(metadata.getIndex())))
                .build();
        return new Envelope(snapshot.peer(), snapshot.group(), summary);
    }
}
