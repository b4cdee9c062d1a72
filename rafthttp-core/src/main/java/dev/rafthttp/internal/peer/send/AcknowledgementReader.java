package dev.rafthttp.internal.peer.send;

import dev.rafthttp.internal.error.PeerException;
import dev.rafthttp.internal.protocol.Acknowledgement;
import dev.rafthttp.internal.protocol.Extensions;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Incrementally decodes the acknowledgements of a push stream. Confined to the reading thread. */
public final class AcknowledgementReader {
    private final Extensions extensions;
    private final Consumer<Acknowledgement> acknowledged;

    /** The size of an acknowledgement that lists no groups. */
    private final int headerBytes;

    private ByteBuffer partial;

    public AcknowledgementReader(Extensions extensions, Consumer<Acknowledgement> acknowledged) {
        this.extensions = extensions;
        this.acknowledged = acknowledged;
        this.headerBytes =
                (extensions.hasFullAcks() ? 3 : 1) * Long.BYTES + (extensions.hasGroups() ? Integer.BYTES : 0);
        this.partial = ByteBuffer.allocate(headerBytes);
    }

    /**
     * Consumes the next bytes of the response body.
     *
     * @throws PeerException if an acknowledgement is invalid. The caller must then close the stream
     */
    public void read(ByteBuffer in) {
        while (in.hasRemaining()) {
            if (!partial.put(in.get()).hasRemaining() && !expectsTail()) {
                Acknowledgement whole = parse(partial.flip());
                partial = partial.capacity() == headerBytes ? partial.clear() : ByteBuffer.allocate(headerBytes);
                acknowledged.accept(whole);
            }
        }
    }

    private boolean expectsTail() {
        int tail = extensions.hasGroups() && partial.position() == headerBytes
                ? Acknowledgement.checkedCount(partial.getInt(headerBytes - Integer.BYTES)) * Long.BYTES
                : 0;
        if (tail > 0) {
            partial = ByteBuffer.allocate(headerBytes + tail).put(partial.flip());
        }
        return tail > 0;
    }

    private Acknowledgement parse(ByteBuffer whole) {
        if (!extensions.hasFullAcks()) {
            return new Acknowledgement(whole.getLong(), 0, 0);
        }
        long delivered = whole.getLong();
        long rejected = whole.getLong();
        long linkHeartbeats = whole.getLong();
        return new Acknowledgement(
                delivered, rejected, linkHeartbeats, Acknowledgement.decodeGroups(whole.position(headerBytes)));
    }
}
