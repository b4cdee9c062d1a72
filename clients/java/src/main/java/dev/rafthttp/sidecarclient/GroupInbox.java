package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.Lane;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.internal.util.LogLimiter;
import dev.rafthttp.internal.util.LogText;
import dev.rafthttp.internal.util.Stages;
import dev.rafthttp.support.Messages;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the node the messages of groups. While it holds one, the later ones of that sequence wait here, and all others go on. The
 * sidecar cannot pause a single group for its node, so a sequence drops what would take more bytes than stay free.
 *
 * <p>One thread takes; backlogs are worked off on the executor. Guarded by its own lock, which is not held while the node is called.
 */
final class GroupInbox {
    private static final Logger LOG = LoggerFactory.getLogger(GroupInbox.class);

    private final RaftCallback callback;
    private final Executor executor;
    private final long maxBytes;
    private final LogLimiter dropLog = new LogLimiter(System::nanoTime);

    /** Has an entry while the node holds a message of the sequence. */
    private final Map<Sequence, Backlog> backlogs = new HashMap<>();

    private long bytes;

    private record Sequence(MemberId peer, long group, Lane lane) {}

    private static final class Backlog {
        private final Queue<Envelope> queue = new ArrayDeque<>(1);
        private long bytes;
    }

    GroupInbox(RaftCallback callback, Executor executor, long maxBytes) {
        this.callback = callback;
        this.executor = executor;
        this.maxBytes = maxBytes;
    }

    void take(Envelope envelope) {
        Sequence sequence = new Sequence(
                envelope.peer(),
                envelope.group(),
                Lane.inGroup(envelope.message().getType()));
        if (isBehindAnother(sequence, envelope)) {
            return;
        }
        CompletionStage<Void> held = give(envelope);
        if (held != null) {
            synchronized (this) {
                backlogs.put(sequence, new Backlog());
            }
            await(held, sequence, envelope);
        }
    }

    private synchronized boolean isBehindAnother(Sequence sequence, Envelope envelope) {
        Backlog backlog = backlogs.get(sequence);
        if (backlog == null) {
            return false;
        }
        long size = Messages.heapBytes(envelope.message());
        if (backlog.bytes + size > maxBytes - bytes) {
            dropped(envelope, backlog.bytes + " bytes already wait for its Raft, of " + maxBytes + " for all groups");
        } else {
            backlog.queue.add(envelope);
            backlog.bytes += size;
            bytes += size;
        }
        return true;
    }

    /** Returns null unless the node holds the message. */
    private @Nullable CompletionStage<Void> give(Envelope envelope) {
        try {
            CompletionStage<Void> taken = Objects.requireNonNull(callback.process(envelope));
            return Stages.isDone(taken) ? null : taken;
        } catch (Exception failure) {
            failed(envelope, failure);
            return null;
        }
    }

    private void await(CompletionStage<Void> held, Sequence sequence, Envelope envelope) {
        var ignored = held.whenCompleteAsync(
                (taken, failure) -> {
                    if (failure != null) {
                        failed(envelope, failure);
                    }
                    workOff(sequence);
                },
                executor);
    }

    private void workOff(Sequence sequence) {
        Envelope next = next(sequence);
        if (next != null) {
            // By way of the executor in any case, so that backlogs take turns.
            await(Objects.requireNonNullElse(give(next), RaftCallback.TAKEN), sequence, next);
        }
    }

    private synchronized @Nullable Envelope next(Sequence sequence) {
        Backlog backlog = Objects.requireNonNull(backlogs.get(sequence));
        Envelope next = backlog.queue.poll();
        if (next == null) {
            backlogs.remove(sequence);
            return null;
        }
        long size = Messages.heapBytes(next.message());
        backlog.bytes -= size;
        bytes -= size;
        return next;
    }

    private void dropped(Envelope envelope, String why) {
        long suppressed = dropLog.acquire();
        if (suppressed >= 0) {
            LOG.warn(
                    "dropped {} of member {} before the node: {}; {} more since the last such line",
                    typeOf(envelope),
                    envelope.peer(),
                    why,
                    suppressed);
        }
    }

    private static void failed(Envelope envelope, Throwable failure) {
        LOG.warn("a {} of member {} cannot be taken", typeOf(envelope), envelope.peer(), failure);
    }

    private static String typeOf(Envelope envelope) {
        return LogText.typeIn(envelope.group(), envelope.message().getType());
    }
}
