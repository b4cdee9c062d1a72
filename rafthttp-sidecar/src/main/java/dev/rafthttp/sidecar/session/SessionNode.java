package dev.rafthttp.sidecar.session;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.node.RaftNode;
import dev.rafthttp.internal.node.SnapshotFile;
import java.io.IOException;
import java.util.concurrent.CompletionStage;

/** The transport's node while one session lasts. It delivers to no other session. Thread-safe. */
record SessionNode(Session session, Incoming incoming) implements RaftNode {
    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        return incoming.deliver(session, envelope);
    }

    @Override
    public CompletionStage<Void> processSnapshot(Envelope snapshot, SnapshotFile file) throws IOException {
        return incoming.offer(session, snapshot, file.open(), file.isInline());
    }

    @Override
    public boolean acceptsInline() {
        return true;
    }
}
