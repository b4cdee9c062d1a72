package dev.rafthttp.internal.peer;

import dev.rafthttp.internal.protocol.Protocol;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Reads the return path of a push stream, in pieces of any size. Used by the reading thread only. */
public final class AcknowledgementReader {
    private final boolean isFull;
    private final ByteBuffer partial;
    private final Consumer<Acknowledgement> acknowledged;

    /** @param isFull whether the stream uses {@link Protocol#FULL_ACKS} */
    public AcknowledgementReader(boolean isFull, Consumer<Acknowledgement> acknowledged) {
        this.isFull = isFull;
        this.partial = ByteBuffer.allocate((isFull ? 3 : 1) * Long.BYTES);
        this.acknowledged = acknowledged;
    }

    public void read(ByteBuffer in) {
        while (in.hasRemaining()) {
            if (!partial.put(in.get()).hasRemaining()) {
                partial.flip();
                Acknowledgement whole = isFull
                        ? new Acknowledgement(partial.getLong(), partial.getLong(), partial.getLong())
                        : new Acknowledgement(partial.getLong(), 0, 0);
                partial.clear();
                acknowledged.accept(whole);
            }
        }
    }
}
