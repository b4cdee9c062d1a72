package dev.rafthttp.internal.node;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RemovedMemberException;
import dev.rafthttp.SnapshotStatus;
import java.util.concurrent.CompletionStage;

/** The base class of the decorators. Passes each call on unchanged. */
abstract class ForwardingCallback implements RaftCallback {
    final RaftCallback next;

    ForwardingCallback(RaftCallback next) {
        this.next = next;
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) throws Exception {
        return next.process(envelope);
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot) throws Exception {
        return next.processSnapshot(snapshot);
    }

    @Override
    public boolean isIdRemoved(MemberId id) {
        return next.isIdRemoved(id);
    }

    @Override
    public void reportUnreachable(MemberId id) {
        next.reportUnreachable(id);
    }

    @Override
    public void reportDropped(MemberId peer, long group, DropReason reason) {
        next.reportDropped(peer, group, reason);
    }

    @Override
    public void reportSnapshot(Envelope snapshot, SnapshotStatus status) {
        next.reportSnapshot(snapshot, status);
    }

    @Override
    public void reportRemoved(RemovedMemberException cause) {
        next.reportRemoved(cause);
    }
}
