package dev.rafthttp.internal.peer;

import dev.rafthttp.Lane;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.stats.PeerStats;
import dev.rafthttp.internal.util.Clock;
import dev.rafthttp.raftpb.Message;
import java.net.URI;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One snapshot that is being sent to a peer with its data. Tells the statistics how that ended; the stats counts it
 * and tells Raft. Only the first outcome counts. This is etcd's {@code snapshotSender} without the sending. Any thread.
 */
public final class SnapshotDelivery {
    private final Message message;
    private final UrlPicker urls;
    private final URI url;
    private final Clock clock;
    private final PeerStats stats;
    private final long startNanos;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean begun = new AtomicBoolean();
    private final AtomicBoolean ended = new AtomicBoolean();

    public SnapshotDelivery(Message message, UrlPicker urls, Clock clock, PeerStats stats) {
        this.message = message;
        this.urls = urls;
        this.url = urls.pick();
        this.clock = clock;
        this.stats = stats;
        this.startNanos = clock.nanoTime();
        stats.snapshotSending();
    }

    /** The URL to which the snapshot is sent. */
    public URI url() {
        return url;
    }

    /** There is a connection to the peer. From now on, a part of the message may have been written. */
    public void begun() {
        if (begun.compareAndSet(false, true)) {
            stats.sent(Lane.PIPELINE, message.getType(), 1, message.getSerializedSize());
        }
    }

    /** More bytes of the message or data were handed to the network. */
    public void wrote(int more) {
        bytes.addAndGet(more);
    }

    /** The peer has stored the snapshot data, and its Raft has taken the message. */
    public void delivered() {
        if (ended.compareAndSet(false, true)) {
            stats.snapshotSent(message, bytes.get(), clock.nanoTime() - startNanos);
        }
    }

    /** The peer answered, and has not taken the snapshot. */
    public void refused(RaftTransportException cause) {
        if (ended.compareAndSet(false, true)) {
            urls.unreachable(url);
            stats.snapshotRefused(message, bytes.get(), cause);
        }
    }

    /** No response came. If the post had not {@linkplain #begun begun}, nothing of it was written. */
    public void failed(RaftTransportException cause) {
        if (ended.compareAndSet(false, true)) {
            urls.unreachable(url);
            stats.snapshotFailed(message, begun.get(), bytes.get(), cause);
        }
    }

    @Override
    public String toString() {
        return "snapshot to " + url + ", " + bytes + " bytes sent" + (ended.get() ? ", ended" : "");
    }
}
