package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.state.RaftState;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Finds the replica that serves a node's requests, and carries them and the replies. Confined to the executor. */
final class Forwarding {
    /** A leader that has refused a request is busy or leaving, so asking again at once would only add to its load. */
    private static final long REFUSAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Not the node's generator, whose seed may repeat after a restart. A reply can reach the next process. */
    private static final SecureRandom FIRST_IDS = new SecureRandom();

    private final NodeLoop loop;
    private final RaftState state;
    private final KnownLeader leader;
    private final Replication replication;
    private final NodeHost host;
    private long lastId = randomId();
    private int refusedTerm = -1;
    private long retryNanos;

    Forwarding(NodeLoop loop, KnownLeader leader, Replication replication, NodeHost host) {
        this.loop = loop;
        this.leader = leader;
        this.replication = replication;
        this.host = host;
        state = loop.state();
    }

    /**
     * Returns the leader, which may be this node, or null if requests must wait. They also wait at a leader that has
     * lost its quorum, where a write would only become indeterminate.
     */
    @Nullable RaftEndpoint target() {
        if (refusedTerm == state.term() && loop.now() - retryNanos < 0) {
            loop.wakeAt(retryNanos);
            return null;
        }
        if (state.role() != RaftRole.LEADER) {
            return leader.forRequests();
        }
        return replication.hasQuorum(Progress::isResponsive) ? state.localEndpoint() : null;
    }

    void onRefused(int term) {
        refusedTerm = term;
        retryNanos = loop.now() + REFUSAL_NANOS;
    }

    /** Returns how long to wait for a reply before taking it for lost. */
    long replyNanos() {
        return TimeUnit.MILLISECONDS.toNanos(loop.raft().getConfig().getLeaderElectionTimeoutMillis());
    }

    static long randomId() {
        return FIRST_IDS.nextLong();
    }

    long nextId() {
        return ++lastId;
    }

    /** Neither a request nor a reply claims that anything is durable here, so they do not wait for a sync. */
    void send(RaftEndpoint target, long id, List<Payload> operations) {
        host.send(target, new NodeMessage.Request(state.localEndpoint(), state.term(), id, operations));
    }

    void reply(NodeMessage.Request request, long index, int count, String error) {
        replication.forEach(request.sender()::equals, progress -> progress.onAwaited(index + Math.max(0, count - 1)));
        host.send(request.sender(), new NodeMessage.Reply(state.localEndpoint(), request.id(), index, count, error));
    }

    void confirm(NodeMessage.Departure departure) {
        host.send(departure.sender(), NodeMessage.Reply.refusal(state.localEndpoint(), departure.id()));
    }

    long maxRequestBytes(RaftEndpoint target) {
        return host.maxMessageBytes(target) - Payload.FRAMING_BYTES;
    }
}
