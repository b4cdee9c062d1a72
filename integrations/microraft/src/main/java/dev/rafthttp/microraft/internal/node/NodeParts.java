package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.handler.AppendEntriesRequestHandler;
import io.microraft.impl.handler.TriggerLeaderElectionHandler;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.PreVoteRequest;
import io.microraft.model.message.PreVoteResponse;
import io.microraft.model.message.RaftMessage;
import io.microraft.model.message.TriggerLeaderElectionRequest;
import io.microraft.model.message.VoteRequest;
import io.microraft.model.message.VoteResponse;
import io.microraft.statemachine.StateMachine;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The parts that extend one MicroRaft node, and the order in which they act. Confined to the node's executor. */
final class NodeParts {
    private final HeapBudget.Part budget;

    /** Separate, so that pending writes do not keep reads out. It only limits them, and so is never started. */
    private final HeapBudget.Part readBudget;

    final Operations operations;
    final RetainedLog log;
    final Replication replication;
    final ReadRounds rounds;
    final KnownLeader leader;
    final Elections elections;
    final LeadershipTransfer transfer;
    final Handover handover;
    final MembershipChanges changes;
    final CatchUp catchUp;
    final Writes writes;
    final Reads reads;
    final LostLog lostLog;

    private final NodeLoop loop;
    private final NodeHost host;
    private final Founders founders;
    private final SilentFollowers silent;
    private final SnapshotReception reception;

    /** Whether a call has timed out or been canceled since the last pass. Set on any thread. */
    private final AtomicBoolean hasTimeouts = new AtomicBoolean();

    NodeParts(
            NodeLoop loop,
            NodeHost host,
            HeapBudget.Part budget,
            LostLog lostLog,
            StateMachine stateMachine,
            Random random,
            BiConsumer<RaftEndpoint, NodeMessage> outbox) {
        this.loop = loop;
        this.host = host;
        this.budget = budget;
        readBudget = host.shared().budget().new Part();
        this.lostLog = lostLog;
        operations = new Operations(loop, host);
        log = new RetainedLog(loop, budget);
        founders = new Founders(loop, host);
        replication = new Replication(loop, host, log, budget, founders.digest(), outbox);
        rounds = new ReadRounds(loop, replication);
        leader = new KnownLeader(loop);
        elections = new Elections(loop, leader, founders, random, outbox);
        transfer = new LeadershipTransfer(loop, host, replication, outbox);
        handover = new Handover(loop, host, replication, transfer);
        changes = new MembershipChanges(loop, replication);
        reception = new SnapshotReception(loop, budget, outbox);
        silent = new SilentFollowers(loop, host, replication);
        catchUp = new CatchUp(loop, leader, replication);
        // Each has its own, so that refused writes do not make the reads wait.
        writes = new Writes(loop, new Forwarding(loop, leader, replication, host), operations, log, this::reserveWrite);
        reads = new Reads(loop, new Forwarding(loop, leader, replication, host), rounds, stateMachine);
    }

    /** Returns null if too much is pending. Thread-safe. */
    HeapBudget.@Nullable Reservation reserveWrite(long bytes) {
        return budget.tryReserve(bytes, catchUp.hasLeader());
    }

    /** Returns null if too many are waiting. Thread-safe. */
    HeapBudget.@Nullable Reservation reserveQuery() {
        return readBudget.tryReserve(HeapBudget.QUERY_BYTES, false);
    }

    /** Any step may apply entries or write to the store, and so stop the node or change its role. */
    void pass() {
        if (hasTimeouts.getAndSet(false)) {
            writes.purge();
            reads.purge();
        }
        silent.advance();
        elections.advance();
        changes.advance();
        if (refresh()) {
            writes.advance();
        }
        if (refresh()) {
            reads.request();
            rounds.advance();
            reads.answer();
            replication.send();
        }
        if (refresh()) {
            transfer.advance();
            handover.advance();
            catchUp.update();
            log.compact(replication.neededAfter());
        }
    }

    /** Returns whether the node is still running. */
    private boolean refresh() {
        if (loop.isStopped()) {
            return false;
        }
        replication.refresh();
        return true;
    }

    /** Thread-safe. */
    void onTimeout() {
        if (!hasTimeouts.getAndSet(true)) {
            loop.post(() -> {});
        }
    }

    void handle(NodeMessage message) {
        replication.refresh();
        if (message instanceof NodeMessage.Plain plain) {
            handle(plain.message());
        } else if (message instanceof NodeMessage.Heartbeat heartbeat) {
            lostLog.check(heartbeat.message());
            if (founders.admits(heartbeat)) {
                handleAppend(heartbeat.message());
            }
        } else if (message instanceof NodeMessage.Rejection rejection) {
            replication.onRejected(rejection.message(), rejection.hint());
        } else if (message instanceof NodeMessage.Request request) {
            if (request.operations().isEmpty()) {
                reads.onRequest(request);
            } else {
                writes.onRequest(request);
            }
        } else if (message instanceof NodeMessage.Snapshot snapshot) {
            catchUp.onOffer(snapshot.offer());
            reception.handle(snapshot);
        } else if (message instanceof NodeMessage.ChunkRequest request) {
            replication.onChunkRequest(request);
        } else if (message instanceof NodeMessage.Departure departure) {
            writes.onDeparture(departure);
        } else if (message instanceof NodeMessage.Reply reply && !writes.onReply(reply) && !handover.onReply(reply)) {
            reads.onIndex(reply.id(), reply.index());
        }
        catchUp.update();
    }

    private void handle(RaftMessage message) {
        if (message instanceof AppendEntriesRequest append) {
            handleAppend(append);
        } else if (message instanceof AppendEntriesSuccessResponse response) {
            replication.onAccepted(response);
        } else if (message instanceof PreVoteRequest request) {
            // A follower that campaigns has restarted or was misled by a report, so it should hear from its leader.
            replication.forEach(request.getSender()::equals, Progress::contactNow);
            elections.onPreVoteRequest(request);
        } else if (message instanceof PreVoteResponse response) {
            elections.onPreVoteResponse(response);
        } else if (message instanceof VoteRequest request) {
            replication.forEach(request.getSender()::equals, Progress::contactNow);
            elections.onVoteRequest(request);
        } else if (message instanceof VoteResponse response) {
            elections.onVoteResponse(response);
        } else {
            new TriggerLeaderElectionHandler(loop.raft(), (TriggerLeaderElectionRequest) message).run();
        }
    }

    private void handleAppend(AppendEntriesRequest append) {
        boolean isCurrent = append.getTerm() >= loop.state().term();
        if (isCurrent) {
            catchUp.onAppend(append);
        }
        new AppendEntriesRequestHandler(loop.raft(), append).run();
        if (isCurrent) {
            founders.clearProblem();
            elections.onAppend(append);
        }
    }

    void onHeartbeatDue() {
        replication.forEach(Progress::onHeartbeatDue);
        silent.onHeartbeatDue();
    }

    void onUnreachable(Predicate<RaftEndpoint> replicas) {
        replication.refresh();
        replication.forEach(replicas, Progress::onUnreachable);
        leader.onUnreachable(replicas);
    }

    void onDown(Predicate<RaftEndpoint> replicas) {
        onUnreachable(replicas);
        replication.forEach(replicas, Progress::onDown);
        elections.onDown(replicas);
        transfer.onDown(replicas);
        handover.onDown(replicas);
    }

    void beforeSnapshot() throws IOException {
        reception.discardIfOvertaken();
        log.sync();
        log.releaseSnapshot();
    }

    void onTermination(boolean hasFailed) {
        if (!hasFailed) {
            replication.sendFarewell();
        }
        // The member may stay up for its other groups, so no report would come. A pre-vote promises nothing, and may
        // therefore leave a node that has failed, or whose store has.
        NodeMessage resignation = elections.preVoteRequest();
        replication.lastFollowers().forEach(follower -> host.send(follower, resignation));
        handover.finish();
        changes.onTermination();
        rounds.onTermination();
        writes.onTermination(loop.name() + " has stopped");
        reads.onTermination(loop.name() + " has stopped");
    }
}
