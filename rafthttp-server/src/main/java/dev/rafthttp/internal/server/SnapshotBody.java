package dev.rafthttp.internal.server;

import com.google.protobuf.UnsafeByteOperations;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.error.MemoryLimitException;
import dev.rafthttp.internal.jetty.MinDataRate;
import dev.rafthttp.internal.memory.Quota;
import dev.rafthttp.internal.protocol.Refusal;
import dev.rafthttp.internal.snapshot.SnapshotMessages;
import dev.rafthttp.internal.util.Failures;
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
    private static final int FIRST_BYTES = 64 << 10;

    private final InputStream in;
    private final MinDataRate pace;
    private long bytes;
    private LongConsumer progress = more -> {};

    SnapshotBody(InputStream in, MinDataRate pace) {
        this.in = in;
        this.pace = pace;
    }

    /**
     * Reads the message. Call before reading the snapshot data.
     *
     * @param charge accounts for the message's memory until closed
     */
    Message readMessage(int limit, Quota.Charge charge) throws RefusedException {
        try {
            byte[] prefix = readFully(Long.BYTES);
            long length = ByteBuffer.wrap(prefix).getLong();
            if (length < 0 || length > limit) {
                String detail = "a message of " + Long.toUnsignedString(length) + " bytes, above the limit of " + limit;
                throw noMessage(detail, "rafthttp: error limit exceeded", new IOException(detail));
            }
            return SnapshotMessages.parse(
                    UnsafeByteOperations.unsafeWrap(readGrowing((int) length, charge)), limit, charge);
        } catch (MemoryLimitException e) {
            throw new RefusedException(Refusal.SNAPSHOT_OUT_OF_MEMORY, e.getMessage(), e);
        } catch (FrameTooLargeException e) {
            throw noMessage(e.getMessage(), "rafthttp: error limit exceeded", new IOException(e));
        } catch (IOException e) {
            throw noMessage("its message cannot be read: " + Failures.brief(e), String.valueOf(e.getMessage()), e);
        }
    }

    private static RefusedException noMessage(String detail, String why, IOException cause) {
        return new RefusedException(Refusal.SNAPSHOT_NO_MESSAGE, detail, why, cause);
    }

    private byte[] readFully(int length) throws IOException {
        byte[] read = readNBytes(length);
        if (read.length < length) {
            throw endsEarly();
        }
        return read;
    }

    /** Grows the array as bytes arrive instead of trusting the declared length. */
    private byte[] readGrowing(int length, Quota.Charge charge) throws IOException {
        byte[] read = {};
        int count = 0;
        while (count < length) {
            if (count == read.length) {
                int capacity = (int) Math.min(length, Math.max(FIRST_BYTES, 2L * count));
                // Both arrays are live during the copy.
                charge.reserve((long) capacity + count);
                read = Arrays.copyOf(read, capacity);
            }
            int more = read(read, count, read.length - count);
            if (more < 0) {
                throw endsEarly();
            }
            count += more;
        }
        return read;
    }

    private EOFException endsEarly() {
        // WIRE: matches Go's error strings.
        return new EOFException(bytes == 0 ? "EOF" : "unexpected EOF");
    }

    /** Reports the bytes read so far, and all later reads, to the listener. */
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
        pace.waits();
        int read = in.read(target, offset, length);
        if (read >= 0) {
            bytes += read;
            pace.arrived(read);
            progress.accept(read);
        }
        return read;
    }
}
