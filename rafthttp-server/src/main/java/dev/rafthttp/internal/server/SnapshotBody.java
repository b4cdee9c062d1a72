package dev.rafthttp.internal.server;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.log.Failures;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.internal.protocol.RejectedException;
import dev.rafthttp.internal.protocol.Rejection;
import dev.rafthttp.internal.protocol.RejectionReason;
import dev.rafthttp.raftpb.Message;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongConsumer;

/**
 * The body of a {@code POST /raft/snapshot}: {@code u64 length, Message}, followed by the snapshot data. Not
 * thread-safe.
 */
final class SnapshotBody extends InputStream {
    /** Initial capacity of the message buffer. */
    private static final int INITIAL_CAPACITY = 64 << 10;

    private final InputStream in;
    private final MinDataRate minRate;
    private long bytes;
    private LongConsumer progress = n -> {};

    SnapshotBody(InputStream in, MinDataRate minRate) {
        this.in = in;
        this.minRate = minRate;
    }

    /**
     * Reads the message. Call before reading the snapshot data.
     *
     * @param charge accounts for the message's memory until closed
     */
    Message readMessage(int limit, Quota.Charge charge) throws RejectedException {
        try {
            byte[] prefix = readGrowing(Long.BYTES, charge);
            long length = ByteBuffer.wrap(prefix).getLong();
            if (length < 0 || length > limit) {
                throw new FrameTooLargeException("message of " + Long.toUnsignedString(length)
                        + " bytes exceeds the limit of " + limit + " bytes");
            }
            return Messages.parse(UnsafeByteOperations.unsafeWrap(readGrowing((int) length, charge)), limit, charge);
        } catch (MemoryLimitException e) {
            throw new RejectedException(RejectionReason.SNAPSHOT_OUT_OF_MEMORY, e.getMessage(), e);
        } catch (FrameTooLargeException e) {
            throw invalidMessage(e.getMessage(), "rafthttp: error limit exceeded", e);
        } catch (IOException e) {
            throw invalidMessage("failed to read message: " + Failures.brief(e), String.valueOf(e.getMessage()), e);
        }
    }

    private static RejectedException invalidMessage(String detail, String reason, Exception cause) {
        return new RejectedException(Rejection.of(RejectionReason.SNAPSHOT_NO_MESSAGE, detail, reason), cause);
    }

    /** Grows the array as bytes arrive instead of trusting the declared length. */
    private byte[] readGrowing(int length, Quota.Charge charge) throws IOException {
        byte[] read = {};
        int count = 0;
        while (count < length) {
            if (count == read.length) {
                int capacity = (int) Math.min(length, Math.max(INITIAL_CAPACITY, 2L * count));
                // Reserve memory for both the old and the new array, because both are in use during the copy.
                charge.reserve((long) capacity + count);
                read = Arrays.copyOf(read, capacity);
            }
            int n = read(read, count, read.length - count);
            if (n < 0) {
                // WIRE: these messages match Go's error strings.
                throw new EOFException(bytes == 0 ? "EOF" : "unexpected EOF");
            }
            count += n;
        }
        return read;
    }

    /**
     * Registers a progress listener. The listener is notified immediately of the bytes read so far, and again after
     * each read.
     */
    void reportTo(LongConsumer listener) {
        progress = listener;
        listener.accept(bytes);
    }

    /** Returns the number of bytes read, including the message. */
    long bytes() {
        return bytes;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        minRate.resume();
        int read = in.read(target, offset, length);
        if (read >= 0) {
            bytes += read;
            progress.accept(read);
            minRate.record(read);
        }
        return read;
    }
}
