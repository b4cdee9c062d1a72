package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.internal.concurrent.Interrupts;
import dev.rafthttp.internal.concurrent.IoThread;
import dev.rafthttp.internal.health.RaftReports;
import dev.rafthttp.internal.log.LogText;
import dev.rafthttp.internal.log.RateLimitedLogger;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the application's reports and listener in order on one thread, so never from within {@code send} or under a
 * lock. If the node has an executor, its reports are passed on to that. Thread-safe.
 */
final class Reports implements Executor {
    static final Logger LOG = LoggerFactory.getLogger(SidecarClient.class);

    private final RateLimitedLogger lossLog = new RateLimitedLogger(SidecarClient.class);
    private final RateLimitedLogger failureLog = new RateLimitedLogger(SidecarClient.class);
    private final MemberId local;
    private final RaftReports reports;
    private final SidecarListener listener;
    private final Executor thread;
    private volatile @Nullable Thread current;

    /** Equal losses are merged while they wait, so that a flood of drops cannot fill the thread's queue. */
    private final Set<Loss> pending = ConcurrentHashMap.newKeySet();

    Reports(MemberId local, RaftReports reports, SidecarListener listener, Executor thread) {
        this.local = local;
        this.reports = reports;
        this.listener = listener;
        this.thread = thread;
    }

    @Override
    public void execute(Runnable report) {
        thread.execute(() -> call(report));
    }

    boolean isCurrentThread() {
        return Thread.currentThread().equals(current);
    }

    void toRaft(Consumer<RaftReports> report) {
        execute(() -> callRaft(report));
    }

    /** Submits the executor's task from this thread, so that a report precedes whatever is executed here next. */
    private void callRaft(Consumer<RaftReports> report) {
        IoThread.runTurn(() -> call(() -> report.accept(reports)));
    }

    private void call(Runnable report) {
        current = Thread.currentThread();
        try {
            Interrupts.runUserCode(report);
        } catch (Throwable e) {
            if (FatalErrors.isFatal(e)) {
                throw e;
            }
            failureLog.warn("a report to the application failed", e);
        }
    }

    void toListener(Consumer<SidecarListener> event) {
        execute(() -> event.accept(listener));
    }

    /** Reports that a peer is down, and returns a stage that completes when Raft has been told. */
    CompletionStage<Void> down(MemberId peer) {
        CompletableFuture<Void> reported = new CompletableFuture<>();
        toRaft(raft -> raft.down(peer).thenAccept(reported::complete));
        return reported;
    }

    void noSession(MemberId peer) {
        loss(new Loss(peer.value(), List.of(), "no_session", ""));
    }

    void queueFull(Envelope dropped, long maxBytes) {
        List<Long> groups = dropped.group() == Envelope.NO_GROUP ? List.of() : List.of(dropped.group());
        String detail = "the send queue to the sidecar is full (" + LogText.size(maxBytes) + ")";
        loss(new Loss(dropped.peer().value(), groups, DropReason.QUEUE_FULL.label(), detail));
    }

    void loss(Loss loss) {
        if (pending.add(loss)) {
            execute(() -> {
                pending.remove(loss);
                if (!loss.detail().isEmpty()) {
                    lossLog.warn(
                            "dropped messages to member {} ({}): {}",
                            Long.toHexString(loss.member()),
                            loss.reason(),
                            loss.detail());
                }
                call(() -> listener.onLoss(loss));
                if (loss.member() != 0 && loss.member() != local.value()) {
                    reportToRaft(new MemberId(loss.member()), loss);
                }
            });
        }
    }

    private void reportToRaft(MemberId peer, Loss loss) {
        if (loss.groups().isEmpty()) {
            // As in the library, a member that is not a peer is never unreachable.
            if (!loss.reason().equals(DropReason.UNKNOWN_PEER.label())) {
                callRaft(raft -> raft.unreachable(peer));
            }
            return;
        }
        DropReason reason = Arrays.stream(DropReason.values())
                .filter(known -> known.label().equals(loss.reason()))
                .findAny()
                .orElse(DropReason.UNREACHABLE);
        loss.groups()
                .forEach(group -> callRaft(raft -> {
                    if (!raft.dropped(peer, group, reason)) {
                        raft.unreachable(peer);
                    }
                }));
    }
}
