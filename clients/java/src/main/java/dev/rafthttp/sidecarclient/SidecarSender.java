package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.protocol.NodeFrameEncoder;
import dev.rafthttp.sidecarclient.protocol.SidecarHttp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the node's messages to its sidecar, in one long {@code POST /v1/messages}.
 *
 * <p>Each connection has a queue of its own, which ends with it. While there is no connection, messages are dropped,
 * because Raft sends again, and old messages are of no use.
 */
final class SidecarSender implements LongRequest.Attempt {
    static final String PATH = "/v1/messages";

    private static final Logger LOG = LoggerFactory.getLogger(SidecarSender.class);

    /** As much as one write carries. */
    private static final int BATCH_BYTES = 60 << 10;

    private final OwnSidecar sidecar;
    private final GroupReports reports;
    private final LongAdder dropped = new LongAdder();
    private final AtomicBoolean isFull = new AtomicBoolean();
    private volatile OutgoingQueue queue = new OutgoingQueue();

    // Owned by the request's thread.
    private long droppedBefore;

    SidecarSender(OwnSidecar sidecar, GroupReports reports) {
        this.reports = reports;
        this.sidecar = sidecar;
        queue.close();
    }

    /** Sends a message. Drops and reports it if there is no connection, or too many messages wait. Any thread. */
    void send(Envelope envelope) {
        if (envelope.message().getType() == MessageType.MsgSnap) {
            reports.sending(envelope, false);
        }
        List<Envelope> lost = new ArrayList<>();
        if (!queue.offer(envelope, lost)) {
            dropped.increment();
            reports.dropped(envelope, DropReason.UNREACHABLE);
        }
        lost.forEach(this::queueFull);
    }

    private void queueFull(Envelope envelope) {
        dropped.increment();
        reports.dropped(envelope, DropReason.QUEUE_FULL);
        if (isFull.compareAndSet(false, true)) {
            LOG.warn(
                    "dropping messages: the sidecar at {} does not read them as fast as they are sent; the queue holds"
                            + " {} bytes, and {} messages for one peer and group",
                    sidecar,
                    OutgoingQueue.MAX_BYTES,
                    OutgoingQueue.MAX_MESSAGES);
        }
    }

    /** How many messages were dropped. */
    long dropped() {
        return dropped.sum();
    }

    @Override
    public void run(Runnable connected) throws IOException, InterruptedException, WrongSidecarException {
        sidecar.status();
        OutgoingQueue own = new OutgoingQueue();
        try (SidecarPost post = new SidecarPost(sidecar.http(), PATH, () -> dropped.add(own.close()))) {
            post.open();
            isFull.set(false);
            queue = own;
            connected.run();
            tellDropped();
            write(own, post);
            SidecarPost.Outcome response = post.outcome();
            throw SidecarHttp.refused(response.status(), response.text());
        } finally {
            dropped.add(own.close());
            reports.messagesLost();
        }
    }

    private static void write(OutgoingQueue from, SidecarPost post) throws IOException, InterruptedException {
        NodeFrameEncoder batch = new NodeFrameEncoder();
        for (List<Envelope> some = from.take(BATCH_BYTES); !some.isEmpty(); some = from.take(BATCH_BYTES)) {
            some.forEach(batch::add);
            for (@Nullable ByteBuffer piece = batch.next(); piece != null; piece = batch.next()) {
                post.write(piece);
            }
            batch.clear();
        }
    }

    private void tellDropped() {
        long now = dropped.sum();
        if (now > droppedBefore) {
            LOG.info(
                    "{} messages to the sidecar at {} were dropped before it was connected",
                    now - droppedBefore,
                    sidecar);
        }
        droppedBefore = now;
    }
}
