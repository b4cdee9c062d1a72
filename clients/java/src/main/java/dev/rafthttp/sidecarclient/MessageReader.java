package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.RaftTransportException;
import dev.rafthttp.internal.memory.MemoryBudget;
import dev.rafthttp.internal.queue.GroupDispatcher;
import dev.rafthttp.internal.util.RateLimitedLogger;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.internal.NodeFrameDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Reads frames from one response and delivers them to Raft. The reading thread blocks until Raft accepts each ungrouped
 * message. Proposals and group messages are queued in bounded backlogs instead, so that they do not delay other
 * messages.
 */
final class MessageReader implements NodeFrameDecoder.Sink, GroupDispatcher.Handler, AutoCloseable {
    private static final int READ_BYTES = 64 << 10;

    /**
     * The maximum message size, which is the JVM's array size limit. Only snapshots can be this large, because the
     * sidecar limits the size of other messages.
     */
    private static final int MAX_MESSAGE_BYTES = Integer.MAX_VALUE - 8;

    private final RateLimitedLogger dropLog = new RateLimitedLogger(MessageReader.class);
    private final RateLimitedLogger failureLog = new RateLimitedLogger(MessageReader.class);
    private final RaftCallback callback;
    private final SeparateSnapshotHandler separateSnapshots;
    private final Outbox outbox;
    private final BooleanSupplier isSessionLive;
    private final GroupDispatcher groups;
    private final GroupDispatcher proposals;

    /**
     * The size of the next snapshot's data, if the data is stored at the sidecar. Accessed only by the reading thread.
     */
    private OptionalLong separateDataBytes = OptionalLong.empty();

    /**
     * @param executor drains the backlogs
     * @param isSessionLive checked before each delivery
     */
    MessageReader(
            RaftCallback callback,
            SeparateSnapshotHandler separateSnapshots,
            Executor executor,
            Outbox outbox,
            BooleanSupplier isSessionLive) {
        this.callback = callback;
        this.separateSnapshots = separateSnapshots;
        this.outbox = outbox;
        this.isSessionLive = isSessionLive;
        this.groups = newDispatcher(executor);
        this.proposals = newDispatcher(executor);
    }

    private GroupDispatcher newDispatcher(Executor executor) {
        return new GroupDispatcher(MemoryBudget.ofProcess(), Outbox.MAX_MESSAGES, System::nanoTime, executor, this);
    }

    /** Delivers messages until the end of the stream or the end of the session. */
    void read(InputStream response) throws IOException {
        NodeFrameDecoder decoder = new NodeFrameDecoder(MAX_MESSAGE_BYTES, NodeFrameDecoder.Memory.UNLIMITED);
        byte[] bytes = new byte[READ_BYTES];
        for (int read = response.read(bytes); read >= 0 && isSessionLive.getAsBoolean(); read = response.read(bytes)) {
            decoder.decode(ByteBuffer.wrap(bytes, 0, read), this);
        }
    }

    @Override
    public void separateData(long bytes) {
        separateDataBytes = OptionalLong.of(bytes);
    }

    @Override
    public void rejected(NodeFrameDecoder.Outline frame, RaftTransportException cause) {
        skip(frame.bytes(), String.valueOf(cause.getMessage()));
    }

    private void skip(long bytes, String reason) {
        separateDataBytes = OptionalLong.empty();
        dropLog.warn("skipped an undecodable message of {} bytes: {}", bytes, reason);
    }

    @Override
    public boolean message(Message message, int frameBytes) {
        if (message.getFrom() == 0) {
            skip(frameBytes, "missing sender");
            return true;
        }
        return envelope(new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message), frameBytes);
    }

    @Override
    public boolean envelope(Envelope envelope, int frameBytes) {
        if (separateDataBytes.isPresent()) {
            deliverSeparateSnapshot(envelope, separateDataBytes.getAsLong());
            separateDataBytes = OptionalLong.empty();
        } else if (envelope.group() != Envelope.NO_GROUP) {
            groups.dispatch(envelope);
        } else if (envelope.message().getType() == MessageType.MsgProp) {
            proposals.dispatch(envelope);
        } else {
            awaitProcessed(envelope);
        }
        return true;
    }

    private void deliverSeparateSnapshot(Envelope snapshot, long dataBytes) {
        try {
            if (isSessionLive.getAsBoolean()) {
                separateSnapshots.accept(snapshot, dataBytes);
            }
        } catch (Exception failure) {
            logFailure(snapshot.peer(), snapshot.group(), MessageType.MsgSnap, failure);
        }
    }

    private void awaitProcessed(Envelope envelope) {
        try {
            process(envelope).toCompletableFuture().get();
        } catch (InterruptedException sessionEnded) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException impossible) {
            throw new AssertionError("unexpected failure from process()", impossible);
        }
    }

    @Override
    public CompletionStage<Void> process(Envelope envelope) {
        if (!isSessionLive.getAsBoolean()) {
            return RaftCallback.ACCEPTED;
        }
        // Copy the fields needed for logging, so that the lambda below does not keep the whole message in memory.
        MemberId peer = envelope.peer();
        long group = envelope.group();
        MessageType type = envelope.message().getType();
        try {
            return callback.process(envelope).exceptionally(failure -> {
                logFailure(peer, group, type, failure);
                return null;
            });
        } catch (Exception failure) {
            logFailure(peer, group, type, failure);
            return RaftCallback.ACCEPTED;
        }
    }

    private void logFailure(MemberId peer, long group, MessageType type, Throwable failure) {
        failureLog.warn(
                "Raft failed to process {} for group {} from member {}",
                type,
                Long.toUnsignedString(group),
                peer,
                failure);
    }

    @Override
    public void dropped(Envelope envelope, DropReason reason) {
        if (reason == DropReason.CLOSED) {
            return;
        }
        if (envelope.group() == Envelope.NO_GROUP) {
            dropLog.warn("dropped a proposal from member {}: the proposal queue is full", envelope.peer());
            return;
        }
        outbox.sendOverflow(envelope.group(), envelope.peer());
        dropLog.warn(
                "dropped {} for group {} from member {}: the group's backlog is full",
                envelope.message().getType(),
                Long.toUnsignedString(envelope.group()),
                envelope.peer());
    }

    /** Discards the backlogs. May be called from any thread. */
    @Override
    public void close() {
        groups.close();
        proposals.close();
    }
}
