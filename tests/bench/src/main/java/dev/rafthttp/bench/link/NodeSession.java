package dev.rafthttp.bench.link;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.ToNode;
import dev.rafthttp.testkit.NodeSocket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives messages on a {@link NodeSocket} without copying their entries, so that a benchmark measures the
 * sidecar rather than a client. Thread-safe.
 */
final class NodeSession implements AutoCloseable {
    private static final int READ_BYTES = 128 << 10;

    private static final int MESSAGE_TAG = FromNode.MESSAGE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int MEMBER_TAG = RaftMessage.MEMBER_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int RAFTPB_TAG = RaftMessage.RAFTPB_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private final SocketChannel socket;
    private final NodeSocket session;
    private volatile boolean closed;

    /** Guarded by this. */
    private final FrameBuffer frames = new FrameBuffer();

    /** @param received receives each message on the reader thread */
    NodeSession(URI sidecar, MemberId member, Consumer<Message> received) {
        try {
            socket = SocketChannel.open(new InetSocketAddress(sidecar.getHost(), sidecar.getPort()));
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
            session = NodeSocket.open(socket.socket(), READ_BYTES);
            session.attach(Hello.newBuilder()
                    .setMember(member.value())
                    .setCluster(SidecarProcess.CLUSTER)
                    .build());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot connect to the sidecar at " + sidecar, e);
        }
        Thread reader = new Thread(() -> read(received), "node-reader");
        reader.setDaemon(true);
        reader.start();
    }

    /** Buffers a message. Encodes the frame by hand, because the generated code would copy the entries. */
    synchronized void send(Message message, boolean flush) {
        int raftpbBytes = message.getSerializedSize();
        int messageBytes = CodedOutputStream.computeUInt64Size(RaftMessage.MEMBER_FIELD_NUMBER, message.getTo())
                + fieldBytes(raftpbBytes);
        frames.putVarint(fieldBytes(messageBytes));
        put(MESSAGE_TAG, messageBytes);
        put(MEMBER_TAG, message.getTo());
        put(RAFTPB_TAG, raftpbBytes);
        frames.putMessage(message, raftpbBytes);
        if (flush || frames.size() >= FrameBuffer.WRITE_BYTES) {
            flush();
        }
    }

    /** Returns the size of a length-delimited field with a one-byte tag. */
    private static int fieldBytes(int valueBytes) {
        return 1 + CodedOutputStream.computeUInt32SizeNoTag(valueBytes) + valueBytes;
    }

    private void put(int tag, long value) {
        frames.putVarint(tag);
        frames.putVarint(value);
    }

    synchronized void flush() {
        try {
            // Hold the session's monitor, so that no ping is written in the middle of a frame.
            synchronized (session) {
                for (@Nullable ByteBuffer segment = frames.next(); segment != null; segment = frames.next()) {
                    write(segment);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("failed to write to the sidecar", e);
        }
        frames.clear();
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            socket.write(bytes);
        }
    }

    /** Ignores losses, because the load generator reports any lost messages. */
    private void read(Consumer<Message> received) {
        try {
            while (true) {
                ToNode frame = session.read();
                if (frame.hasMessage()) {
                    received.accept(
                            Message.parseFrom(aliasing(frame.getMessage().getRaftpb())));
                } else if (frame.hasGoodbye()) {
                    throw new IOException("the sidecar ended the session: "
                            + frame.getGoodbye().getDetail());
                }
            }
        } catch (IOException e) {
            if (!closed) {
                throw new UncheckedIOException("the session with the sidecar failed", e);
            }
        }
    }

    private static CodedInputStream aliasing(ByteString bytes) {
        CodedInputStream input = bytes.newCodedInput();
        input.enableAliasing(true);
        return input;
    }

    @Override
    public void close() {
        closed = true;
        try {
            session.close();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to close socket", e);
        }
    }
}
