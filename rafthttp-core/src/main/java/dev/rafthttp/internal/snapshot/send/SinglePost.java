package dev.rafthttp.internal.snapshot.send;

import dev.rafthttp.MemberId;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.SnapshotProgress;
import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.peer.send.Poster;
import java.util.function.Consumer;

/** Records the progress and the outcome of a snapshot that is sent in etcd's single request. Thread-safe. */
final class SinglePost implements Poster.Outcome {
    private final MemberId peer;
    private final SnapshotDelivery delivery;
    private volatile boolean isConnected;

    SinglePost(MemberId peer, SnapshotDelivery delivery) {
        this.peer = peer;
        this.delivery = delivery;
    }

    @Override
    public void abortable(Consumer<Throwable> abort) {
        delivery.abortable(abort);
    }

    @Override
    public void begun() {
        isConnected = true;
        delivery.begun();
    }

    @Override
    public void progressed(int bytes) {
        delivery.wrote(bytes);
        delivery.meter().add(bytes);
    }

    @Override
    public void written() {
        delivery.meter().enter(SnapshotProgress.State.COMPLETING);
    }

    @Override
    public void delivered() {
        delivery.delivered();
    }

    @Override
    public void rejected(RaftTransportException cause) {
        delivery.rejected(cause);
    }

    @Override
    public void failed(Throwable cause) {
        delivery.abortCause().ifPresentOrElse(delivery::failed, () -> {
            PeerException failure = PeerException.unreachable(
                    "failed to send snapshot to peer " + peer + " at " + delivery.url() + ": " + Failures.brief(cause),
                    cause);
            if (!isConnected) {
                delivery.unreachable(failure);
            }
            delivery.failed(failure);
        });
    }
}
