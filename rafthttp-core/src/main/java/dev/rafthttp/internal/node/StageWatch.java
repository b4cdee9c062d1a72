package dev.rafthttp.internal.node;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.Stages;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Detects a stage from {@code process} that never completes. It stops replication, while the peer still looks active.
 * Thread-safe.
 */
final class StageWatch {
    private final RateLimitedLogger log;

    /** The incomplete stages. Each stream and post has at most one. */
    private final Set<Pause> pauses = ConcurrentHashMap.newKeySet();

    private static final class Pause {
        final MemberId peer;
        final String type;
        final Instant since = Instant.now();

        /** Owned by the timer. */
        int checks;

        Pause(Envelope envelope) {
            peer = envelope.peer();
            type = LogText.type(envelope.message());
        }
    }

    StageWatch(LongSupplier clock) {
        log = new RateLimitedLogger(StageWatch.class, clock);
    }

    /** Watches the stage that the callback has returned for a message, and returns it. */
    CompletionStage<Void> watch(Envelope envelope, CompletionStage<Void> accepted) {
        if (!Stages.isDone(accepted) && Dispatcher.pausesStream(envelope)) {
            Pause pause = new Pause(envelope);
            pauses.add(pause);
            accepted.whenComplete((done, failure) -> pauses.remove(pause));
        }
        return accepted;
    }

    /**
     * Warns once for each stage that has become overdue. Called by the timer.
     *
     * @return the start of each peer's oldest overdue stage
     */
    Map<MemberId, Instant> check(Set<MemberId> peers) {
        pauses.removeIf(pause -> !peers.contains(pause.peer));
        Map<MemberId, Instant> stalled = new HashMap<>();
        for (Pause pause : pauses) {
            if (++pause.checks >= CallbackNode.STALL_CHECKS) {
                stalled.merge(pause.peer, pause.since, (one, other) -> one.isBefore(other) ? one : other);
            }
            if (pause.checks == CallbackNode.STALL_CHECKS) {
                log.warn(
                        "the stage that RaftCallback.process returned for {} from peer {} has been incomplete for {} s,"
                                + " so later messages of that stream wait; complete the stage when Raft accepts the"
                                + " message, or return RaftCallback.ACCEPTED",
                        pause.type,
                        pause.peer,
                        CallbackNode.STALL_SECONDS);
            }
        }
        return stalled;
    }
}
