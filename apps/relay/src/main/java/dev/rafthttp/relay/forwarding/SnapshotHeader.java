package dev.rafthttp.relay.forwarding;

import com.google.protobuf.ByteString;
import dev.rafthttp.MemoryLimitException;
import dev.rafthttp.internal.codec.MemoryBudget;
import dev.rafthttp.internal.jetty.MinDataRate;
import dev.rafthttp.internal.protocol.Refusal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.eclipse.jetty.io.Content;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot's body that passes the relay. Only its header is inspected: u64 length, Message. The snapshot data after it is
 * neither kept nor copied. If the message is refused or cannot be inspected, the body fails before the next hop has the
 * whole message, and the rest can be read from the source. A body that arrives too slowly fails too. Called by one thread
 * at a time.
 */
final class SnapshotHeader implements Content.Source {
    private static final int INITIAL_BYTES = 256;

    private final Content.Source source;
    private final int maxBytes;
    private final Predicate<ByteString> found;
    private final Consumer<Refused> broken;
    private final MemoryBudget.Charge charge;
    private final MinDataRate pace;

    private final ByteBuffer length = ByteBuffer.allocate(Long.BYTES);
    private ByteString.Output message = ByteString.newOutput(INITIAL_BYTES);
    private boolean waits;
    private boolean over;
    private boolean refused;

    /** The message is refused. */
    static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        private RefusedException() {
            super("the snapshot's message is refused");
        }
    }

    /**
     * @param maxBytes the largest message that may pass
     * @param charge pays for the message; closed when the message has passed or was refused
     * @param found takes the message's bytes, and says whether the message may pass
     * @param broken takes the reason if there is no message to inspect
     */
    SnapshotHeader(
            Content.Source source,
            int maxBytes,
            MemoryBudget.Charge charge,
            MinDataRate pace,
            Predicate<ByteString> found,
            Consumer<Refused> broken) {
        this.source = source;
        this.maxBytes = maxBytes;
        this.charge = charge;
        this.pace = pace;
        this.found = found;
        this.broken = broken;
    }

    @Override
    public Content.@Nullable Chunk read() {
        if (refused) {
            return Content.Chunk.from(new RefusedException());
        }
        if (!waits) {
            // The time since the last piece was the next hop's.
            pace.waits();
        }
        Content.Chunk chunk = source.read();
        waits = chunk == null;
        if (chunk == null || Content.Chunk.isFailure(chunk)) {
            return chunk;
        }
        try {
            check(chunk);
            return chunk;
        } catch (IOException e) {
            chunk.release();
            return Content.Chunk.from(e);
        }
    }

    private void check(Content.Chunk chunk) throws IOException {
        pace.arrived(chunk.remaining());
        if (over) {
            return;
        }
        try {
            look(chunk.getByteBuffer().slice());
        } catch (MemoryLimitException e) {
            refuse(Refusal.SNAPSHOT_OUT_OF_MEMORY, String.valueOf(e.getMessage()));
        }
        if (!over && chunk.isLast()) {
            refuse(Refusal.SNAPSHOT_NO_MESSAGE, "the body ends within its message");
        }
        if (refused) {
            throw new RefusedException();
        }
    }

    private void look(ByteBuffer arrived) {
        while (length.hasRemaining() && arrived.hasRemaining()) {
            length.put(arrived.get());
        }
        if (length.hasRemaining()) {
            return;
        }
        long announced = length.getLong(0);
        if (Long.compareUnsigned(announced, maxBytes) > 0) {
            // WIRE: etcd before 3.6.14 allocates what is announced, and its process ends if it cannot.
            refuse(
                    Refusal.SNAPSHOT_NO_MESSAGE,
                    "a message of " + Long.toUnsignedString(announced) + " bytes, above the limit of " + maxBytes);
            return;
        }
        byte[] bytes = new byte[Math.min(arrived.remaining(), (int) announced - message.size())];
        charge.cover((long) message.size() + bytes.length);
        arrived.get(bytes);
        message.write(bytes, 0, bytes.length);
        if (message.size() == announced) {
            end(found.test(message.toByteString()));
        }
    }

    /** Where the snapshot data begins in the body, once the message has passed. */
    long dataOffset() {
        return Long.BYTES + length.getLong(0);
    }

    private void refuse(Refusal refusal, String why) {
        end(false);
        broken.accept(new Refused(refusal, why));
    }

    private void end(boolean passes) {
        over = true;
        refused = !passes;
        message = ByteString.newOutput(0);
        charge.close();
    }

    @Override
    public long getLength() {
        return source.getLength();
    }

    @Override
    public void demand(Runnable demandCallback) {
        source.demand(demandCallback);
    }

    @Override
    public void fail(Throwable failure) {
        if (!refused) {
            source.fail(failure);
        }
    }

    @Override
    public void fail(Throwable failure, boolean last) {
        if (!refused) {
            source.fail(failure, last);
        }
    }
}
