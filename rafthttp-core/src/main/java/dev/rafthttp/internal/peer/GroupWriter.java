package dev.rafthttp.internal.peer;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.PeerUnreachableException;
import dev.rafthttp.SnapshotStatus;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.GroupEncoder;
import dev.rafthttp.internal.codec.GroupFrames;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.raftpb.MessageType;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Writes the messages of groups to one stream, within the receiver's {@link GroupWindow}. Nothing is written before the first one has
 * come, because a group may still be paused from the last stream. Belongs to the mailbox of its lane.
 */
final class GroupWriter {
    /** How many messages are taken while the queue is locked once. */
    private static final int POLLED_MESSAGES = 128;

    private static final int POLLED_BYTES = 32 << 10;

    /** Repeated heartbeats never fill a batch. */
    private static final int BATCH_MESSAGES = 16_384;

    private final GroupQueue queue;
    private final FrameEncoder frames;
    private final PeerStats stats;
    private final Lane lane;
    private final MessageCounter counter;
    private final Queue<Envelope> polled = new ArrayDeque<>();

    /** The MsgSnap that the receiver has not read yet, in order. */
    private final Queue<Unread> snapshots = new ArrayDeque<>();

    // Both are null until the first window has come.
    private @Nullable GroupEncoder encoder;
    private @Nullable GroupWindow window;

    private long position;

    private record Unread(Envelope snapshot, long end) {}

    /** Counts a message that has been encoded. */
    @FunctionalInterface
    interface MessageCounter {
        void add(MessageType type, long bytes);
    }

    GroupWriter(GroupQueue queue, FrameEncoder frames, PeerStats stats, Lane lane, MessageCounter counter) {
        this.queue = queue;
        this.frames = frames;
        this.stats = stats;
        this.lane = lane;
        this.counter = counter;
    }

    /** Whether messages wait, perhaps for the receiver. */
    boolean hasQueued() {
        return queue.messages() > 0;
    }

    /** Encodes queued messages, until the batch or the window is full. */
    void fill(FrameBuffer batch) {
        if (encoder == null || window == null) {
            return;
        }
        for (int messages = 0; messages < BATCH_MESSAGES && !batch.isFull(); ) {
            queue.poll(polled, POLLED_MESSAGES, Math.min(POLLED_BYTES, window.read() + window.size() - position));
            if (polled.isEmpty()) {
                break;
            }
            messages += polled.size();
            while (!polled.isEmpty()) {
                // If this throws, the stream ends, and the message is dropped with the others.
                encode(encoder, polled.element(), batch);
                polled.remove();
            }
        }
        encoder.flush(batch);
    }

    private void encode(GroupEncoder groups, Envelope envelope, FrameBuffer batch) {
        MessageType type = envelope.message().getType();
        long before = batch.size();
        position += GroupFrames.cost(groups.encode(envelope.group(), envelope.message(), batch));
        counter.add(type, batch.size() - before);
        if (type == MessageType.MsgSnap) {
            snapshots.add(new Unread(envelope, position));
        }
    }

    /** @throws PeerUnreachableException if the position is impossible */
    @SuppressWarnings("ReferenceEquality") // a change makes a new set
    void acknowledged(GroupWindow next) {
        long before = window == null ? 0 : window.read();
        if (next.read() < before || next.read() > position) {
            throw new PeerUnreachableException(
                    "impossible acknowledgement of position " + Long.toUnsignedString(next.read()) + " in groups: "
                            + position + " was reached, and " + before + " acknowledged before");
        }
        if (window == null) {
            encoder = new GroupEncoder(frames, next.slots());
        }
        if (window == null || next.paused() != window.paused()) {
            queue.pause(next.paused());
        }
        window = next;
        while (!snapshots.isEmpty() && snapshots.element().end <= next.read()) {
            report(snapshots.remove(), SnapshotStatus.FINISH);
        }
    }

    /** The stream has ended. */
    void end() {
        polled.forEach(lost -> stats.dropped(lane, lost.group(), lost.message(), DropReason.STREAM_LOST));
        snapshots.forEach(unread -> report(unread, SnapshotStatus.FAILURE));
    }

    private void report(Unread unread, SnapshotStatus status) {
        stats.reportSnapshot(unread.snapshot.group(), unread.snapshot.message(), status);
    }
}
