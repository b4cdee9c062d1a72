package dev.rafthttp.microraft.internal.node;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotEntry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Decides what a leader sends to one follower, like the class of the same name in etcd's Raft. Confined to the node's
 * executor.
 *
 * <p>A follower copies the <em>flow control number</em> of a message into its response. Steady appends have none,
 * because msgappv2's compact frame cannot carry it. Any other message has one, and so its response cannot be mistaken
 * for that of an append that was given up.
 */
final class Progress {
    private enum State {
        /** The follower may be gone, or its position is unknown. One append without entries is repeated. */
        PROBE,
        /** An append was lost. One is sent, and its response shows that all earlier ones have been answered. */
        RECOVER,
        /** Appends are sent ahead of the responses, within a window. */
        REPLICATE,
        /** The entries that the follower needs are gone. It is offered a snapshot, and requests runs of its chunks. */
        SNAPSHOT
    }

    private static final long STEADY_APPEND = 0;
    static final long HEARTBEAT = -1;

    /** A larger append would keep the follower from working on it while the rest is still in transit. */
    static final long MAX_APPEND_BYTES = 2 << 20;

    /** The messages that are spread over one round trip. Each append may cost both sides a sync. */
    private static final int PER_ROUND_TRIP = 16;

    private static final int MAX_IN_FLIGHT = 2 * PER_ROUND_TRIP;

    /** On a fast link, waiting for the response and sending a larger batch costs less than sending ahead. */
    private static final long FAST_RESPONSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final long MIN_APPEND_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final long MIN_ROUND_GAP_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    /** Under load, the next append soon carries the commit index, and a message for each commit costs a tenth more. */
    private static final long MIN_COMMIT_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long PROBE_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long APPEND_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** By the start of this many heartbeat periods, a follower has had two whole ones to respond. */
    static final int SILENT_PERIODS = 3;

    /** How often a retry delay doubles. */
    private static final int MAX_DOUBLINGS = 3;

    private final RaftEndpoint follower;
    private final Leader leader;
    private final RetainedLog log;
    private final SnapshotTransfer transfer;
    private final Queue<Append> inFlight = new ArrayDeque<>();

    private State state = State.PROBE;

    /** The last entry that the follower is known to have. */
    private long match;

    /** The entry after which the next append starts. */
    private long sent;

    /** The flow control number of the current state's message. */
    private long number = 1;

    /** Whether nothing but heartbeats may be sent before a response or the {@link #deadline}. */
    private boolean isWaiting;

    private long deadline;
    private int unansweredProbes;
    private long silentPeriods;

    /** The attempts that have failed since the follower last made progress. */
    private int losses;

    private boolean isResponsive;
    private boolean hasLostLog;
    private boolean isHeartbeatDue;
    private boolean hasSentAny;
    private long inFlightBytes;
    private long lastAppendNanos;
    private long appendResponseNanos;

    /** The highest index that the follower can commit from the messages that were sent to it. */
    private long sentCommit;

    /** The highest index that a caller at the follower waits for. */
    private long awaitedCommit;

    private long nextCommitNanos;

    /** The rounds of reads that the follower has yet to confirm. */
    private final Queue<Round> rounds = new ArrayDeque<>();

    private long sentRound;
    private long confirmedRound;
    private long lastRoundNanos;
    private long roundResponseNanos;

    private record Append(long previous, long last, long bytes, long sentNanos) {}

    private record Round(long number, long sentNanos) {}

    /** What a follower's progress needs from its leader. */
    interface Leader {
        long now();

        void wakeAt(long nanos);

        long commitIndex();

        /** Returns the number of the latest round of reads. */
        long round();

        long heartbeatPeriodNanos();

        long windowBytes();

        /** Returns the entries for one append, which are at least one. */
        List<LogEntry> entries(RaftEndpoint follower, long previous, long maxBytes);

        void sendAppend(RaftEndpoint follower, long previous, List<LogEntry> entries, long number);
    }

    /** @param guess the entry that the follower presumably has last */
    Progress(RaftEndpoint follower, Leader leader, RetainedLog log, SnapshotTransfer transfer, long guess) {
        this.follower = follower;
        this.leader = leader;
        this.log = log;
        this.transfer = transfer;
        sent = guess;
        nextCommitNanos = leader.now();
    }

    long match() {
        return match;
    }

    /** A follower that has lost its log confirms nothing, because it stops at the next heartbeat. */
    long confirmedRound() {
        return hasLostLog ? 0 : confirmedRound;
    }

    /** Returns whether the follower has responded since the last report or timeout, and is not silent. */
    boolean isResponsive() {
        return isResponsive && !isSilent();
    }

    boolean isSilent() {
        return silentPeriods >= SILENT_PERIODS;
    }

    /** Returns how many heartbeat periods have begun since the last response. */
    long silentPeriods() {
        return silentPeriods;
    }

    /** Returns the index after which the log should be kept for this follower. */
    long neededAfter() {
        SnapshotEntry snapshot = transfer.snapshot();
        if (snapshot != null) {
            return snapshot.getIndex();
        }
        return isResponsive && state != State.SNAPSHOT ? match : Long.MAX_VALUE;
    }

    /** Sends whatever is due, and returns whether that included entries. */
    boolean send() {
        long now = leader.now();
        if (isWaiting && now - deadline >= 0) {
            onTimeout();
        }
        transfer.abandonIfTooCostly(isSilent());
        if (sent < log.baseIndex() && isResponsive && state != State.SNAPSHOT && isFreeToSend()) {
            enter(State.SNAPSHOT);
        }
        long before = sent;
        if (state == State.REPLICATE) {
            replicate(now);
        } else if (!isWaiting) {
            sendOne(now);
        }
        if (isResponsive) {
            sendHeartbeatIfDue(now, sent > before);
        }
        if (isWaiting) {
            leader.wakeAt(deadline);
        }
        return sent > before;
    }

    private boolean isFreeToSend() {
        return state == State.REPLICATE || !isWaiting;
    }

    private void sendOne(long now) {
        long timeout = leader.heartbeatPeriodNanos();
        if (state == State.SNAPSHOT) {
            transfer.offer();
        } else if (state == State.PROBE) {
            // Every follower accepts the previous index 0, and responds with its commit index.
            sendEmpty(sent < log.baseIndex() ? 0 : sent, number, now);
            timeout = probeTimeout(unansweredProbes++);
        } else {
            sendEntries(number, now);
            timeout = appendTimeout();
        }
        await(now + timeout);
    }

    private void replicate(long now) {
        while (sent < log.lastIndex() && inFlight.size() < MAX_IN_FLIGHT && inFlightBytes < leader.windowBytes()) {
            long due = lastAppendNanos + appendGap();
            if (inFlight.isEmpty()) {
                await(now + appendTimeout());
            } else if (due - now > 0 && log.bytesBetween(sent, log.lastIndex()) < appendBytes()) {
                leader.wakeAt(due);
                return;
            }
            sendEntries(STEADY_APPEND, now);
        }
    }

    /** Returns how long a small append waits for the response to the previous one. */
    private long appendGap() {
        return appendResponseNanos < FAST_RESPONSE_NANOS
                ? 2 * FAST_RESPONSE_NANOS
                : Math.max(MIN_APPEND_GAP_NANOS, appendResponseNanos / PER_ROUND_TRIP);
    }

    private long appendBytes() {
        return Math.min(MAX_APPEND_BYTES, leader.windowBytes() / 2);
    }

    private void sendEntries(long flowControlNumber, long now) {
        List<LogEntry> entries = leader.entries(follower, sent, appendBytes());
        long previous = sent;
        sent += entries.size();
        Append append = new Append(previous, sent, log.bytesBetween(previous, sent), now);
        inFlight.add(append);
        inFlightBytes += append.bytes;
        lastAppendNanos = now;
        hasSentAny = true;
        sentCommit = Math.min(leader.commitIndex(), sent);
        leader.sendAppend(follower, previous, entries, flowControlNumber);
    }

    /**
     * A heartbeat overtakes the appends, so it may name only an entry that the follower has acknowledged. A follower
     * that lacks this entry stops; see {@link LostLog}.
     */
    private void sendHeartbeatIfDue(long now, boolean hasSentEntries) {
        if (isHeartbeatDue || isRoundDue(now) || (!hasSentEntries && isCommitDue(now))) {
            sendHeartbeat(now);
        }
    }

    private boolean isCommitDue(long now) {
        boolean isAppendImminent = state == State.REPLICATE && sent < log.lastIndex();
        if (isAppendImminent || Math.min(leader.commitIndex(), match) <= sentCommit) {
            return false;
        }
        if (sentCommit < awaitedCommit || now - nextCommitNanos >= 0) {
            nextCommitNanos = now + MIN_COMMIT_GAP_NANOS;
            return true;
        }
        leader.wakeAt(nextCommitNanos);
        return false;
    }

    void sendHeartbeat(long now) {
        sendEmpty(match, HEARTBEAT, now);
        sentCommit = Math.max(sentCommit, Math.min(leader.commitIndex(), match));
    }

    private boolean isRoundDue(long now) {
        if (leader.round() == sentRound || rounds.size() >= MAX_IN_FLIGHT) {
            return false;
        }
        long due = lastRoundNanos + Math.max(MIN_ROUND_GAP_NANOS, roundResponseNanos / PER_ROUND_TRIP);
        if (rounds.isEmpty() || now - due >= 0) {
            return true;
        }
        leader.wakeAt(due);
        return false;
    }

    private void sendEmpty(long previous, long flowControlNumber, long now) {
        isHeartbeatDue = false;
        if (leader.round() > sentRound && rounds.size() < MAX_IN_FLIGHT) {
            rounds.add(new Round(leader.round(), now));
            lastRoundNanos = now;
        }
        sentRound = leader.round();
        leader.sendAppend(follower, previous, List.of(), flowControlNumber);
    }

    private long probeTimeout(int attempts) {
        return Math.min(leader.heartbeatPeriodNanos(), PROBE_RETRY_NANOS << Math.min(attempts, Integer.SIZE));
    }

    /** Grows after each loss, because a slow link may need longer than that for one append. */
    private long appendTimeout() {
        return Math.max(APPEND_RETRY_NANOS, 4 * appendResponseNanos) << Math.min(losses, MAX_DOUBLINGS);
    }

    private void await(long until) {
        isWaiting = true;
        deadline = until;
    }

    private void enter(State next) {
        state = next;
        number++;
        isWaiting = false;
        unansweredProbes = 0;
        inFlight.clear();
        inFlightBytes = 0;
    }

    /** Gives up the appends in flight. */
    private void restart(State next) {
        if (state != State.PROBE) {
            sent = match;
            sentCommit = 0;
        }
        enter(next);
    }

    private void onTimeout() {
        if (state == State.RECOVER || state == State.REPLICATE) {
            losses++;
            restart(State.PROBE);
        }
        isResponsive &= state == State.SNAPSHOT;
        isWaiting = false;
    }

    void onHeartbeatDue() {
        silentPeriods++;
        isHeartbeatDue = true;
    }

    /** A caller at the follower waits until it has applied this index. */
    void onAwaited(long index) {
        awaitedCommit = Math.max(awaitedCommit, index);
    }

    /** Sends a heartbeat or a probe in the next pass, without waiting for a timer. */
    void contactNow() {
        isHeartbeatDue = true;
        isWaiting &= isResponsive;
    }

    /** The transport may have lost messages to the follower. */
    void onUnreachable() {
        isResponsive = false;
        if (state != State.PROBE) {
            restart(State.PROBE);
            // An entry that the transport drops again and again must not keep the leader busy.
            if (losses++ > 0) {
                await(leader.now() + probeTimeout(losses - 2));
            }
        }
    }

    /** Any response of this term confirms the round of reads that its request named. */
    void onResponse(long round) {
        silentPeriods = 0;
        confirmedRound = Math.max(confirmedRound, round);
        while (!rounds.isEmpty() && rounds.element().number <= round) {
            Round answered = rounds.remove();
            if (answered.number == round && isResponsive) {
                roundResponseNanos = smooth(roundResponseNanos, leader.now() - answered.sentNanos);
            }
        }
    }

    private static long smooth(long average, long sample) {
        return average + (sample - average) / 8;
    }

    /** @param index an entry that the follower shares with the leader, and has stored */
    void onAccepted(long index, long flowControlNumber) {
        boolean hasAdvanced = index > match;
        hasLostLog &= index < match;
        match = Math.max(match, index);
        if (hasAdvanced || match == log.lastIndex()) {
            losses = 0;
        }
        transfer.onAccepted(match);
        if (state == State.REPLICATE) {
            onAcceptedSteadily(index, flowControlNumber);
        } else if (state == State.SNAPSHOT) {
            if (match >= log.baseIndex() || (hasAdvanced && transfer.snapshot() == null)) {
                restart(State.REPLICATE);
            }
        } else if (flowControlNumber == number) {
            onProbeAccepted();
        }
    }

    private void onAcceptedSteadily(long index, long flowControlNumber) {
        long now = leader.now();
        while (!inFlight.isEmpty() && inFlight.element().last <= index) {
            Append acknowledged = inFlight.remove();
            inFlightBytes -= acknowledged.bytes;
            appendResponseNanos = smooth(appendResponseNanos, now - acknowledged.sentNanos);
            deadline = now + appendTimeout();
        }
        sent = Math.max(sent, match);
        isWaiting = !inFlight.isEmpty();
        // A follower whose log is full accepts only the first entries of an append.
        if (isWaiting && flowControlNumber == STEADY_APPEND && index > inFlight.element().previous) {
            restart(State.RECOVER);
        }
    }

    private void onProbeAccepted() {
        boolean isComplete = state == State.RECOVER ? match >= sent : !hasSentAny;
        isResponsive = true;
        // A probe from index 0 has not verified that the follower still has what it acknowledged, so a heartbeat must.
        isHeartbeatDue |= match > 0 && match < log.baseIndex();
        if (isComplete || match == log.lastIndex()) {
            enter(State.REPLICATE);
        } else if (state == State.PROBE || match > inFlight.element().previous) {
            enter(State.RECOVER);
        } else {
            // The follower's log is full, so only the timer repeats the append.
            return;
        }
        sent = match;
    }

    /**
     * @param previous the entry that the follower lacks, or has with another term
     * @param hint see {@link NodeMessage.Rejection}
     */
    void onRejected(long previous, long hint, long flowControlNumber) {
        boolean isCurrent = flowControlNumber == (state == State.REPLICATE ? STEADY_APPEND : number);
        if (!isCurrent || state == State.SNAPSHOT) {
            return;
        }
        isResponsive = true;
        if (previous <= match) {
            // The follower has lost its log, and with it its votes, so it must stop. A heartbeat shows it that.
            hasLostLog = true;
            isHeartbeatDue = true;
        } else if (state == State.PROBE) {
            sent = Math.max(match, hint > 0 ? Math.min(hint, previous - 1) : previous - 1);
            enter(State.PROBE);
        } else if (sent > match) {
            restart(State.RECOVER);
        }
    }

    void onChunkRequest(NodeMessage.ChunkRequest request) {
        if (state == State.SNAPSHOT) {
            await(leader.now() + leader.heartbeatPeriodNanos());
            isWaiting = transfer.onRequest(request);
        }
    }

    void onDown() {
        transfer.onDown();
    }
}
