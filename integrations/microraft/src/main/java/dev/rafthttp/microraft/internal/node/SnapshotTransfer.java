package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.log.SnapshotEntry;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.InstallSnapshotResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A leader's side of a snapshot transfer to one follower. The leader offers the snapshot, and answers each request with
 * a run of consecutive chunks. A transfer continues past newer snapshots while the log after it fits in memory, because
 * it might otherwise never finish. Confined to the node's executor.
 */
final class SnapshotTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfer.class);

    private final RaftEndpoint follower;
    private final NodeLoop loop;
    private final NodeHost host;
    private final RetainedLog log;

    /** The snapshot that another follower is receiving, if any. Sharing it limits the outdated snapshots to one. */
    private final Supplier<@Nullable SnapshotEntry> shared;

    /** Held from the first offer, because a newer snapshot may come sooner than the response. */
    private @Nullable SnapshotEntry snapshot;

    /** The flow control number of the last offer or run, which the follower copies into its request. */
    private long number;

    /** The last run begins with this chunk, and has this number. */
    private int runStart;

    private long runNumber;
    private boolean hasSentAll;

    /** Updated on any thread. */
    private final AtomicInteger uploads = new AtomicInteger();

    private @Nullable String problem;

    SnapshotTransfer(
            RaftEndpoint follower,
            NodeLoop loop,
            NodeHost host,
            RetainedLog log,
            Supplier<@Nullable SnapshotEntry> shared) {
        this.follower = follower;
        this.loop = loop;
        this.host = host;
        this.log = log;
        this.shared = shared;
    }

    /** Returns the snapshot that is being sent, which may outlive the node's own. */
    @Nullable SnapshotEntry snapshot() {
        return snapshot;
    }

    /** Returns why a transfer was abandoned, until the follower has caught up. */
    @Nullable String problem() {
        return problem;
    }

    /** Makes the follower send or repeat its request. It need not while an upload lasts, however long that is. */
    void offer() {
        if (uploads.get() > 0) {
            return;
        }
        SnapshotEntry current = snapshot;
        if (current == null) {
            current = Objects.requireNonNullElseGet(shared.get(), log::copyOfSnapshot);
            snapshot = current;
            runStart = 0;
            runNumber = -1;
            hasSentAll = false;
        }
        host.send(follower, new NodeMessage.Snapshot(nextOffer(current), 0, List.of(), false));
    }

    /** Returns false if the request is for another snapshot, so that the follower needs a new offer. */
    boolean onRequest(NodeMessage.ChunkRequest request) {
        InstallSnapshotResponse message = request.message();
        SnapshotEntry current = snapshot;
        if (current == null || message.getSnapshotIndex() != current.getIndex()) {
            return false;
        }
        // A repeated request shows that a run was lost only if it responds to an offer that has followed that run.
        int first = message.getRequestedSnapshotChunkIndex();
        if (first != runStart || message.getFlowControlSequenceNumber() > runNumber) {
            sendRun(current, first, request.maxBytes());
        }
        return true;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The next offer repeats a failed upload.
    private void sendRun(SnapshotEntry current, int first, long acceptedBytes) {
        List<SnapshotChunk> chunks = Models.chunksOf(current);
        // Half of a message leaves room for the members.
        long room = host.canUpload()
                ? acceptedBytes
                : Math.min(acceptedBytes, Math.min(Progress.MAX_APPEND_BYTES, host.maxMessageBytes(follower) / 2));
        List<Payload> run = new ArrayList<>();
        for (SnapshotChunk chunk : chunks.subList(first, chunks.size())) {
            Payload payload = (Payload) chunk.getOperation();
            room -= payload.size();
            if (room < 0 && !run.isEmpty()) {
                break;
            }
            run.add(payload);
        }
        InstallSnapshotRequest offer = nextOffer(current);
        runStart = first;
        runNumber = number;
        hasSentAll = first + run.size() == chunks.size();
        uploads.incrementAndGet();
        host.send(follower, new NodeMessage.Snapshot(offer, first, run, acceptedBytes > 0))
                .whenComplete((done, failure) -> uploads.decrementAndGet());
    }

    /** It names only this node as a source. It claims nothing that is not durable, and so waits for no sync. */
    private InstallSnapshotRequest nextOffer(SnapshotEntry offered) {
        return Models.FACTORY
                .createInstallSnapshotRequestBuilder()
                .setGroupId(loop.raft().getGroupId())
                .setSender(loop.state().localEndpoint())
                .setTerm(loop.state().term())
                .setSenderLeader(true)
                .setSnapshotTerm(offered.getTerm())
                .setSnapshotIndex(offered.getIndex())
                .setTotalSnapshotChunkCount(offered.getSnapshotChunkCount())
                .setSnapshottedMembers(List.of(loop.state().localEndpoint()))
                .setGroupMembersView(offered.getGroupMembersView())
                .setFlowControlSequenceNumber(++number)
                .build();
    }

    /** @param match the last entry that the follower is known to have */
    void onAccepted(long match) {
        if (snapshot != null && match >= snapshot.getIndex()) {
            snapshot = null;
        }
        if (match >= loop.state().log().snapshotIndex()) {
            problem = null;
        }
    }

    void onDown() {
        snapshot = null;
    }

    /** @param isSilent a follower that has all chunks may be silent because it is installing them */
    void abandonIfTooCostly(boolean isSilent) {
        SnapshotEntry current = snapshot;
        if (current == null || current.getIndex() == loop.state().log().snapshotIndex()) {
            return;
        }
        if (isSilent && !hasSentAll) {
            onDown();
        } else if (current.getIndex() < log.baseIndex()) {
            snapshot = null;
            problem = loop.name() + " has abandoned its transfer of snapshot " + current.getIndex() + " to replica "
                    + follower + " at chunk " + runStart + " of " + current.getSnapshotChunkCount()
                    + ", because the log after it has outgrown its limit of " + log.maxBytes()
                    + " bytes; the replica catches up only if a snapshot arrives faster than the log grows";
            LOG.warn("{}", problem);
        }
    }
}
