package dev.rafthttp.sidecarclient;

import dev.rafthttp.Envelope;
import dev.rafthttp.MemberId;
import dev.rafthttp.RaftCallback;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.sidecarclient.protocol.NodeFrameDecoder;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads messages from the sidecar for its node, in one long {@code GET /v1/messages}. */
final class SidecarReader implements LongRequest.Attempt, NodeFrameDecoder.Sink {
    private static final Logger LOG = LoggerFactory.getLogger(SidecarReader.class);

    private static final int READ_BYTES = 64 << 10;

    private final OwnSidecar sidecar;
    private final RaftCallback callback;
    private final GroupInbox groups;

    /** @param callback given the messages, in their order, on the request's thread */
    SidecarReader(OwnSidecar sidecar, RaftCallback callback, GroupInbox groups) {
        this.groups = groups;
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
        try {
            // The thread belongs to the reader, and may wait.
            Envelope envelope = new Envelope(new MemberId(message.getFrom()), Envelope.NO_GROUP, message);
            callback.process(envelope).toCompletableFuture().get();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            LOG.warn(
                    "a {} of member {} cannot be taken",
                    message.getType(),
                    Long.toHexString(message.getFrom()),
                    failure);
        }
        return true;
    }

    @Override
    public boolean envelope(Envelope envelope, int encodedBytes) {
        groups.take(envelope);
        return true;
    }

    @Override
    public String toString() {
        return "reader of " + sidecar;
    }
}
