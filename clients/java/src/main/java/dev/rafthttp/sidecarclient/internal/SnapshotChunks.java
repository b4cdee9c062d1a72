package dev.rafthttp.sidecarclient.internal;

import static dev.rafthttp.session.ToNode.FrameCase.CHUNK;
import static dev.rafthttp.session.ToNode.FrameCase.END;

import com.google.protobuf.ByteString;
import dev.rafthttp.session.ToNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The data of a fetched snapshot. Only the sidecar's End frame after the offered size ends the stream. */
public final class SnapshotChunks extends Connection.BulkInputStream {
    private final Connection connection;
    private final long size;
    private long received;
    private InputStream chunk = InputStream.nullInputStream();
    private boolean isAtEnd;

    /** Repeated by later reads, in case a handler ignores it. */
    private @Nullable IOException failure;

    SnapshotChunks(Connection connection, long size) {
        this.connection = connection;
        this.size = size;
    }

    /** Returns the offered size. */
    public long size() {
        return size;
    }

    private ByteString next() throws IOException {
        if (failure != null) {
            throw failure;
        }
        try {
            ToNode frame = connection.expect(CHUNK, END);
            received += frame.getChunk().size();
            if (received > size) {
                throw new ProtocolException("snapshot data exceeds the offered size of " + size + " bytes");
            } else if (frame.hasEnd() && received < size) {
                throw new ProtocolException("snapshot data ended after " + received + " of " + size + " bytes");
            }
            isAtEnd = frame.hasEnd();
            return frame.getChunk();
        } catch (IOException e) {
            failure = e;
            throw e;
        }
    }

    /** Returns all data, without copying the chunks. */
    public ByteString readAll() throws IOException {
        List<ByteString> chunks = new ArrayList<>();
        while (!isAtEnd) {
            ByteString next = next();
            if (!next.isEmpty()) {
                chunks.add(next);
            }
        }
        return ByteString.copyFrom(chunks);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        while (chunk.available() == 0 && !isAtEnd) {
            chunk = next().newInput();
        }
        return chunk.read(bytes, offset, length);
    }

    /** Writes whole chunks. The inherited method, which {@code Files.copy} calls, moves 8 KiB at a time. */
    @Override
    public long transferTo(OutputStream target) throws IOException {
        long count = 0;
        while (chunk.available() > 0 || !isAtEnd) {
            count += chunk.transferTo(target);
            chunk = isAtEnd ? InputStream.nullInputStream() : next().newInput();
        }
        return count;
    }
}
