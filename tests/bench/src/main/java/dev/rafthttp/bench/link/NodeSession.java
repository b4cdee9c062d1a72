package dev.rafthttp.bench.link;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.rafthttp.MemberId;
import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.session.FromNode;
import dev.rafthttp.session.Hello;
import dev.rafthttp.session.Ping;
import dev.rafthttp.session.RaftMessage;
import dev.rafthttp.session.ToNode;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's session with a sidecar. It has no queues and never reconnects, so that a benchmark measures the sidecar
 * rather than a client. Thread-safe.
 */
final class NodeSession implements AutoCloseable {
    private static final int READ_BYTES = 128 << 10;
    private static final int END_OF_HEADERS = 0x0d0a0d0a;
    private static final String UPGRADE =
            "GET /v1/session HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: rafthttp-session\r\n\r\n";

    private static final int MESSAGE_TAG = FromNode.MESSAGE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int MEMBER_TAG = RaftMessage.MEMBER_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int RAFTPB_TAG = RaftMessage.RAFTPB_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private final SocketChannel socket;
    private final DataInputStream in;
    private final CountDownLatch closed = new CountDownLatch(1);

    /** Guarded by this. */
    private final FrameBuffer frames = new FrameBuffer();

    /** @param received receives each message on the reader thread */
    NodeSession(URI sidecar, MemberId member, Consumer<Message> received) {
        try {
            socket = SocketChannel.open(new InetSocketAddress(sidecar.getHost(), sidecar.getPort()));
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
            in = new DataInputStream(new BufferedInputStream(socket.socket().getInputStream(), READ_BYTES));
            write(StandardCharsets.US_ASCII.encode(UPGRADE));
            int lastFour = 0;
            while (lastFour != END_OF_HEADERS) {
                lastFour = lastFour << Byte.SIZE | in.readUnsignedByte();
            }
            write(FromNode.newBuilder()
                    .setHello(Hello.newBuilder().setMember(member.value()).setCluster(SidecarProcess.CLUSTER))
                    .build());
            // Wait for the welcome.
            next();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot connect to the sidecar at " + sidecar, e);
        }
        start("node-reader", () -> read(received));
        start("node-pings", this::ping);
    }

    private interface Loop {
        void run() throws IOException, InterruptedException;
    }

    private void start(String name, Loop loop) {
        Thread thread = new Thread(
                () -> {
                    try {
                        loop.run();
                    } catch (IOException | UncheckedIOException | InterruptedException e) {
                        if (closed.getCount() > 0) {
                            throw new IllegalStateException("the session with the sidecar failed", e);
                        }
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
    }

    private void ping() throws InterruptedException {
        while (!closed.await(1, TimeUnit.SECONDS)) {
            write(FromNode.newBuilder().setPing(Ping.getDefaultInstance()).build());
        }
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

    private synchronized void write(FromNode frame) {
        frames.putVarint(frame.getSerializedSize());
        frames.putMessage(frame, frame.getSerializedSize());
        flush();
    }

    synchronized void flush() {
        try {
            for (@Nullable ByteBuffer segment = frames.next(); segment != null; segment = frames.next()) {
                write(segment);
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
    private void read(Consumer<Message> received) throws IOException {
        while (true) {
            ToNode frame = next();
            if (frame.hasMessage()) {
                received.accept(Message.parseFrom(aliasing(frame.getMessage().getRaftpb())));
            }
        }
    }

    private ToNode next() throws IOException {
        byte[] bytes = new byte[CodedInputStream.readRawVarint32(in.readUnsignedByte(), in)];
        in.readFully(bytes);
        ToNode frame = ToNode.parseFrom(aliasing(UnsafeByteOperations.unsafeWrap(bytes)));
        if (frame.hasGoodbye()) {
            throw new IOException(
                    "the sidecar ended the session: " + frame.getGoodbye().getDetail());
        }
        return frame;
    }

    private static CodedInputStream aliasing(ByteString bytes) {
        CodedInputStream input = bytes.newCodedInput();
        input.enableAliasing(true);
        return input;
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to close socket", e);
        }
    }
}
