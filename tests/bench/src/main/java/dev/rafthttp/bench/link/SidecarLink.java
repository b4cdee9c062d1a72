package dev.rafthttp.bench.link;

import dev.rafthttp.internal.codec.FrameBuffer;
import dev.rafthttp.internal.codec.FrameDecoder;
import dev.rafthttp.internal.codec.FrameLimits;
import dev.rafthttp.internal.codec.MessageDecoder;
import dev.rafthttp.internal.codec.MessageEncoder;
import dev.rafthttp.raftpb.Message;
import dev.rafthttp.raftpb.MessageType;
import dev.rafthttp.testkit.FreeUrls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects two nodes in this process through two sidecar processes. The sender writes frames to a chunked request, and
 * the receiver reads them from a streaming response. The CPU time of this process excludes the sidecars; use {@link
 * #processes} to measure them.
 */
final class SidecarLink implements Link {

    private static final int READ_BYTES = 128 << 10;
    private static final byte[] END_OF_LINE = {'\r', '\n'};
    private static final int END_OF_HEADERS = 0x0d0a0d0a;

    private final SidecarProcess sender;
    private final SidecarProcess receiver;

    private final SocketChannel post;
    private final SocketChannel response;
    private final MessageEncoder encoder = new MessageEncoder();
    private final FrameBuffer batch = new FrameBuffer();

    SidecarLink(Consumer<Message> received) {
        List<URI> peers = List.of(FreeUrls.next(), FreeUrls.next());
        sender = new SidecarProcess(0, peers);
        receiver = new SidecarProcess(1, peers);
        try {
            receiver.awaitListening();
            // Use HTTP/1.0 to get an unchunked response.
            response = request(receiver.node(), "GET /v1/messages HTTP/1.0\r\n\r\n");
            sender.awaitAttached();
            post = request(
                    sender.node(),
                    String.join(
                            "\r\n",
                            "POST /v1/messages HTTP/1.1",
                            "Host: localhost",
                            "Transfer-Encoding: chunked",
                            "Content-Type: application/octet-stream",
                            "",
                            ""));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot connect to the sidecar", e);
        }
        Thread reader = new Thread(() -> read(received), "node-reader");
        reader.setDaemon(true);
        reader.start();
    }

    private static SocketChannel request(URI node, String headers) throws IOException {
        SocketChannel socket = SocketChannel.open(new InetSocketAddress(node.getHost(), node.getPort()));
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
        write(socket, ByteBuffer.wrap(headers.getBytes(StandardCharsets.US_ASCII)));
        return socket;
    }

    private static void write(SocketChannel socket, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            socket.write(bytes);
        }
    }

    @Override
    public synchronized void send(Message message) {
        encoder.encode(message, batch);
        if (batch.size() >= FrameBuffer.BATCH_BYTES || message.getType() != MessageType.MsgApp) {
            flush();
        }
    }

    @Override
    public synchronized void flush() {
        try {
            for (@Nullable ByteBuffer segment = batch.next(); segment != null; segment = batch.next()) {
                String size = Integer.toHexString(segment.remaining()) + "\r\n";
                ByteBuffer end = ByteBuffer.wrap(END_OF_LINE);
                ByteBuffer[] chunk = {ByteBuffer.wrap(size.getBytes(StandardCharsets.US_ASCII)), segment, end};
                // Use one gathering write, as HTTP clients do. Writing the parts of the chunk separately could wake the
                // sidecar three times.
                while (end.hasRemaining()) {
                    post.write(chunk);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("failed to write to the sidecar", e);
        }
        batch.clear();
    }

    private void read(Consumer<Message> received) {
        FrameDecoder decoder = new MessageDecoder(FrameLimits.DEFAULT);
        Delivery sink = new Delivery(received);
        ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
        try {
            skipHeaders();
            while (response.read(buffer.clear()) >= 0) {
                decoder.decode(buffer.flip(), sink);
            }
        } catch (ClosedChannelException e) {
            // Expected on close. The load generator reports any lost messages.
        } catch (IOException e) {
            throw new UncheckedIOException("failed to read from the sidecar", e);
        }
    }

    private void skipHeaders() throws IOException {
        ByteBuffer one = ByteBuffer.allocate(1);
        int lastFour = 0;
        while (lastFour != END_OF_HEADERS && response.read(one.clear()) >= 0) {
            lastFour = lastFour << Byte.SIZE | one.get(0);
        }
    }

    @Override
    public List<ProcessHandle> processes() {
        return List.of(sender.handle(), receiver.handle());
    }

    @Override
    public void close() {
        try {
            post.close();
            response.close();
        } catch (IOException e) {
            throw new UncheckedIOException("failed to close socket", e);
        } finally {
            sender.close();
            receiver.close();
        }
    }
}
