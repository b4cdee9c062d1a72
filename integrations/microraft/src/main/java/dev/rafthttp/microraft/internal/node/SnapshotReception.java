package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.handler.InstallSnapshotRequestHandler;
import io.microraft.impl.log.SnapshotChunkCollector;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.InstallSnapshotRequest;
import java.io.IOException;
import java.util.BitSet;
import java.util.function.BiConsumer;

/**
 * A follower's side of a snapshot transfer: it stores a run of chunks, and then requests the next one. MicroRaft checks
 * the offer, collects the chunks and installs the snapshot, and its own requests for single chunks are dropped. It also
 * discards its collection when the term changes, which matters because two members may cut the same state differently.
 * Confined to the node's executor.
 */
final class SnapshotReception {
    private final NodeLoop loop;
    private final RaftState state;
    private final HeapBudget.Part budget;
    private final BiConsumer<RaftEndpoint, NodeMessage> outbox;

    /** The chunks that MicroRaft has collected. Those of a leader of version 0.3.0 may arrive in any order. */
    private final BitSet stored = new BitSet();

    SnapshotReception(NodeLoop loop, HeapBudget.Part budget, BiConsumer<RaftEndpoint, NodeMessage> outbox) {
        this.loop = loop;
        this.budget = budget;
        this.outbox = outbox;
        state = loop.state();
    }

    void handle(NodeMessage.Snapshot snapshot) {
        InstallSnapshotRequest offer = snapshot.offer();
        new InstallSnapshotRequestHandler(loop.raft(), offer).run();
        SnapshotChunkCollector collector = state.snapshotChunkCollector();
        if (collector == null
                || collector.getTransferTerm() != offer.getTerm()
                || collector.getSnapshotIndex() != offer.getSnapshotIndex()
                || offer.getSnapshotIndex() <= state.commitIndex()
                || offer.getTerm() != state.term()
                || loop.isStopped()) {
            return;
        }
        if (collector.getChunks().isEmpty()) {
            stored.clear();
        }
        int requested = stored.nextClearBit(0);
        store(snapshot, collector);
        if (collector.isSnapshotCompleted()) {
            new InstallSnapshotRequestHandler(loop.raft(), offer).run();
        } else if (snapshot.chunks().isEmpty() || stored.get(requested)) {
            request(offer, stored.nextClearBit(0));
        }
    }

    private void store(NodeMessage.Snapshot snapshot, SnapshotChunkCollector collector) {
        InstallSnapshotRequest offer = snapshot.offer();
        int number = snapshot.firstChunk();
        try {
            for (Payload chunk : snapshot.chunks()) {
                collector.handleReceivedSnapshotChunk(
                        offer.getSender(),
                        offer.getSnapshotIndex(),
                        Models.FACTORY
                                .createSnapshotChunkBuilder()
                                .setIndex(offer.getSnapshotIndex())
                                .setTerm(offer.getSnapshotTerm())
                                .setOperation(chunk)
                                .setSnapshotChunkIndex(number)
                                .setSnapshotChunkCount(offer.getTotalSnapshotChunkCount())
                                .setGroupMembersView(offer.getGroupMembersView())
                                .build());
                stored.set(number++);
            }
        } catch (IOException | RuntimeException e) {
            loop.fail("store the snapshot at entry " + offer.getSnapshotIndex(), e, false);
            loop.throwIfFailed();
        }
    }

    private void request(InstallSnapshotRequest offer, int firstChunk) {
        outbox.accept(
                offer.getSender(),
                new NodeMessage.ChunkRequest(
                        Models.FACTORY
                                .createInstallSnapshotResponseBuilder()
                                .setGroupId(offer.getGroupId())
                                .setSender(state.localEndpoint())
                                .setTerm(offer.getTerm())
                                .setSnapshotIndex(offer.getSnapshotIndex())
                                .setRequestedSnapshotChunkIndex(firstChunk)
                                .setFlowControlSequenceNumber(offer.getFlowControlSequenceNumber())
                                .build(),
                        budget.runBytes()));
    }

    /**
     * Deletes what has arrived of a snapshot that the node has since reached by entries. MicroRaft would do so only at
     * the next offer, and would then delete the node's own snapshot of that index.
     */
    void discardIfOvertaken() throws IOException {
        SnapshotChunkCollector collector = state.snapshotChunkCollector();
        if (collector != null && collector.getSnapshotIndex() <= state.lastApplied()) {
            state.snapshotChunkCollector(null);
            if (!collector.getChunks().isEmpty()) {
                state.store().deleteSnapshotChunks(collector.getSnapshotIndex(), collector.getChunkCount());
            }
        }
    }
}
