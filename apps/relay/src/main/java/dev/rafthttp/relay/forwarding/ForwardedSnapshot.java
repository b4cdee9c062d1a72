package dev.rafthttp.relay.forwarding;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.peer.Peer;
import dev.rafthttp.internal.peer.SnapshotReceipt;
import dev.rafthttp.raftpb.SnapshotMetadata;
import org.eclipse.jetty.client.Result;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * Shows a snapshot that is forwarded as one request in the status, the events and the metrics, as one that the member proxy receives.
 * Any thread; guarded by its own lock.
 */
final class ForwardedSnapshot {
    private final Request request;
    private final Peer sender;
    private @Nullable SnapshotReceipt receipt;
    private long bytes;

    ForwardedSnapshot(Request request, Peer sender) {
        this.request = request;
        this.sender = sender;
    }

    /** Follows the request to the next hop. */
    void follow(org.eclipse.jetty.client.Request onward) {
        onward.onRequestContent((any, written) -> passed(written.remaining())).onComplete(this::ended);
    }

    private synchronized void passed(int more) {
        bytes += more;
        if (receipt != null) {
            receipt.meter().add(more);
            return;
        }
        CountedMessage checked = CountedMessage.of(request);
        if (checked != null) {
            SnapshotMetadata metadata = checked.message().getSnapshot().getMetadata();
            receipt = sender.receivingSnapshot(Envelope.NO_GROUP, metadata.getTerm(), metadata.getIndex());
            receipt.meter().setTotal(request.getLength());
            receipt.meter().add(bytes);
        }
    }

    private synchronized void ended(Result result) {
        if (receipt == null) {
            return;
        }
        if (result.isSucceeded() && HttpStatus.isSuccess(result.getResponse().getStatus())) {
            receipt.taken(bytes);
        } else {
            receipt.failed(bytes);
        }
    }
}
