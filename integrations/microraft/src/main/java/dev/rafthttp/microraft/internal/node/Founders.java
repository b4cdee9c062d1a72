package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.impl.state.RaftState;
import io.microraft.model.message.VoteRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps replicas that wrongly count themselves among a group's founders from starting a second history. Confined to the
 * node's executor.
 *
 * <ul>
 *   <li>A replica without a log campaigns only if every founder grants its pre-vote, and one that has a log never does.
 *       Its vote for a candidate without a log ends that need, because all founders have supported that candidate.
 *   <li>It takes no entry from a leader that has other founders. A part of that log would let it campaign with a
 *       majority of its own founders.
 * </ul>
 */
final class Founders {
    /** The digest of a heartbeat that is not a probe, or that a leader of version 0.3.0 has sent. */
    static final long NO_DIGEST = 0;

    private static final Logger LOG = LoggerFactory.getLogger(Founders.class);

    private final NodeLoop loop;
    private final NodeHost host;
    private final RaftState state;
    private final Collection<RaftEndpoint> founders;
    private final long digest;

    /** The founders that did not grant the last pre-vote, and have not granted the current one. */
    private final List<RaftEndpoint> awaited = new ArrayList<>();

    private boolean hasVotedInFirstElection;
    private boolean hasMetOtherFounders;
    private @Nullable String problem;

    Founders(NodeLoop loop, NodeHost host) {
        this.loop = loop;
        this.host = host;
        state = loop.state();
        founders = state.initialMembers().getVotingMembers();
        // WIRE: microraft.proto defines the digest.
        CRC32C checksum = new CRC32C();
        founders.stream()
                .map(founder -> founder.getId() + ",")
                .sorted()
                .forEach(id -> checksum.update(id.getBytes(StandardCharsets.UTF_8)));
        digest = 1L << Integer.SIZE | checksum.getValue();
    }

    long digest() {
        return digest;
    }

    /** Returns whether the node needs the pre-vote of every founder, instead of a majority. */
    boolean areAllNeeded() {
        return hasNoLog() && !hasVotedInFirstElection && !host.shared().foundsWithMajority();
    }

    /** Lets a majority go on if the first leader fails before its first entry arrives. */
    void onVoteGranted(VoteRequest request) {
        hasVotedInFirstElection |= request.getLastLogIndex() == 0;
    }

    private boolean hasNoLog() {
        return state.log().lastLogOrSnapshotIndex() == 0;
    }

    /** Names the founders that have not granted a pre-vote in time. */
    void onPreVoteExpired(Set<RaftEndpoint> granted) {
        if (areAllNeeded()) {
            awaited.clear();
            state.remoteVotingMembers().stream()
                    .filter(founder -> !granted.contains(founder))
                    .forEach(awaited::add);
            showAwaited();
        }
    }

    void onPreVoteGranted(RaftEndpoint founder) {
        if (awaited.remove(founder)) {
            showAwaited();
        }
    }

    private void showAwaited() {
        if (!hasMetOtherFounders) {
            show(
                    awaited.isEmpty()
                            ? null
                            : loop.name() + " has no log, and waits for the founders " + awaited + ", because the first"
                                    + " election needs all of " + founders + "; start them, unless it should join an"
                                    + " existing group and so is no founder");
        }
    }

    /**
     * Returns whether the node may follow the sender of a heartbeat. A replica that is its group's only member has a log
     * from its start, but has never joined another group either.
     */
    boolean admits(NodeMessage.Heartbeat heartbeat) {
        boolean isAdmitted = heartbeat.foundersDigest() == NO_DIGEST
                || heartbeat.foundersDigest() == digest
                || !founders.contains(state.localEndpoint())
                || !(hasNoLog() || state.remoteMembers().isEmpty());
        if (!isAdmitted) {
            hasMetOtherFounders = true;
            show(loop.name() + " takes no entries from leader "
                    + heartbeat.message().getSender()
                    + ", because it counts itself among the founders " + founders + ", and the leader's founders"
                    + " differ; replace it with a replica that has a new store and the group's original founders");
        }
        return isAdmitted;
    }

    /** Must be called when the node has found a leader. */
    void clearProblem() {
        awaited.clear();
        hasMetOtherFounders = false;
        show(null);
    }

    private void show(@Nullable String text) {
        if (Objects.equals(text, problem)) {
            return;
        }
        if (hasMetOtherFounders) {
            LOG.warn("{}", text);
        } else if (problem == null) {
            // Founders rarely start at the same moment.
            LOG.info("{}", text);
        }
        problem = text;
        host.setProblem(NodeHost.Problem.FOUNDERS, text);
    }
}
