package dev.rafthttp.sidecarclient;

import dev.rafthttp.DropReason;
import dev.rafthttp.Envelope;
import dev.rafthttp.HeapLimits;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.sidecarclient.protocol.NodeFrameDecoder;
import dev.rafthttp.support.FairQueue;
import dev.rafthttp.support.GroupDispatcher;
import dev.rafthttp.support.RateLimitedLogger;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads messages from the sidecar for its node, in one long {@code GET /v1/messages}. */
final class SidecarReader implements LongRequest.Attempt, NodeFrameDecoder.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarReader.class);

    private static final int READ_BYTES = 64 << 10;
    private static final long BACKLOG_BYTES = HeapLimits.OF_JVM.queueBytes();

    private final RateLimitedLogger dropLog = new RateLimitedLogger(SidecarReader.class);
    private final OwnSidecar sidecar;
    private final RaftCallback callback;
    private final GroupDispatcher groups;

    /**
     * @param callback gets the messages in their order, on the request's thread
     * @param executor gives it the messages of groups that had to wait
     */
    SidecarReader(OwnSidecar sidecar, RaftCallback callback, Executor executor) {
        FairQueue backlog = new FairQueue(OutgoingQueue.MAX_MESSAGES, BACKLOG_BYTES, System::nanoTime);
        this.groups = new GroupDispatcher(backlog, executor, new GroupHandler());
        this.sidecar = sidecar;
        this.callback = callback;
    }

    @Override
    public void run(Runnable connected) throws IOException, InterruptedException, WrongSidecarException {
        sidecar.status();
        NodeFrameDecoder decoder = new NodeFrameDecoder(NodeFrameDecoder.Memory.UNLIMITED);
        try (InputStream response = sidecar.http().get(SidecarSender.PATH, Map.of())) {
            connected.run();
            byte[] bytes = new byte[READ_BYTES];
            for (int read = response.read(bytes); read >= 0; read = response.read(bytes)) {
                decoder.decode(ByteBuffer.wrap(bytes, 0, read), this);
            }
        }
        throw new EOFException("the sidecar ended its response");
    }

    @Override
    public boolean message(Message message, int encodedBytes) {
        Envelope envelope = new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message);
        try {
            // The thread belongs to the reader, and may wait.
            callback.process(envelope).toCompletableFuture().get();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            failed(envelope.peer(), envelope.group(), message.getType(), failure);
        }
        return true;
    }

    @Override
    public boolean envelope(Envelope envelope, int encodedBytes) {
        groups.dispatch(envelope);
        return true;
    }

    private static void failed(MemberId peer, long group, MessageType type, Throwable failure) {
        LOG.warn(
                "Raft failed to take {} of group {} from member {}", type, Long.toUnsignedString(group), peer, failure);
    }

    private final class GroupHandler implements GroupDispatcher.Handler {
        @Override
        public CompletionStage<Void> process(Envelope envelope) {
            MemberId peer = envelope.peer();
            long group = envelope.group();
            MessageType type = envelope.message().getType();
            try {
                return callback.process(envelope).whenComplete((taken, failure) -> {
                    if (failure != null) {
                        failed(peer, group, type, failure);
                    }
                });
            } catch (Exception failure) {
                failed(peer, group, type, failure);
                return RaftCallback.TAKEN;
            }
        }

        @Override
        public void dropped(Envelope envelope, DropReason reason) {
            dropLog.warn(
                    "dropped {} of group {} from member {}: {}",
                    envelope.message().getType(),
                    Long.toUnsignedString(envelope.group()),
                    envelope.peer(),
                    reason.label());
        }
    }
}
