package dev.rafthttp.microraft;

import dev.rafthttp.Envelope;
import dev.rafthttp.internal.concurrent.FatalErrors;
import dev.rafthttp.microraft.internal.node.Payload;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the messages for unknown groups to a handler, on a thread of its own, because adding a group reads the store.
 * One message waits for each group, and Raft repeats those that are dropped. Thread-safe.
 */
final class UnknownGroups {
    private static final Logger LOG = LoggerFactory.getLogger(UnknownGroups.class);

    /** The limit for all waiting messages. One is always accepted. */
    private static final long MAX_BYTES = 4 << 20;

    private final Executor thread;
    private final Handler handler;
    private final Set<Long> waiting = ConcurrentHashMap.newKeySet();
    private final AtomicLong waitingBytes = new AtomicLong();

    interface Handler {
        void handle(Envelope envelope) throws IOException;
    }

    /** @param thread runs one task at a time */
    UnknownGroups(Executor thread, Handler handler) {
        this.thread = thread;
        this.handler = handler;
    }

    void offer(Envelope envelope) {
        long bytes = envelope.message().getSerializedSize() + 2L * Payload.FRAMING_BYTES;
        long total = waitingBytes.addAndGet(bytes);
        if ((total == bytes || total <= MAX_BYTES) && waiting.add(envelope.group())) {
            thread.execute(() -> handle(envelope, bytes));
        } else {
            waitingBytes.addAndGet(-bytes);
        }
    }

    private void handle(Envelope envelope, long bytes) {
        try {
            handler.handle(envelope);
        } catch (Throwable failure) {
            FatalErrors.report(failure);
            LOG.error(
                    "failed to handle a message for unknown group {}",
                    Long.toUnsignedString(envelope.group()),
                    failure);
        } finally {
            waiting.remove(envelope.group());
            waitingBytes.addAndGet(-bytes);
        }
    }
}
