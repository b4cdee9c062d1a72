package dev.rafthttp.bench.link;

import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameEncoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.internal.codec.MsgAppV2Decoder;
import dev.rafthttp.internal.codec.MsgAppV2Encoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A minimal transport that uses rafthttp's codec over one blocking socket per lane. Its performance is an upper bound
 * for TCP transports. The sending thread writes to the socket when the buffer is full or flushed, and each socket has a
 * reader thread.
 */
final class TcpLink implements Link {
    private final Lane msgApps;
    private final Lane others;

    TcpLink(Consumer<Message> received) {
        long from = SENDER.value();
        long to = RECEIVER.value();
        try (ServerSocketChannel listener =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            msgApps = new Lane(
                    listener,
                    new MsgAppV2Encoder(from, to, FrameLimits.DEFAULT),
                    new MsgAppV2Decoder(to, from, FrameLimits.DEFAULT),
                    received);
            others = new Lane(listener, new MessageEncoder(), new MessageDecoder(FrameLimits.DEFAULT), received);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a loopback socket pair", e);
        }
    }

    @Override
    public void send(Message message) {
        if (message.getType() == MessageType.MsgApp) {
            msgApps.send(message);
        } else {
            others.send(message);
            others.flush();
        }
    }

    @Override
    public void flush() {
        msgApps.flush();
    }

    @Override
    public void close() {
        msgApps.close();
        others.close();
    }

    /**
     * The two sockets of one lane. The read loop runs on the reader thread; all other methods must be called on the
     * sending thread.
     */
    private static final class Lane {
        /** The read buffer size. A smaller buffer needs more system calls, and a larger one exceeds the CPU cache. */
        private static final int READ_BYTES = 128 << 10;

        private final SocketChannel out;
        private final SocketChannel in;
        private final FrameEncoder encoder;
        private final FrameBuffer frames = new FrameBuffer();
        private final Thread reader;

        Lane(ServerSocketChannel listener, FrameEncoder encoder, FrameDecoder decoder, Consumer<Message> received)
                throws IOException {
            this.encoder = encoder;
            out = SocketChannel.open(listener.getLocalAddress());
            out.setOption(StandardSocketOptions.TCP_NODELAY, true);
            in = listener.accept();
            reader = new Thread(() -> read(decoder, new Delivery(received)), "tcp-reader");
            reader.setDaemon(true);
            reader.start();
        }

        void send(Message message) {
            encoder.encode(message, frames);
            if (frames.size() >= FrameBuffer.WRITE_BYTES) {
                flush();
            }
        }

        void flush() {
            try {
                for (@Nullable ByteBuffer segment = frames.next(); segment != null; segment = frames.next()) {
                    while (segment.hasRemaining()) {
                        out.write(segment);
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException("socket I/O failed", e);
            }
            frames.clear();
        }

        private void read(FrameDecoder decoder, FrameDecoder.FrameSink sink) {
            ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
            try {
                while (in.read(buffer.clear()) >= 0) {
                    decoder.decode(buffer.flip(), sink);
                }
            } catch (ClosedChannelException e) {
                // Expected on close. The load generator reports any lost messages.
            } catch (IOException e) {
                throw new UncheckedIOException("socket I/O failed", e);
            }
        }

        void close() {
            try {
                out.close();
                in.close();
            } catch (IOException e) {
                throw new UncheckedIOException("failed to close socket", e);
            }
        }
    }
}
