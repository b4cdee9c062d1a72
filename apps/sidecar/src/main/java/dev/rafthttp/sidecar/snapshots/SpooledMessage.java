package dev.rafthttp.sidecar.snapshots;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.SnapshotSource;
import dev.rafthttp.internal.error.FrameTooLargeException;
import dev.rafthttp.internal.eventloop.EventLoop;
import dev.rafthttp.internal.protocol.Messages;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.Snapshot;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * An encoded MsgSnap in a spool file. After {@link #parse}, the message's {@code snapshot.data} can be read from the
 * file. Only one thread at a time may append or parse. Afterward, any thread may read or close the message.
 */
final class SpooledMessage implements AutoCloseable {
    private static final int MAX_VARINT_BYTES = 10;

    /**
     * The maximum size of one read or write. It is limited because the JDK caches a direct buffer for each thread,
     * sized for that thread's largest I/O call.
     */
    private static final int IO_BYTES = 64 << 10;

    private final SpoolSpace space;
    private final long bytes;

    /**
     * Bytes that arrived on an event loop and have not been written yet, because an event loop must not block on disk
     * I/O. Never holds more than the data from a single read.
     */
    private ByteString unwritten = ByteString.EMPTY;

    private @Nullable IOException failure;
    private long dataOffset;
    private long dataBytes;

    // Guarded by this.
    private @Nullable FileChannel file;
    private long reserved;

    /** A protobuf field in the file. */
    private record Field(int tag, long start, long valueStart, long end) {
        boolean isBytes(int number) {
            return WireFormat.getTagFieldNumber(tag) == number
                    && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        }
    }

    /** @param bytes the size of the encoded message */
    SpooledMessage(SpoolSpace space, long bytes) {
        this.space = space;
        this.bytes = bytes;
    }

    /**
     * Appends the next part of the message. If a write fails, all later parts are discarded and {@link #parse} throws.
     */
    void append(ByteBuffer part) {
        if (failure != null) {
            return;
        }
        if (EventLoop.isCurrent()) {
            unwritten = unwritten.concat(ByteString.copyFrom(part));
            return;
        }
        try {
            write(unwritten.asReadOnlyByteBuffer());
            unwritten = ByteString.EMPTY;
            write(part);
        } catch (IOException e) {
            failure = e;
            close();
        }
    }

    private void write(ByteBuffer part) throws IOException {
        FileChannel out = file();
        while (part.hasRemaining()) {
            int written = out.write(part.slice(part.position(), Math.min(part.remaining(), IO_BYTES)));
            part.position(part.position() + written);
        }
    }

    private synchronized FileChannel file() throws IOException {
        if (file == null) {
            space.reserve(bytes);
            reserved = bytes;
            file = space.open();
        }
        return file;
    }

    /**
     * Parses all fields except the snapshot data, and records the data's position.
     *
     * @param maxBytes the size limit of the message without its data
     * @throws FrameTooLargeException if the limit is exceeded
     */
    Message parse(int maxBytes) throws IOException {
        if (failure != null) {
            throw failure;
        }
        Outline outline = new Outline(maxBytes);
        for (long position = 0; position < bytes; ) {
            Field field = fieldAt(position, bytes);
            if (field.isBytes(Message.SNAPSHOT_FIELD_NUMBER)) {
                scanSnapshot(field, outline);
            } else {
                outline.message.write(outline.read(field));
            }
            position = field.end;
        }
        CodedOutputStream out = CodedOutputStream.newInstance(outline.message);
        out.writeBytes(Message.SNAPSHOT_FIELD_NUMBER, outline.snapshot.toByteString());
        out.flush();
        ByteString encoded = outline.message.toByteString();
        Messages.heapBytesToParse(encoded, maxBytes);
        return Messages.parse(encoded);
    }

    private void scanSnapshot(Field snapshot, Outline outline) throws IOException {
        for (long position = snapshot.valueStart; position < snapshot.end; ) {
            Field field = fieldAt(position, snapshot.end);
            if (field.isBytes(Snapshot.DATA_FIELD_NUMBER)) {
                dataOffset = field.valueStart;
                dataBytes = field.end - field.valueStart;
            } else {
                outline.snapshot.write(outline.read(field));
            }
            position = field.end;
        }
    }

    /** Collects all fields except the snapshot data, and enforces a limit on their total size. */
    private final class Outline {
        private final ByteString.Output message = ByteString.newOutput();
        private final ByteString.Output snapshot = ByteString.newOutput();
        private final int maxBytes;

        Outline(int maxBytes) {
            this.maxBytes = maxBytes;
        }

        byte[] read(Field field) throws IOException {
            long size = field.end - field.start;
            if (message.size() + size + snapshot.size() > maxBytes) {
                throw new FrameTooLargeException(
                        "MsgSnap exceeds the limit of " + maxBytes + " bytes (excluding snapshot.data)");
            }
            return readFully(field.start, (int) size);
        }
    }

    private Field fieldAt(long start, long limit) throws IOException {
        CodedInputStream in =
                CodedInputStream.newInstance(readFully(start, (int) Math.min(2 * MAX_VARINT_BYTES, limit - start)));
        int tag = in.readTag();
        long length = 0;
        if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
            length = in.readRawVarint64();
        } else {
            in.skipField(tag);
        }
        long valueStart = start + in.getTotalBytesRead();
        if (length < 0 || length > limit - valueStart) {
            throw new InvalidProtocolBufferException(
                    "field at offset " + start + " extends beyond the end of the enclosing message");
        }
        return new Field(tag, start, valueStart, valueStart + length);
    }

    private byte[] readFully(long position, int count) throws IOException {
        ByteBuffer target = ByteBuffer.allocate(count);
        while (target.position() < count) {

            target.limit(Math.min(count, target.position() + IO_BYTES));
            if (file().read(target, position + target.position()) < 0) {
                throw new EOFException("spool file is shorter than the expected " + bytes + " bytes");
            }
        }
        return target.array();
    }

    /** Returns the size of the encoded message. */
    long bytes() {
        return bytes;
    }

    /** Reads the snapshot data into memory. */
    ByteString readData() throws IOException {
        return UnsafeByteOperations.unsafeWrap(readFully(dataOffset, Math.toIntExact(dataBytes)));
    }

    /** Returns the snapshot data. Closing the source does not close this message. */
    SnapshotSource data() {
        return new SnapshotSource() {
            @Override
            public long size() {
                return dataBytes;
            }

            @Override
            public int read(long position, ByteBuffer target) throws IOException {
                if (position == dataBytes) {
                    return -1;
                }
                target.limit(target.position() + (int) Math.min(target.remaining(), dataBytes - position));
                return file().read(target, dataOffset + position);
            }

            @Override
            public boolean canRewind() {
                return true;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public synchronized void close() {
        space.release(reserved);
        reserved = 0;
        IO.close(file);
    }
}
